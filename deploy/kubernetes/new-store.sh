#!/bin/sh
# Gives a member a new store without a vote, for `stele members replace`. See docs/RUNBOOK.md#a-disk-is-lost.
#
#   sh new-store.sh n3                 # on its volume; what is left of the old store moves into a directory old.*
#   sh new-store.sh n3 --new-volume    # on a new volume; the old one is kept
#
# It changes nothing unless a majority of the others serves, and one of them can be backed up.
. "$(dirname "$0")/common.sh"
case $#/${2:-} in 1/ | 2/--new-volume) member=$1 ;; *) usage 'ID [--new-volume]' ;; esac
require_pods "$member"
require_stoppable "$member"
await_toolbox

# One question, because each waits for the member that is down.
groups=$(evaluate "[
  it.members,
  it.learners,
  it.members.filter((one) => one.state === 'down'),
  it.members.filter((one) => one.state === 'serving' && !one.storeDamaged && !(one.savingMs > 3000)),
  it.members.filter((one) => one.state === 'serving' && one.member !== '$member'),
].map((group) => group.map((one) => one.member).join(' ')).join('/')" members list)
IFS=/ read -r members learners silent sound others <<END
$groups
END
is_among "$member" "$members" || fail "$member is not among the members, $members. To add it, run resize.sh."
if is_among "$member" "$learners"; then
  echo "$member already runs on a new store."
  exit
fi
if is_among "$member" "$sound"; then
  echo "$member serves from a sound store, so nothing was changed. To replace that, first run: member.sh stop $member"
  exit
fi
if is_among "$member" "$silent" && look "pod/$(pod_of "$member")" '{.status.conditions[?(@.type=="Ready")].status}'; then
  [ "$seen" != True ] ||
    fail "$member does not answer, but its pod is ready, so its store may be sound. Nothing was changed. To replace that, first run: member.sh stop $member"
fi
[ $((2 * $(echo "$others" | wc -w))) -gt "$(echo "$members" | wc -w)" ] ||
  fail "Too few other members serve: ${others:-none}. Nothing was changed. See docs/RUNBOOK.md#no-quorum"
# shellcheck disable=SC2086
measure_member $others
# shellcheck disable=SC2016,SC2086
patiently in_toolbox 'trap "rm -rf checking" EXIT
  for id; do
    rm -rf checking; mkdir checking
    stele backup checking/backup --member "$id" && stele verify checking/backup && exit
  done; false' $others ||
  fail 'No other member can be backed up. Nothing was changed. See docs/RUNBOOK.md#every-store-is-damaged'

if [ $# = 2 ]; then
  release_claim "data-$(pod_of "$member")"
  (limit=$WAIT_SECONDS && kubectl delete "pod/$(pod_of "$member")" --ignore-not-found)
fi
start_learner "$member"
echo "$member runs on a new store, which has no vote yet."
