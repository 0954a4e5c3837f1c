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

failed=''
for id in $ids; do
  if [ "$(in_store "$id" '[ -e stele.sqlite ] || echo empty')" = empty ]; then
    echo "$id has no store, so leave old-$id out."
    continue
  fi
  in_store "$id" 'find . -maxdepth 1 -type f | tar -c -T -' |
    kubectl exec --stdin "$TOOLBOX" -- flock /data sh -ec 'rm -rf copying; mkdir -m 700 copying; tar -x -C copying' || true
  if sums=$(in_store "$id" "$CHECKSUMS") && [ "$sums" = "$(in_toolbox "cd copying; $CHECKSUMS")" ]; then
    in_toolbox "mv -T copying old-$id"
    echo "The store of $id is in old-$id."
  else
    failed="$failed $id"
  fi
done
[ -z "$failed" ] || fail "These stores could not be copied:$failed. Run this again. If a disk has read errors, use ddrescue on its node."
