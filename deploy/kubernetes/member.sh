#!/bin/sh
# Stops or starts members:
#
#   sh member.sh stop n3     # its pod waits in the container `store`, with its volume, even if it is deleted
#   sh member.sh start n3
#
# It does not check whether the others keep a quorum.
. "$(dirname "$0")/common.sh"
case $#/${1:-} in [01]/*) usage 'stop|start ID...' ;; */stop | */start) ;; *) usage 'stop|start ID...' ;; esac
verb=$1
shift
require_pods "$@"
"${verb}_members" "$@"
