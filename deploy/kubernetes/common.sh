# The functions that the scripts of this directory share. Each script is safe to interrupt, and to run again.
#
# A call that fails is no answer. `set -e` misses one in a condition, in a poll, and in a `$(…)` that is an argument. So
# each answer goes into a variable first, and the functions that conditions use end the script themselves.
# shellcheck shell=sh disable=SC2030,SC2031,SC2034
set -eu
HERE=$(CDPATH='' cd "$(dirname "$0")" && pwd)
TOOLBOX=stele-toolbox-0

# Moves the files of a store into a directory old.* on its volume.
# shellcheck disable=SC2016
SET_ASIDE='[ -z "$(find /data -maxdepth 1 -type f)" ] ||
  find /data -maxdepth 1 -type f -exec mv -t "$(mktemp -d /data/old.XXXXXX)" {} +'
CHECKSUMS='find . -maxdepth 1 -type f | sort | xargs -r sha256sum'
HAS_STORE='[ -e /data/stele.sqlite ] && echo yes || echo no'

fail() {
  echo "${0##*/}: $1" >&2
  exit "${2:-1}"
}

usage() { fail "Usage: sh ${0##*/} $1" 2; }

# The seconds for one call. All other limits are multiples of it. By default a script waits ten minutes for a pod or a
# member to reach a state. Work on files or a store gets two minutes, and one more for each 4 MiB.
PATIENCE=${STELE_PATIENCE_SECONDS:-60}
case $PATIENCE in 0* | *[!0-9]* | ??????*) fail "STELE_PATIENCE_SECONDS must be from 1 to 99999, not \"$PATIENCE\"." 2 ;; esac
WAIT_SECONDS=$((10 * PATIENCE))
limit=$PATIENCE
long_limit=$((60 * PATIENCE))

kubectl() {
  sh "$HERE/bounded.sh" "$limit" kubectl "$@" && return
  set -- $? "$1"
  case $1 in 124 | 143)
    echo "\"kubectl $2\" has not ended within $limit seconds. See docs/RUNBOOK.md#a-script-gets-no-answer" >&2 ;;
  esac
  return "$1"
}

# patiently COMMAND...: gives each call the time for the files that `measure` has seen last.
patiently() (
  limit=$long_limit
  "$@"
)

# measure POD CONTAINER PATH...
measure() {
  pod=$1 container=$2
  shift 2
  # Files may vanish meanwhile, or be unreadable.
  kib=$(kubectl exec "$pod" --container "$container" -- sh -c 'du -skcL "$@" 2>/dev/null | tail -n 1 | cut -f 1' sh "$@") || exit
  [ -n "$kib" ] || fail "$pod has not told the size of $*. Run this again."
  long_limit=$((PATIENCE * (2 + kib / 4096)))
}

# measure_member ID...: measures the store of the first of these serving members that has a pod.
measure_member() {
  all=$(ids_of_pods) || exit
  for one; do
    if is_among "$one" "$all"; then measure "$(pod_of "$one")" member /data && return; fi
  done
}

# look OBJECT [TEMPLATE]: sets `seen` to these fields, and succeeds if there are any.
look() {
  fields='{.metadata.name}'
  seen=$(kubectl get "$1" --ignore-not-found --output "jsonpath=${2:-$fields}") || exit
  [ -n "$seen" ]
}

# may VERB RESOURCE...: asks whether this user is permitted to do something.
may() {
  case $(kubectl auth can-i "$@" || true) in
    yes*) ;;
    no*) false ;;
    *) fail "Kubernetes does not say whether you may $*. Nothing was changed." ;;
  esac
}

pod_of() { echo "stele-${1#n}"; }

# Prints the id of the member of each pod.
ids_of_pods() {
  replicas=$(kubectl get statefulset/stele --output 'jsonpath={.spec.replicas}') || exit
  [ "$replicas" -gt 0 ] || fail 'The StatefulSet stele has no pods. Scale it to the number of members.'
  seq "$replicas" | sed 's/^/n/' | xargs
}

# is_among WORD WORDS
is_among() { case " $2 " in *" $1 "*) ;; *) false ;; esac; }

require_pods() {
  all=$(ids_of_pods)
  for id; do is_among "$id" "$all" || fail "No pod runs \"$id\". The pods are for $all. Nothing was changed." 2; done
}

# await EVENT COMMAND...: repeats a command until it succeeds, and leaves its output in `said`.
await() {
  event=$1 deadline=$(($(date +%s) + WAIT_SECONDS))
  shift
  said=$("$@" 2>&1) && return
  echo "Waiting until $event."
  until said=$("$@" 2>&1); do
    [ "$(date +%s)" -lt "$deadline" ] ||
      fail "Gave up waiting until $event. Look at \"kubectl get pods\" and the logs, and run this again. $said"
    sleep 1
  done
}

# in_pod [--stdin] POD CONTAINER SCRIPT ARGUMENT...: runs a script in /data.
# It outlives an interrupted kubectl. So it waits for earlier ones, and has its own limit in the pod.
in_pod() (
  input=''
  if [ "$1" = --stdin ]; then input=$1 && shift; fi
  pod=$1 container=$2 script=$3
  shift 3
  kubectl exec ${input:+"$input"} "$pod" --container "$container" -- \
    timeout --kill-after 5 "$limit" flock /data sh -ec "cd /data; $script" sh "$@"
)

