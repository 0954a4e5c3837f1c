#!/bin/sh
# Restarts the pods of a StatefulSet with its present template, and never takes down a ready majority:
#
#   sh restart.sh         # the members, the home last
#   sh restart.sh nats    # the NATS servers of ../nats/kubernetes.yaml
#
# It evicts a ready pod only while all pods serve and have caught up, and any member outside the StatefulSet is up.
# Otherwise it says why, and exits with 1: after an hour, if waiting can help. Pods that are not ready are replaced first,
# so that a wrong setting can be corrected. It is safe to interrupt, and needs no other file.
set -eu
name=${1:-stele}
RESIZE='Run resize.sh with the number that you want, and set it as replicas in stele.yaml.'
field() { kubectl get "statefulset/$name" --output "jsonpath={$1}"; }
pods() { kubectl get pods --selector "app.kubernetes.io/name=$name${1:-}" --output 'jsonpath={.items[*].metadata.name}'; }

refuse() {
  echo "restart.sh: $1" >&2
  exit 1
}

is_ready() {
  state='{range .items[*]}{.metadata.deletionTimestamp}{.status.conditions[?(@.type=="Ready")].status}{end}'
  [ "$(kubectl get pods --field-selector "metadata.name=$1" --output "jsonpath=$state")" = True ]
}

evict() {
  printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s"}}' "$1" |
    kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" --filename - >/dev/null && echo "$1 restarts"
}

# Prints the state of a pod's member, its place in the list of members, their number, that list, and how many are down.
ask() {
  kubectl exec "$1" --container member --request-timeout 10s -- node --eval '
    fetch(`http://127.0.0.1:${process.env.STELE_HTTP.replace(/.*:/, "")}/status`).then(async (response) => {
      const { error, state, epoch, member, members, behindMs, peers } = await response.json();
      if (error) return console.log(error.includes("opening") ? "opening" : "disconnected");
      if (epoch < 0) return console.log(state === "serving" ? "serving 0" : "learner");
      const isBehind = state === "serving" && members.length > 1 && (behindMs ?? Infinity) > 5000;
      const down = peers.filter(({ up }) => !up).length;
      console.log(isBehind ? "behind" : state, members.indexOf(member), members.length, members.join(), down);
    })' 2>/dev/null && return
  kubectl exec "$1" --container store --request-timeout 10s -- sh -c '[ -e /data/stele.sqlite ] && echo down || echo empty' \
    2>/dev/null || echo down
}

# Sets `problem` to the reason why no ready pod may stop now, `mismatch` if that is a member without a pod, and `order` to
# the pods, the home last.
survey() {
  replicas=$(field .spec.replicas)
  problem='' order='' count=0 mismatch=''
  for pod in $(pods); do
    count=$((count + 1))
    is_ready "$pod" || problem="$pod is not ready"
    if [ -n "$asks" ]; then answer=$(ask "$pod"); else answer="serving $count"; fi
    # shellcheck disable=SC2086
    set -- $answer
    if [ "${3:-$replicas}" != "$replicas" ]; then
      numbers="The cluster has $3 members ($4), but the StatefulSet has $replicas pods"
      [ "$3" -gt "$replicas" ] || refuse "$numbers. $RESIZE"
      [ "$5" = 0 ] || mismatch=$numbers
    fi
    case $1 in
      serving) order="$order $2/$pod" ;;
      learner) refuse "$pod runs a learner, not a member. Finish with \"stele members replace\" or resize.sh." ;;
      empty) refuse "$pod has no store. See docs/RUNBOOK.md#a-disk-is-lost" ;;
      opening | behind) problem="$pod is catching up" ;;
      *) problem="the member of $pod is $1" ;;
    esac
  done
  [ "$count" = "$replicas" ] || problem="there are $count of $replicas pods"
  # While a pod has a problem, that may be the member that is down.
  if [ -n "$problem" ]; then mismatch=''; else problem=${mismatch:+a member outside the StatefulSet is down}; fi
  # shellcheck disable=SC2086
  order=$(printf '%s\n' $order | sort -rn | cut -d / -f 2)
}

await_all() {
  since=$(date +%s) said=''
  while survey && [ -n "$problem" ]; do
    [ $(($(date +%s) - since)) -lt 3600 ] ||
      refuse "No further pod may stop, because $problem. See docs/RUNBOOK.md#one-member-is-down"
    [ "$problem" = "$said" ] || echo "Waiting, because $problem."
    said=$problem
    sleep 2
  done
}

kubectl get "poddisruptionbudget/$name" >/dev/null
namespace=$(field .metadata.namespace)
asks=$(field '.spec.template.spec.containers[?(@.name=="member")].name')
if [ -n "$asks" ] && ! kubectl auth can-i create pods --subresource exec --quiet; then
  echo "restart.sh: warning: You may not exec in pods, so this cannot check that the pods are the members." >&2
  asks=''
fi
# shellcheck disable=SC2016
stopped=$(kubectl get "configmap/$name-stopped" --output 'go-template={{range $id, $_ := .data}} {{$id}}{{end}}' 2>/dev/null) || stopped=''
[ -z "$stopped" ] || refuse "These members are stopped:$stopped. Finish the work on them, or run \"member.sh start$stopped\"."
survey
[ -z "$mismatch" ] || refuse "$mismatch, and a member is down. $RESIZE"

kubectl rollout restart "statefulset/$name"
kubectl wait "statefulset/$name" --for "jsonpath={.status.observedGeneration}=$(field .metadata.generation)" >/dev/null
outdated=",controller-revision-hash!=$(field .status.updateRevision)"
for pod in $(pods "$outdated"); do is_ready "$pod" || evict "$pod" || true; done
await_all

while remaining=$(pods "$outdated") || exit 1; [ -n "$remaining" ]; do
  for pod in $order; do
    case " $remaining " in *" $pod "*) evict "$pod" || sleep 2; break ;; esac
  done
  await_all
done
