#!/bin/sh
# Makes a set of backups that has every register, and drops the oldest sets. The image has it as `stele-backup`.
#
#   backup.sh [--sets N] DIRECTORY
#
# It connects as the operator, with the variables of `stele`. A set is a directory with a verified backup of each member of
# a majority, and of the stream of decisions if there is one. N sets of this cluster are kept, 7 by default, and all sets
# of other clusters. DIRECTORY/latest leads to the newest. DIRECTORY/stele-backup.prom has the time of the last complete
# set for Prometheus. See docs/OPERATIONS.md#scheduled-backups. It needs GNU coreutils, diff and flock.
#
# A set without the stream's backup gets a file `lacks-stream`. Members of 0.10.0 or earlier do not tell that there is a
# stream while JetStream is down. A command is ended after STELE_PATIENCE_SECONDS, 60 by default, and as long again for each
# 20,000 registers and each 4 MiB. A good run writes only to the standard output, so `>/dev/null` keeps cron quiet.
#
# Exit codes: 0 there is a new set; 1 there is none, and the earlier sets are unchanged; 2 bad usage; 3 the new set lacks
# the stream.
set -eu
umask 077
export LC_ALL=C
UNCHANGED='The earlier sets are unchanged.'

fail() {
  echo "stele-backup: $2" >&2
  exit "$1"
}

sets=7 patience=${STELE_PATIENCE_SECONDS:-60}
if [ "${1:-}" = --sets ] && [ $# -ge 2 ]; then
  sets=$2
  shift 2
fi
case $sets in '' | 0* | *[!0-9]* | ?????*) fail 2 "--sets must be a number from 1 to 9999, not \"$sets\"." ;; esac
case $patience in 0* | *[!0-9]* | ??????*) fail 2 "STELE_PATIENCE_SECONDS must be from 1 to 99999, not \"$patience\"." ;; esac
case $#/${1:-} in 1/[!-]*) ;; *) fail 2 'Usage: stele-backup [--sets N] DIRECTORY' ;; esac
# Prometheus must get at its file. The working directory stays, because the variables may have relative paths.
{ (umask 022 && mkdir -p "$1") && [ -w "$1" ] && home=$(realpath "$1"); } || fail 1 "This user cannot write to the directory $1."
draft=$home/.draft

exec 9>"$home/.lock"
flock --nonblock 9 || fail 1 "Another backup is running in $1."

# Runs stele, and ends it if it hangs. Its time grows with the registers of the cluster, and with the bytes of the set.
run() {
  timeout --kill-after 5 0 stele "$@" 9>&- &
  running=$!
  (
    seconds=0
    while sleep 1 && kill -0 "$running"; do
      seconds=$((seconds + 1))
      [ $((seconds % patience)) = 0 ] || continue
      kib=$(du -sk --apparent-size "$draft" | cut -f 1)
      [ "$seconds" -lt $((patience * (1 + registers / 20000 + kib / 4096))) ] || kill -ALRM "$running"
    done
  ) >/dev/null 2>&1 9>&- &
  status=0
  wait "$running" || status=$?
  running=''
  [ "$status" != 124 ] || echo "stele-backup: \"stele $*\" has not ended in time." >&2
  return "$status"
}

# shellcheck disable=SC2086
end_running() { if [ -n "$running" ]; then kill $running 2>/dev/null || true; wait $running || true; fi; }

# save MEMBER: makes and verifies its backup, as a job in the background.
save() {
  exec 9>&-
  running='' file=$draft/set/$1.backup
  trap 'end_running; exit 1' HUP TERM
  # With --json, only a failure goes to the standard error, which cron mails.
  run backup "$file" --member "$1" --json && run verify "$file" && return
  rm -f "$file"*
  return 1
}

