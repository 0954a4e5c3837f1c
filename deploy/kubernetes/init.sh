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

has_store() { if has_left_store "$1"; then echo yes; else in_store "$1" "$HAS_STORE"; fi; }
empty=''
for id in $ids; do
  await "the pod of $id runs" has_store "$id"
  case $said in *no) empty="${empty:+$empty }$id" ;; esac
done

# A member that is silent may be the one that has served.
ask_members() {
  served=$(members_where 'one.state === "serving" || one.registers > 0 || it.epoch > 0') || exit
  [ -z "$served" ] || { echo served && return; }
  fresh=$(members_where 'one.registers === 0 && one.state === "joining"') || exit
  for id in $ids; do is_among "$id" "$empty $fresh" || fail "$id does not answer."; done
  echo new
}
if [ -n "$empty" ] && [ "$empty" != "$ids" ]; then
  await 'the members with a store answer' ask_members
  case $said in
    *new) ;;
    *) fail "This cluster has served, but there is no store for $empty. Nothing was changed. See docs/RUNBOOK.md#a-disk-is-lost" ;;
  esac
fi
latest=$(in_toolbox 'find /backups -maxdepth 1 -name latest')
if [ -n "$empty" ] && [ -n "$latest" ]; then
  fail "The toolbox has backups, so this cluster has served. Nothing was changed. See docs/RUNBOOK.md#most-members-are-lost. To begin with an empty cluster instead, delete /backups/latest."
fi

for id in $empty; do
  # The container ends once there is a store, and may take this command with it.
  said=$(in_store "$id" "stele init --id $id --members $(echo "$ids" | tr ' ' ,) --cluster $cluster" 2>&1) ||
    [ $? = 137 ] || fail "$said"
  echo "$id has a store."
done
await 'all members serve' all_serve
stele status
