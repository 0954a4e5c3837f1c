#!/bin/sh
# Gives Kubernetes the files of ../nats, or their renewed versions:
#
#   sh secrets.sh         # the certificates of the members and of the operator
#   sh secrets.sh nats    # the certificates and the configuration of the NATS servers
#
# Members and NATS servers use changed files after restart.sh.
. "$(dirname "$0")/common.sh"
case $* in '' | nats) ;; *) usage '[nats]' ;; esac
cd "$HERE/../nats/certificates" 2>/dev/null || fail 'There are no certificates. Run deploy/nats/certificates.sh.'

require_files() {
  for file; do [ -f "$file" ] || fail "$PWD/$file is missing. Nothing was changed."; done
}

# A new run of certificates.sh in another checkout makes another authority, which would lock everybody out.
require_same_authority() {
  look "secret/$1" '{.data.servers\.pem}' || return 0
  [ "$seen" = "$(base64 <servers.pem | tr -d '\n')" ] ||
    fail "The secret $1 has another servers.pem. Nothing was changed. To change the authority, delete the secret first."
}

# put KIND NAME FILE...: keeps the other keys of an existing object.
put() {
  kind=$1 name=$2
  shift 2
  object=${kind% *}/$name
  # shellcheck disable=SC2086
  set -- kubectl create $kind "$name" --from-file "$(echo "$*" | tr ' ' ,)"
  if ! look "$object"; then "$@"; return; fi
  patch=$("$@" --dry-run=client --output 'jsonpath={"{\"data\":"}{.data}{"}"}')
  printf %s "$patch" | kubectl patch "$object" --type merge --patch-file /dev/stdin
}

if [ $# = 1 ]; then
  require_files server.pem server.key servers.pem clients.pem
  require_same_authority nats-certificates
  put configmap nats ../server.conf ../roles.conf
  put 'secret generic' nats-certificates server.pem server.key servers.pem clients.pem
else
  require_files servers.pem n[1-9].pem n[1-9].key operator.pem operator.key
  require_same_authority stele-certificates
  put 'secret generic' stele-certificates servers.pem n[1-9].pem n[1-9].key
  put 'secret generic' stele-operator servers.pem operator.pem operator.key
fi
