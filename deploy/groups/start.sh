#!/bin/sh
# Starts three groups of three members and a NATS server on this machine, to try them out. Ctrl-C stops them all.
#
#   npm install && deploy/groups/start.sh [DIRECTORY]
#
# PORT is the port of the NATS server. In production, run each member as docs/DEPLOY.md says, with the --prefix and
# --group below.

set -eu
here=$(dirname "$0")
stele="$here/../../dist/cli/main.js"
data=${1:-.stele/groups}
port=${PORT:-4222}

# Creates all stores at the first start, and none later: a lost store must not come back as an empty one.
if [ ! -d "$data" ]; then
  rm -rf "$data.new"
  for group in 0 1 2; do
    for id in n1 n2 n3; do
      node "$stele" init --id $id --members n1,n2,n3 --cluster stele-$group --data "$data.new/$group/$id" > /dev/null
    done
  done
  mv "$data.new" "$data"
fi

nats-server --config "$here/nats-server.conf" --addr 127.0.0.1 --port "$port" &
nats=$!
members=
trap 'set +e; kill $members; wait $members; kill $nats; wait $nats' EXIT
trap 'exit 0' INT TERM
for group in 0 1 2; do
  for id in n1 n2 n3; do
    node "$stele" node --data "$data/$group/$id" --nats "nats://127.0.0.1:$port" \
      --prefix stele.$group --group $group/3 --log-level warn &
    members="$members $!"
  done
done

echo "Try next: npx stele status --nats nats://127.0.0.1:$port --prefix stele.0,stele.1,stele.2"
wait $nats
