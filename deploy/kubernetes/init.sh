#!/bin/sh
# Makes the stores of a new cluster, one for each pod, and waits until it serves:
#
#   sh init.sh production
#
# It makes no store if a member or a set of backups shows that the cluster has served: that member would have forgotten
# its votes.
. "$(dirname "$0")/common.sh"
[ $# = 1 ] || usage CLUSTER
case $1 in '' | -* | *[!A-Za-z0-9_-]*) fail "\"$1\" cannot be the name of a cluster. Use A-Z a-z 0-9 _ -." 2 ;; esac
cluster=$1
ids=$(ids_of_pods)
await_toolbox

has_started() { has_left_store "$1" || in_store "$1" true; }
empty=''
for id in $ids; do
  await "the pod of $id runs" has_started "$id"
  if [ "$(in_store "$id" '[ -e stele.sqlite ] || echo empty' 2>/dev/null)" = empty ]; then empty="${empty:+$empty }$id"; fi
done
if [ -n "$empty" ] && [ "$empty" != "$ids" ]; then
  await 'a member with a store answers' stele members list
  served=$(members_where 'one.state === "serving" || one.registers > 0 || it.epoch > 0')
  [ -z "$served" ] ||
    fail "This cluster has served, but there is no store for $empty. Nothing was changed. See docs/RUNBOOK.md#a-disk-is-lost"
fi
if [ -n "$empty" ] && [ -n "$(in_toolbox 'find /backups -maxdepth 1 -name latest')" ]; then
  fail "The toolbox has backups, so this cluster has served. Nothing was changed. See docs/RUNBOOK.md#most-members-are-lost. To begin with an empty cluster instead, delete the link /backups/latest."
fi

for id in $empty; do
  # The container ends once there is a store, and may take this command with it.
  said=$(in_store "$id" "stele init --id $id --members $(echo "$ids" | tr ' ' ,) --cluster $cluster" 2>&1) ||
    [ $? = 137 ] || fail "$said"
  echo "$id has a store."
done
await 'all members serve' all_serve
stele status
