#!/bin/sh
# Runs a command of stele in the toolbox as the user `admin`, whose key is there only meanwhile, and only in memory:
#
#   sh as-admin.sh import registers.jsonl
. "$(dirname "$0")/common.sh"
[ $# -gt 0 ] || usage 'COMMAND...'
certificates=$(dirname "$0")/../nats/certificates
for file in admin.pem admin.key; do [ -r "$certificates/$file" ] || fail "$certificates/$file is missing."; done
# shellcheck disable=SC2016
tar -c -f - -C "$certificates" admin.pem admin.key | kubectl exec --stdin "$TOOLBOX" -- sh -ec '
  keys=$(mktemp -d -p /dev/shm)
  trap "rm -r $keys" EXIT
  tar -x -C "$keys"
  STELE_TLS_CERT=$keys/admin.pem STELE_TLS_KEY=$keys/admin.key STELE_INBOX_PREFIX=_INBOX.admin stele "$@"' sh "$@"
