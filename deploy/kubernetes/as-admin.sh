#!/bin/sh
# Runs a command of stele in the toolbox as the user `admin`, whose key is there only meanwhile, and only in memory:
#
#   sh as-admin.sh import registers.jsonl
. "$(dirname "$0")/common.sh"
[ $# -gt 0 ] || usage 'COMMAND...'
certificates=$HERE/../nats/certificates
for file in admin.pem admin.key; do [ -r "$certificates/$file" ] || fail "$certificates/$file is missing."; done
measure "$TOOLBOX" toolbox /data /backups
# shellcheck disable=SC2016
tar -c -f - -C "$certificates" admin.pem admin.key | patiently in_pod --stdin "$TOOLBOX" toolbox '
  keys=$(mktemp -d -p /dev/shm)
  trap "rm -r $keys" EXIT
  trap "exit 1" HUP TERM
  tar -x -C "$keys"
  STELE_TLS_CERT=$keys/admin.pem STELE_TLS_KEY=$keys/admin.key STELE_INBOX_PREFIX=_INBOX.admin stele "$@"' "$@"
