#!/bin/sh
# Makes certificates to develop with, in the directory `certificates`:
#
#   sh certificates.sh                # for the servers, and for each user in roles.conf
#   sh certificates.sh alice bob      # for more users
#
# It replaces no certificate. It leaves the keys of both authorities in the directory, and whoever has them can make any
# user or server. In production keep those elsewhere, and give each machine its own certificate and key only.
set -eu
umask 077
mkdir -p certificates
cd certificates

new_key='-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes'

# Runs openssl, which says much that is no error, and shows that only if it fails.
openssl_quietly() {
  said=$(openssl "$@" 2>&1) || { printf '%s\n' "$said" >&2; exit 1; }
}

# Lets containers read files that they are given, as users of their own. The directory keeps all other users out.
for_containers() {
  chmod 644 "$@"
}

# authority NAME
authority() {
  [ -e "$1.pem" ] && return
  openssl_quietly req -x509 $new_key -keyout "$1-authority.key" -out "$1.pem" -days 3650 \
    -subj "/CN=stele $1" -addext 'keyUsage=critical,keyCertSign,cRLSign'
  for_containers "$1.pem"
}

# issue AUTHORITY NAME EXTENSIONS
issue() {
  [ -e "$2.pem" ] && return
  openssl_quietly req $new_key -keyout "$2.key" -out "$2.csr" -subj "/CN=$2"
  printf '%s\n' "$3" >"$2.ext"
  openssl_quietly x509 -req -in "$2.csr" -CA "$1.pem" -CAkey "$1-authority.key" -CAcreateserial -days 365 \
    -extfile "$2.ext" -out "$2.pem"
  rm "$2.csr" "$2.ext"
  for_containers "$2.pem" "$2.key"
}

# Servers and clients have an authority each, so that no client can join the NATS servers as one of them.
authority servers
authority clients
issue servers server 'subjectAltName=DNS:nats-1,DNS:nats-2,DNS:nats-3,DNS:nats-4,DNS:nats-5,DNS:localhost,IP:127.0.0.1
extendedKeyUsage=serverAuth,clientAuth'

[ $# -gt 0 ] || set -- n1 n2 n3 observer writer reader watcher consumer operator admin
for user; do
  case $user in
    *[!A-Za-z0-9_-]* | '' | server | servers | clients)
      echo "\"$user\" cannot be a user: choose another name, of A-Z a-z 0-9 _ -. Nothing was made for it." >&2
      exit 2
      ;;
  esac
  issue clients "$user" 'extendedKeyUsage=clientAuth'
done
