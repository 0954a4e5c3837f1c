# The functions that the scripts of this directory share. Each script is safe to interrupt, and to run again.
# shellcheck shell=sh
set -eu
TOOLBOX=stele-toolbox-0
WAIT_SECONDS=600

# Moves the files of a store into a directory old.* on its volume.
# shellcheck disable=SC2016
SET_ASIDE='[ -z "$(find /data -maxdepth 1 -type f)" ] ||
  find /data -maxdepth 1 -type f -exec mv -t "$(mktemp -d /data/old.XXXXXX)" {} +'
CHECKSUMS='find . -maxdepth 1 -type f | sort | xargs -r sha256sum'

fail() {
  echo "${0##*/}: $1" >&2
  exit "${2:-1}"
}

usage() { fail "Usage: sh ${0##*/} $1" 2; }

# get OBJECT TEMPLATE: prints nothing if there is no such object.
get() { kubectl get "$1" --ignore-not-found --output "jsonpath=$2"; }

pod_of() { echo "stele-${1#n}"; }

# Prints the id of the member of each pod.
ids_of_pods() {
  replicas=$(kubectl get statefulset/stele --output 'jsonpath={.spec.replicas}') || return
  [ "$replicas" -gt 0 ] || fail 'The StatefulSet stele has no pods. Scale it to the number of members.'
  seq "$replicas" | sed 's/^/n/' | xargs
}

# is_among WORD WORDS
is_among() { case " $2 " in *" $1 "*) ;; *) false ;; esac; }

require_pods() {
  all=$(ids_of_pods)
  for id; do is_among "$id" "$all" || fail "No pod runs \"$id\". The pods are for $all. Nothing was changed." 2; done
}

# await EVENT COMMAND...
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

# A command in a pod outlives an interrupted kubectl, so these two wait for earlier ones. Both start in /data.
# in_toolbox SCRIPT ARGUMENT...
in_toolbox() {
  script=$1
  shift
  kubectl exec "$TOOLBOX" -- flock /data sh -ec "$script" sh "$@"
}
# in_store ID SCRIPT
in_store() { kubectl exec "$(pod_of "$1")" --container store -- flock /data sh -ec "cd /data; $2"; }

stele() { in_toolbox 'stele "$@"' "$@"; }

await_toolbox() {
  [ -n "$(get statefulset/stele-toolbox '{.metadata.name}')" ] || fail 'Apply toolbox.yaml first. Nothing was changed.'
  await "$TOOLBOX runs" in_toolbox true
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

is_learner() { is_among "$1" "$(evaluate 'it.learners.map((one) => one.member)' members list)"; }

# all_serve [CONDITION]
all_serve() {
  lacking=$(members_where "one.state !== 'serving' && ${1:-true}") || return
  [ -z "$lacking" ] || { echo "These do not serve: $lacking." && false; }
}

# mark VALUE ID...: changes all keys of the ConfigMap in one step.
mark() {
  value=$1
  shift
  [ -n "$(get configmap/stele-stopped '{.metadata.name}')" ] || kubectl create configmap stele-stopped >/dev/null
  keys=$(for id; do printf '"%s":%s\n' "$id" "$value"; done | paste -s -d , -)
  kubectl patch configmap/stele-stopped --type merge --patch "{\"data\":{$keys}}" >/dev/null
}

# Makes kubelet show the ConfigMap to a pod now, instead of within a minute or two.
refresh() { kubectl annotate --overwrite "pod/$(pod_of "$1")" "stele/refreshed=$(date +%s)" >/dev/null; }

has_left_store() { [ "$(get "pod/$(pod_of "$1")" '{.status.conditions[?(@.type=="Initialized")].status}')" = True ]; }

# Takes a marked member one step towards waiting in the container `store`, and succeeds once it does.
try_to_stop() {
  revision=$(get "pod/$(pod_of "$1")" '{.metadata.labels.controller-revision-hash}')
  if has_left_store "$1" || [ "$revision" != "$(get statefulset/stele '{.status.updateRevision}')" ]; then
    kubectl delete "pod/$(pod_of "$1")" --ignore-not-found --wait=false >/dev/null
    return 1
  fi
  in_store "$1" "test -e /stopped/$1" || { refresh "$1" && false; }
}

require_stoppable() {
  [ -n "$(get statefulset/stele '{.spec.template.spec.volumes[?(@.name=="stopped")].name}')" ] ||
    fail 'The StatefulSet is of an earlier release. Apply stele.yaml first. Nothing was changed.'
  for id; do
    node=$(get "pod/$(pod_of "$id")" '{.spec.nodeName}')
    # Not every user may look at nodes.
    case $([ -z "$node" ] || get "node/$node" '{.status.conditions[?(@.type=="Ready")].status}' 2>/dev/null) in
      False | Unknown) fail "$node, the node of $id, is not ready. Nothing was changed. See docs/RUNBOOK.md#a-node-is-lost" ;;
    esac
  done
}

# Ends the processes of members. Their pods wait in the container `store`, with their volumes.
stop_members() {
  require_stoppable "$@"
  mark '""' "$@"
  for id; do try_to_stop "$id" 2>/dev/null || true; done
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
  volume=$(get "pvc/$1" '{.spec.volumeName}')
  if [ -n "$volume" ]; then
    kubectl patch "pv/$volume" --patch '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}' >/dev/null
    echo "The volume $volume of $1 is kept. Delete it and its disk once all members serve."
  fi
  kubectl delete "pvc/$1" --ignore-not-found --wait=false
}
