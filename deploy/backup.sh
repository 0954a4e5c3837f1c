#!/bin/sh
# Makes a set of backups that has every register, and drops the oldest sets. The image has it as `stele-backup`.
#
#   backup.sh [--sets N] DIRECTORY
#
# It connects as the operator, with the variables of `stele`. A set is a directory with a verified backup of each member of
# a majority. N sets are kept, 7 by default, and DIRECTORY/latest leads to the newest. DIRECTORY/stele-backup.prom has the time
# of that set for Prometheus. See docs/OPERATIONS.md#scheduled-backups. It needs GNU coreutils and flock.
#
# Exit codes: 0 there is a new set; 1 there is none, and the earlier sets are unchanged; 2 bad usage.
set -eu
umask 077
export LC_ALL=C

fail() {
  echo "stele-backup: $2" >&2
  exit "$1"
}

sets=7
if [ "${1:-}" = --sets ] && [ $# -ge 2 ]; then
  sets=$2
  shift 2
fi
case $sets in '' | 0* | *[!0-9]* | ?????*) fail 2 "--sets must be a number from 1 to 9999, not \"$sets\"." ;; esac
case $#/${1:-} in 1/[!-]*) ;; *) fail 2 'Usage: stele-backup [--sets N] DIRECTORY' ;; esac
{ mkdir -p "$1" && cd "$1" && [ -w . ]; } || fail 1 "This user cannot write to the directory $1."

exec 9>.lock
flock --nonblock 9 || fail 1 "Another backup is running in $1."

# field EXPRESSION: evaluates JavaScript on `it`, the JSON on the standard input.
field() {
  node --print "const it = JSON.parse(require('fs').readFileSync(0, 'utf8')); String($1)"
}

# report SECONDS
report() {
  printf '%s\n' '# TYPE stele_backup_timestamp_seconds gauge' "stele_backup_timestamp_seconds $1" >.metrics
  chmod 644 .metrics
  mv .metrics stele-backup.prom
}

# Lists the sets, the newest first. They are numbered, because a clock can be wrong.
list_sets() {
  ls -r | grep -E '^[0-9]{8}-[0-9]{8}T[0-9]{6}Z$' || true
}

# A learner with the id of a member could answer in its place, so such a member is left out.
ANSWERING='it.members.filter((one) => one.storeId && !it.learners.some(({ member }) => member === one.member))'
MEMBERSHIP='[it.cluster, it.epoch, it.members.map((one) => it.learners.some(({ member }) => member === one.member))]'

# The alert also fires if no backup ever succeeds.
[ -e stele-backup.prom ] || report 0
rm -rf .draft .dropped
trap 'rm -rf .draft' EXIT
trap 'exit 1' HUP INT TERM
mkdir .draft

started=$(date +%s)
before=$(stele members list --json) || fail 1 'No member answers. The earlier sets are unchanged.'
needed=$(echo "$before" | field '(it.members.length >> 1) + 1')
saved=0
# The home comes last, because it has the most work.
for member in $(echo "$before" | field "$ANSWERING.map((one) => one.member).reverse().join(' ')"); do
  [ "$saved" -lt "$needed" ] || break
  file=.draft/$member.backup
  if stele backup "$file" --member "$member" && stele verify "$file"; then saved=$((saved + 1)); else rm -f "$file"; fi
done
[ "$saved" -ge "$needed" ] ||
  fail 1 "A set needs the backups of $needed members, but $saved succeeded. The earlier sets are unchanged."
after=$(stele members list --json) || fail 1 'The members no longer answer. The earlier sets are unchanged.'
[ "$(echo "$after" | field "$MEMBERSHIP")" = "$(echo "$before" | field "$MEMBERSHIP")" ] ||
  fail 1 'The members changed meanwhile, so these backups may not be of a majority. The earlier sets are unchanged.'

last=$(list_sets | sed -n '1 { s/-.*//; s/^0*//; p; }')
name=$(printf %08d $((${last:-0} + 1)))-$(date -u -d "@$started" +%Y%m%dT%H%M%SZ)
mv .draft "$name"
ln -sfn "$name" .latest
mv -T .latest latest
# The new set is on disk before an old one goes.
sync -f .
report "$started"
for old in $(list_sets | sed "1,${sets}d"); do
  mv "$old" .dropped
  rm -r .dropped
done
echo "The set $PWD/$name has verified backups of $saved members."
