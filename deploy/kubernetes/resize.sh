#!/bin/sh
# Adds or removes one member at a time, until the members are n1 to nN, and each has its pod:
#
#   sh resize.sh 5
#
# A new member needs its certificate (secrets.sh) and a user in NATS. The volume of a removed member is deleted once the
# remaining members have been compared.
. "$(dirname "$0")/common.sh"
case $* in [1-9]) size=$1 ;; *) usage 'N, where N is the number of members, from 1 to 9' ;; esac
wanted=$(seq "$size" | sed 's/^/n/' | xargs)
await_toolbox
require_stoppable
for id in $wanted; do
  look secret/stele-certificates "{.data.$id\\.pem}" ||
    fail "The secret stele-certificates has no $id.pem. Make it, and run secrets.sh. Nothing was changed."
done
members=$(members_where true)
for id in $members; do
  case $id in n[1-9]) ;; *) fail "The member $id does not belong to a pod, as n1 to n9 do. Nothing was changed." ;; esac
done

scale() { kubectl scale statefulset/stele --replicas "$1"; }
ensure_pod() {
  running=$(ids_of_pods) || exit
  is_among "$1" "$running" || scale "${1#n}"
}
remaining_serve() { all_serve "one.member <= 'n$size'"; }

# Applying a stele.yaml with too few replicas has stopped members.
for id in $members; do if is_among "$id" "$wanted"; then ensure_pod "$id"; fi; done
await 'the members that stay serve' remaining_serve
members=$(members_where true)
serving=$(members_where 'one.state === "serving"')
# shellcheck disable=SC2086
measure_member $serving
for new in $wanted; do
  is_among "$new" "$members" && continue
  ensure_pod "$new"
  is_learner "$new" || start_learner "$new"
  patiently stele members add "$new"
  await "$new serves" remaining_serve
done
for old in n9 n8 n7 n6 n5 n4 n3 n2; do
  if is_among "$old" "$members" && ! is_among "$old" "$wanted"; then patiently stele members remove "$old"; fi
done
scale "$size"
await 'all members serve' all_serve

for index in 2 3 4 5 6 7 8 9; do
  [ "$index" -gt "$size" ] || continue
  look "pvc/data-stele-$index" || continue
  mark null "n$index"
  patiently stele members verify || fail "The members could not be compared, or differ, so the volume of n$index is kept."
  kubectl delete "pvc/data-stele-$index" --wait=false
done
echo "The members are $wanted. Keep \"replicas: $size\" in your stele.yaml, or the next \"kubectl apply\" changes the pods."
