#!/bin/sh
# Stops all members, and copies their stores to the toolbox, as old-n1 and so on. See docs/RUNBOOK.md#every-store-is-damaged.
#
#   sh copy-stores.sh
#
# The copies and the directory `saved` of an earlier salvage move into a directory earlier.*, so that nobody uses them now.
. "$(dirname "$0")/common.sh"
[ $# = 0 ] || usage ''
ids=$(ids_of_pods)
await_toolbox
# shellcheck disable=SC2086
stop_members $ids
# shellcheck disable=SC2016
in_toolbox 'earlier=$(ls -d old-n? saved 2>/dev/null) || true; [ -z "$earlier" ] || mv $earlier "$(mktemp -d earlier.XXXXXX)"'

copy() {
  in_pod "$(pod_of "$1")" store 'find . -maxdepth 1 -type f | tar -c -T -' |
    in_pod --stdin "$TOOLBOX" toolbox 'rm -rf copying; mkdir -m 700 copying; tar -x -C copying' &&
    original=$(in_store "$1" "$CHECKSUMS") && copied=$(in_toolbox "cd copying; $CHECKSUMS") && [ "$original" = "$copied" ]
}

failed=''
for id in $ids; do
  has_store=$(in_store "$id" "$HAS_STORE")
  if [ "$has_store" = no ]; then
    echo "$id has no store, so leave old-$id out."
    continue
  fi
  measure "$(pod_of "$id")" store /data
  if patiently copy "$id"; then
    in_toolbox "mv -T copying old-$id"
    echo "The store of $id is in old-$id."
  else
    failed="$failed $id"
  fi
done
[ -z "$failed" ] || fail "These stores could not be copied:$failed. Run this again. If a disk has read errors, use ddrescue on its node."
