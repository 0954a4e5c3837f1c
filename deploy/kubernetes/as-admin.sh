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
  # Files that are only open vanish with the command, however it ends.
  exec 8<"$keys/admin.pem" 9<"$keys/admin.key"
  rm -r "$keys"
  STELE_TLS_CERT=/proc/$$/fd/8 STELE_TLS_KEY=/proc/$$/fd/9 STELE_INBOX_PREFIX=_INBOX.admin exec stele "$@"' "$@"
