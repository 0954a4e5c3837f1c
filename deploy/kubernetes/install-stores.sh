#!/bin/sh
# Gives each member the new store that a directory of the toolbox has for it, as n1 and so on, and starts the new cluster:
#
#   sh install-stores.sh [--force] saved
#
# No old store is touched until every volume has a checked copy of its new one. The old stores move into directories old.*
# on their volumes. Only --force replaces a cluster that serves or may serve, and so drops the writes that the new stores lack.
. "$(dirname "$0")/common.sh"
force=''
if [ "${1:-}" = --force ]; then force=yes && shift; fi
case $#/${1:-} in 1/[!-]*) directory=$1 ;; *) usage '[--force] DIRECTORY' ;; esac
ids=$(ids_of_pods)
await_toolbox

# shellcheck disable=SC2016
found=$(in_toolbox 'ls "$1" | xargs' "$directory")
[ "$found" = "$ids" ] || fail "$directory must have exactly the stores $ids, but has: ${found:-none}. Nothing was changed."
measure "$TOOLBOX" toolbox "$directory"
cluster=''
for id in $ids; do
  owner=$(patiently evaluate '[it.member, it.cluster]' verify "$directory/$id") ||
    fail "$directory/$id could not be verified. Nothing was changed."
  cluster=${cluster:-${owner#* }}
  [ "$owner" = "$id $cluster" ] || fail "$directory/$id is the store of \"$owner\", not of \"$id $cluster\". Nothing was changed."
done

# Prints the name of the cluster that serves, or nothing if it is certain that none does.
ask_members() { stele status --expect-down >/dev/null || evaluate it.cluster status; }
serving=''
if [ -z "$force" ]; then
  # A member that is just starting or ending leaves the answer open.
  serving=$(ask_members 2>/dev/null) || serving=$(sleep 5 && ask_members) ||
    fail 'It is not known whether a cluster serves, so nothing was changed. Correct the cause above, and run this again. To replace the cluster even if it serves, add --force. See docs/RUNBOOK.md#a-script-gets-no-answer'
fi
if [ -n "$serving" ]; then
  [ "$serving" = "$cluster" ] ||
    fail "The cluster $serving serves, so nothing was changed. To replace it, and lose the writes that only it has, add --force."
  echo "The cluster $cluster already serves, so nothing was changed. To return it to these files, add --force."
  exit
fi

# shellcheck disable=SC2016
copy() {
  in_pod "$TOOLBOX" toolbox 'tar -c -C "$1" .' "$directory/$1" |
    in_pod --stdin "$(pod_of "$1")" store 'rm -rf new; mkdir new; tar -x -C new; find new -type f -exec chmod 600 {} +; sync -f .' &&
    original=$(in_toolbox "cd \"\$1\"; $CHECKSUMS" "$directory/$1") && copied=$(in_store "$1" "cd new; $CHECKSUMS") &&
    [ "$original" = "$copied" ]
}

# shellcheck disable=SC2086
stop_members $ids
for id in $ids; do
  patiently copy "$id" ||
    fail "The new store of $id could not be copied. The members are stopped, and no store was replaced. Run this again."
done
for id in $ids; do in_store "$id" "$SET_ASIDE; find new -maxdepth 1 -type f -exec mv -t . {} +; rm -r new; sync -f ."; done
# shellcheck disable=SC2086
start_members $ids
await 'all members serve' all_serve
echo "The cluster $cluster serves."
