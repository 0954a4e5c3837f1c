#!/bin/sh
# Restarts the pods of a StatefulSet with its present template, and never takes down a ready majority:
#
#   sh restart.sh         # the members, the home last
#   sh restart.sh nats    # the NATS servers of ../nats/kubernetes.yaml
#
# It evicts a ready pod only while all pods serve and have caught up, and any member outside the StatefulSet is up.
# Otherwise it says why, and exits with 1: after an hour, if waiting can help. Pods that are not ready are replaced at once,
# so that a wrong setting can be corrected.
. "$(dirname "$0")/common.sh"
name=${1:-stele}
HOUR=$((60 * PATIENCE))
# The problem while all pods seem well.
ONE_IS_DOWN='a member is down'
BLIND='so this cannot check that all members are up. Nothing was changed. See docs/RUNBOOK.md#a-script-gets-no-answer'
field() { kubectl get "statefulset/$name" --output "jsonpath={$1}"; }
pods() { kubectl get pods --selector "app.kubernetes.io/name=$name${1:-}" --output 'jsonpath={.items[*].metadata.name}'; }

# Prints REVISION/True for a pod that is ready, with a time before True if it is being deleted, and nothing if it is gone.
# One call tells all that, because a new pod can take the name between two.
state_of() {
  fields='{.metadata.labels.controller-revision-hash}/{.metadata.deletionTimestamp}{.status.conditions[?(@.type=="Ready")].status}'
  kubectl get pods --field-selector "metadata.name=$1" --output "jsonpath={range .items[*]}$fields{end}"
}

evict() {
  printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s"}}' "$1" |
    kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" --filename - >/dev/null && echo "$1 restarts"
}

# Prints the state of a pod's member, its place in the list of members, their number, that list, and how many are down.
ask() {
  # An agent in the pod may print other lines.
  # shellcheck disable=SC2016
  kubectl exec "$1" --container member -- node --eval '
    const say = (...words) => console.log("answer:", ...words);
    fetch(`http://127.0.0.1:${process.env.STELE_HTTP.replace(/.*:/, "")}/status`).then(async (response) => {
      const { error, state, epoch, member, members, behindMs, peers } = await response.json();
      if (error) return say(error.includes("opening") ? "opening" : "disconnected");
      if (epoch < 0) return say("learner");
      const isBehind = state === "serving" && members.length > 1 && (behindMs ?? Infinity) > 5000;
      const down = peers.filter(({ up }) => !up).length;
      say(isBehind ? "behind" : state, members.indexOf(member), members.length, members.join(), down);
    })' 2>/dev/null | sed -n 's/^answer: //p' | grep . && return
  case $(kubectl exec "$1" --container store -- sh -c "$HAS_STORE" 2>/dev/null) in
    yes) echo down ;;
    no) echo empty ;;
    *) echo unknown ;;
  esac
}

# Sets `problem` to the reason why no ready pod may stop now, and `order` to the pods, the home last.
survey() {
  replicas=$(field .spec.replicas) && all=$(pods) || exit
  problem='' order='' count=0 members='' is_any_down='' learners='' unknown=''
  for pod in $all; do
    count=$((count + 1))
    state=$(state_of "$pod") || exit
    state=${state#*/}
    [ "$state" = True ] || problem="$pod is not ready"
    if [ -n "$asks" ]; then answer=$(ask "$pod"); else answer="serving $count"; fi
    # shellcheck disable=SC2086
    set -- $answer
    order="$order ${2:-$count}/$pod" members=${4:-$members}
    [ "${5:-0}" = 0 ] || is_any_down=yes
    case $1 in
      serving) ;;
      learner) learners="$learners $pod" ;;
      unknown) [ "$state" != True ] || unknown="$unknown $pod" problem="$pod gives no status" ;;
      empty) fail "$pod has no store. See docs/RUNBOOK.md#a-disk-is-lost" ;;
      opening | behind) problem="$pod is catching up" ;;
      *) problem="the member of $pod is $1" ;;
    esac
  done
  [ "$count" = "$replicas" ] || problem="there are $count of $replicas pods"
  problem=${problem:-${is_any_down:+$ONE_IS_DOWN}}
  # shellcheck disable=SC2086
  order=$(printf '%s\n' $order | sort -rn | cut -d / -f 2)
}

# Refuses at once what waiting cannot mend.
check_first() {
  survey
  [ -z "$unknown" ] || fail "\"kubectl exec\" gets no status from STELE_HTTP in$unknown, $BLIND"
  [ -n "$members" ] || return 0
  size=$(echo "$members" | tr , ' ' | wc -w)
  numbers="The cluster has $size members ($members), but the StatefulSet has $replicas pods. Run resize.sh with the number that you want, and set it as replicas in stele.yaml."
  [ $((size + $(echo "$learners" | wc -w))) -ge "$replicas" ] || fail "$numbers"
  [ "$problem" = "$ONE_IS_DOWN" ] || return 0
  [ -z "$learners" ] ||
    fail "A member is down, and a learner runs in$learners. Finish with \"stele members replace\" or resize.sh."
  [ "$size" -le "$replicas" ] || fail "A member is down. $numbers"
}

# With yet another template, each new pod would be outdated too, and be evicted without end.
outdated_pods() {
  pods ",controller-revision-hash!=$revision" || exit
  present=$(field .status.updateRevision) || exit
  [ "$present" = "$revision" ] || fail 'The template has changed meanwhile. Run this again, unless it runs elsewhere.'
}

# Replaces the outdated pods that are not ready, until a ready one may stop.
await_all() {
  said=''
  while survey && [ -n "$problem" ]; do
    remaining=$(outdated_pods)
    for pod in $remaining; do
      state=$(state_of "$pod")
      case $state in '' | "$revision"/* | */True | */[0-9]*) ;; *) evict "$pod" || true ;; esac
    done
    [ $(($(date +%s) - since)) -lt "$HOUR" ] ||
      fail "No further pod may stop, because $problem. See docs/RUNBOOK.md#one-member-is-down"
    [ "$problem" = "$said" ] || echo "Waiting, because $problem."
    said=$problem
    sleep 2
  done
}

kubectl get "poddisruptionbudget/$name" >/dev/null
namespace=$(field .metadata.namespace)
asks=$(field '.spec.template.spec.containers[?(@.name=="member")].name')
[ -z "$asks" ] || may create pods --subresource exec || fail "You may not exec in pods, $BLIND"
# shellcheck disable=SC2016
stopped=$(kubectl get "configmap/$name-stopped" --ignore-not-found --output 'go-template={{range $id, $_ := .data}} {{$id}}{{end}}')
[ -z "$stopped" ] || fail "These members are stopped:$stopped. Finish the work on them, or run \"member.sh start$stopped\"."
check_first

kubectl rollout restart "statefulset/$name"
generation=$(field .metadata.generation)
kubectl wait "statefulset/$name" --for "jsonpath={.status.observedGeneration}=$generation" >/dev/null
revision=$(field .status.updateRevision)
since=$(date +%s)
await_all

while remaining=$(outdated_pods) || exit; [ -n "$remaining" ]; do
  for pod in $order; do if is_among "$pod" "$remaining"; then break; fi; done
  if is_among "$pod" "$remaining" && evict "$pod"; then
    since=$(date +%s)
  else
    [ $(($(date +%s) - since)) -lt "$HOUR" ] || fail "$pod cannot be evicted. Correct the cause above, and run this again."
    sleep 2
  fi
  await_all
done