# Like in_pod, but demands a last word from the script, in case the connection ends before it does.
to_the_end() (
  pod=$1 container=$2 script=$3
  shift 3
  status=0
  output=$(in_pod "$pod" "$container" "($script); echo '(done)'" "$@") || status=$?
  printf %s "${output%'(done)'}"
  case $status/$output in 0/*'(done)') ;; 0/*) fail "The connection to $pod was lost." ;; *) exit "$status" ;; esac
)

# in_toolbox SCRIPT ARGUMENT...
in_toolbox() { to_the_end "$TOOLBOX" toolbox "$@"; }
# in_store ID SCRIPT
in_store() { to_the_end "$(pod_of "$1")" store "$2"; }

stele() { in_toolbox 'stele "$@"' "$@"; }

await_toolbox() {
  look statefulset/stele-toolbox || fail 'Apply toolbox.yaml first. Nothing was changed.'
  await "$TOOLBOX runs, and has ended earlier commands" in_toolbox true
}

# evaluate EXPRESSION ARGUMENT...: evaluates JavaScript on `it`, the JSON that stele prints for these arguments.
evaluate() {
  expression=$1
  shift
  # shellcheck disable=SC2016
  in_toolbox 'expression=$1; shift; json=$(stele "$@" --json)
    node --print "const it = JSON.parse(process.argv[1]); [$expression].flat().join(\" \")" "$json"' "$expression" "$@"
}

# members_where CONDITION: prints the ids of the members, as `one`, for which it holds.
members_where() { evaluate "it.members.filter((one) => $1).map((one) => one.member)" members list; }

is_learner() {
  learners=$(evaluate 'it.learners.map((one) => one.member)' members list) || exit
  is_among "$1" "$learners"
}

# all_serve [CONDITION]
all_serve() {
  lacking=$(members_where "one.state !== 'serving' && ${1:-true}") || exit
  [ -z "$lacking" ] || { echo "These do not serve: $lacking." && false; }
}

# mark VALUE ID...: changes all keys of the ConfigMap in one step.
mark() {
  value=$1
  shift
  look configmap/stele-stopped || kubectl create configmap stele-stopped >/dev/null
  keys=$(for id; do printf '"%s":%s\n' "$id" "$value"; done | paste -s -d , -)
  kubectl patch configmap/stele-stopped --type merge --patch "{\"data\":{$keys}}" >/dev/null
}

# Makes kubelet show the ConfigMap to a pod now, instead of within a minute or two.
refresh() { kubectl annotate --overwrite "pod/$(pod_of "$1")" "stele/refreshed=$(date +%s)" >/dev/null; }

has_left_store() { look "pod/$(pod_of "$1")" '{.status.conditions[?(@.type=="Initialized")].status}' && [ "$seen" = True ]; }

is_outdated() {
  look "pod/$(pod_of "$1")" '{.metadata.labels.controller-revision-hash}' || return
  revision=$seen
  look statefulset/stele '{.status.updateRevision}' && [ "$revision" != "$seen" ]
}

# Takes a marked member one step towards waiting in the container `store`, and succeeds once it does.
try_to_stop() {
  if has_left_store "$1" || is_outdated "$1"; then
    kubectl delete "pod/$(pod_of "$1")" --ignore-not-found --wait=false >/dev/null
    return 1
  fi
  in_store "$1" "test -e /stopped/$1" || { refresh "$1" && false; }
}

require_stoppable() {
  look statefulset/stele '{.spec.template.spec.volumes[?(@.name=="stopped")].name}' ||
    fail 'The StatefulSet is of an earlier release. Apply stele.yaml first. Nothing was changed.'
  if [ $# = 0 ] || ! may get nodes --all-namespaces; then return 0; fi
  for id; do
    look "pod/$(pod_of "$id")" '{.spec.nodeName}' || continue
    node=$seen
    look "node/$node" '{.status.conditions[?(@.type=="Ready")].status}' || continue
    [ "$seen" = True ] || fail "$node, the node of $id, is not ready. Nothing was changed. See docs/RUNBOOK.md#a-node-is-lost"
  done
}

# Ends the processes of members. Their pods wait in the container `store`, with their volumes.
stop_members() {
  require_stoppable "$@"
  mark '""' "$@"
  for id; do (try_to_stop "$id") 2>/dev/null || true; done
  for id; do await "$id has stopped" try_to_stop "$id"; done
}

try_to_start() { has_left_store "$1" || in_store "$1" "test ! -e /stopped/$1" || { refresh "$1" && false; }; }

start_members() {
  mark null "$@"
  for id; do refresh "$id" || true; done
  for id; do await "$id may start" try_to_start "$id"; done
}

# Gives a member a new store without a vote, and starts it.
start_learner() {
  stop_members "$1"
  in_store "$1" "$SET_ASIDE; stele init --learner --id $1"
  start_members "$1"
  await "the learner $1 runs" is_learner "$1"
}

# Deletes a claim, but keeps its volume.
release_claim() {
  if look "pvc/$1" '{.spec.volumeName}'; then
    kubectl patch "pv/$seen" --patch '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}' >/dev/null
    echo "The volume $seen of $1 is kept. Delete it and its disk once all members serve."
  fi
  kubectl delete "pvc/$1" --ignore-not-found --wait=false
}