# save_all MEMBER...: saves them at once. It counts in `saved`, and adds the others to `failed`.
save_all() {
  for one; do
    save "$one" &
    running="$running $!"
  done
  for job in $running; do
    if wait "$job"; then saved=$((saved + 1)); else failed="$failed $1"; fi
    running=${running# "$job"}
    shift
  done
}

# field EXPRESSION: evaluates JavaScript on `it`, the JSON on the standard input.
field() {
  node --print "const it = JSON.parse(require('fs').readFileSync(0, 'utf8')); String($1)"
}

# inspect SCRIPT SET...: runs JavaScript with `sets`, and `heads(set)`, which returns what its backups say of their members.
# The head of a backup's first page is JSON. It follows its length, which is at byte 24.
inspect() {
  script=$1
  shift
  (cd "$home" && node --eval "const sets = process.argv.slice(1);
    const heads = (set) => fs.readdirSync(set).flatMap((file) => {
      try {
        const [bytes, descriptor] = [Buffer.alloc(65_600), fs.openSync(path.join(set, file))];
        fs.readSync(descriptor, bytes);
        fs.closeSync(descriptor);
        return JSON.parse(bytes.subarray(26, 26 + bytes.readUInt16BE(24)));
      } catch {
        return [];
      }
    }); $script" "$@")
}

# report SECONDS
report() {
  (umask 022 && printf '%s\n' '# TYPE stele_backup_timestamp_seconds gauge' "stele_backup_timestamp_seconds $1" >"$draft/metrics")
  mv "$draft/metrics" "$home/stele-backup.prom"
}

# Lists the sets, the newest first. They are numbered, because a clock can be wrong.
list_sets() {
  # shellcheck disable=SC2010
  ls -r "$home" | grep -E '^[0-9]{8}-[0-9]{8}T[0-9]{6}Z$' || true
}

# Moves a `latest` that is a directory out of the way. It is kept unless a set has the same files.
clear_latest() {
  for one in $(list_sets); do
    if diff -rq "$home/latest" "$home/$one" >/dev/null 2>&1; then mv "$home/latest" "$draft/copy" && return; fi
  done
  mv -T "$home/latest" "$(mktemp -d "$home/latest.XXXXXX")"
}

# A learner with the id of a member could answer in its place, so such a member is left out.
ANSWERING='it.members.filter((one) => one.storeId && !it.learners.some(({ member }) => member === one.member))'
MEMBERSHIP='[it.cluster, it.epoch, it.members.map((one) => it.learners.some(({ member }) => member === one.member))]'
# A name does not tell a cluster from the one that has replaced it, but the random ids of its stores do. Sets that lack
# the stream count apart, so that they push out no complete one, and go once there is a later complete one.
VERDICTS='const stores = new Set();
  const seen = { complete: 0, partial: 0 };
  for (const set of sets) {
    const ids = heads(set).flatMap(({ sender, replicas = [] }) => [sender, ...replicas].map((one) => one.storeId));
    const isOwn = set === sets[0] || ids.some((id) => id !== "-" && stores.has(id));
    if (isOwn) for (const id of ids) stores.add(id);
    const kind = fs.existsSync(path.join(set, "lacks-stream")) ? "partial" : "complete";
    const isSuperseded = kind === "partial" && seen.complete > 0;
    console.log(!isOwn ? "foreign" : isSuperseded || ++seen[kind] > keptMax ? "dropped" : "kept", set);
  }'

running='' registers=0
rm -rf "$draft" "$home/.dropped"
trap 'end_running; rm -rf "$draft"' EXIT
trap 'exit 1' HUP INT TERM
mkdir "$draft" "$draft/set"
# The alert also fires if no backup ever succeeds.
[ -e "$home/stele-backup.prom" ] || report 0
# The PATH of cron lacks /usr/local/bin, where npm puts stele.
PATH=$PATH:$(dirname "$0")
for program in stele node; do
  command -v "$program" >/dev/null || fail 1 "The program $program is not on the PATH, $PATH. Add its directory. $UNCHANGED"
done

started=$(date +%s)
before=$(run members list --json) || fail 1 "The members could not be asked, for the reason above. $UNCHANGED"
needed=$(printf %s "$before" | field '(it.members.length >> 1) + 1')
registers=$(printf %s "$before" | field 'Math.max(0, ...it.members.map((one) => one.registers))')
# The home comes last, because it has the most work.
members=$(printf %s "$before" | field "$ANSWERING.map((one) => one.member).reverse().join(' ')")
saved=0 failed=''
# A restore doubts backups that began over a minute apart, so a majority begins at once. A slow link may carry only one.
# shellcheck disable=SC2046
save_all $(echo "$members " | cut -d ' ' -f "-$needed")
for member in $(echo "$members " | cut -d ' ' -f "$((needed + 1))-") $failed; do
  [ "$saved" -ge "$needed" ] || save_all "$member"
done
[ "$saved" -ge "$needed" ] || fail 1 "A set needs the backups of $needed members, but $saved succeeded. $UNCHANGED"
after=$(run members list --json) || fail 1 "The members could not be asked again, for the reason above. $UNCHANGED"
before=$(printf %s "$before" | field "$MEMBERSHIP")
after=$(printf %s "$after" | field "$MEMBERSHIP")
[ "$after" = "$before" ] || fail 1 "The members changed meanwhile, so these backups may not be of a majority. $UNCHANGED"

# The members remember a stream while JetStream is down. Those of earlier releases do not say, so only NATS can deny it.
stream=$(inspect 'const said = heads(sets[0]).map((head) => head.stream);
  console.log(said.some(Boolean) ? "yes" : said.includes(null) ? "no" : "unsaid")' "$draft/set")
if [ "$stream" != yes ] && info=$(run stream info 2>&1); then stream=yes; fi
case $stream/${info:-} in unsaid/*'There is no stream'* | unsaid/*'JetStream does not answer'*) stream=no ;; esac
also='' file=$draft/set/decided.stream.backup
if [ "$stream" != no ]; then
  if run stream backup "$file" && run verify "$file"; then
    also=' and of the stream'
  else
    rm -f "$file"*
    touch "$draft/set/lacks-stream"
  fi
fi

last=$(list_sets | sed -n '1 { s/-.*//; s/^0*//; p; }')
name=$(printf %08d $((${last:-0} + 1)))-$(date -u -d "@$started" +%Y%m%dT%H%M%SZ)
ln -s "$name" "$draft/latest" 2>/dev/null || cp -r "$draft/set" "$draft/latest" ||
  fail 1 "$home takes neither a link nor a copy as latest. $UNCHANGED"
mv "$draft/set" "$home/$name"
if [ -L "$home/latest" ]; then [ -L "$draft/latest" ] || rm "$home/latest"; elif [ -d "$home/latest" ]; then clear_latest; fi
mv -T "$draft/latest" "$home/latest"
# The new set is on disk before an old one goes.
sync -f "$home"
[ -e "$home/$name/lacks-stream" ] || report "$started"
# shellcheck disable=SC2046
verdicts=$(inspect "const keptMax = $sets; $VERDICTS" $(list_sets))
echo "$verdicts" | while read -r verdict old; do
  case $verdict in
    dropped) mv "$home/$old" "$draft/dropped"; rm -r "$draft/dropped" ;;
    foreign) echo "The set $old is kept, because it is not known to be of this cluster. Delete it when you no longer need it." ;;
  esac
done
[ ! -e "$home/$name/lacks-stream" ] ||
  fail 3 "The set $home/$name has verified backups of $saved members, but the stream could not be backed up. See docs/RUNBOOK.md#the-last-backup-is-old"
echo "The set $home/$name has verified backups of $saved members$also."
