#!/bin/sh
# Makes a new cluster from backups in the toolbox. See docs/RUNBOOK.md#most-members-are-lost.
#
#   sh restore.sh [--force]            # from /data/*.backup and the latest scheduled set
#   sh restore.sh [--force] PATH...    # from these files, and the backups in these directories
#
# It makes all new stores before it stops a member. install-stores.sh does the rest, and explains --force.
. "$(dirname "$0")/common.sh"
force=''
if [ "${1:-}" = --force ]; then force=$1 && shift; fi
for path; do case $path in -*) usage '[--force] [PATH...]' ;; esac; done
ids=$(ids_of_pods)
await_toolbox

# shellcheck disable=SC2016
in_toolbox 'ids=$1; shift
  if [ $# = 0 ]; then set -- /data; [ ! -e /backups/latest ] || set -- /data /backups/latest; fi
  paths=$(realpath -e "$@")
  IFS="
"
  files=$(find $paths -maxdepth 0 -type f; find $paths -mindepth 1 -maxdepth 1 -name "*.backup")
  [ -n "$files" ] || { echo "There is no backup in $*." >&2; exit 1; }
  printf "Restoring from:\n%s\n" "$files"
  rm -rf restored
  for id in $(echo "$ids" | tr , "\n"); do stele restore $files --id "$id" --members "$ids" --data "restored/$id"; done
' "$(echo "$ids" | tr ' ' ,)" "$@" || fail 'The new stores could not be made. No member or volume was changed.'

status=0
sh "$(dirname "$0")/install-stores.sh" ${force:+"$force"} restored || status=$?
in_toolbox 'rm -rf restored'
exit "$status"
