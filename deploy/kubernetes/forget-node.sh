#!/bin/sh
# Lets the pods of a dead node start on other nodes. See docs/RUNBOOK.md#a-node-is-lost.
#
#   sh forget-node.sh node3
#
# It deletes the node, and the claims of members, NATS servers and the toolbox whose volumes only that node can use. Those
# volumes are kept. Make sure first that the machine is off.
. "$(dirname "$0")/common.sh"
case $#/${1:-} in 1/[!-]*) dead=$1 ;; *) usage NODE ;; esac
[ "$(get "node/$dead" '{.status.conditions[?(@.type=="Ready")].status}')" != True ] ||
  fail "$dead is ready, so nothing was changed. To empty a running node, use \"kubectl drain\"."
host=$(get "node/$dead" '{.metadata.labels.kubernetes\.io/hostname}')

claims=$(kubectl get pvc --selector 'app.kubernetes.io/name in (stele, nats, stele-toolbox)' --output 'jsonpath={.items[*].metadata.name}')
local_claims=''
for claim in $claims; do
  volume=$(get "pvc/$claim" '{.spec.volumeName}')
  [ -n "$volume" ] || continue
  places=$(get "pv/$volume" '{.spec.nodeAffinity.required.nodeSelectorTerms[*].matchExpressions[*].values[*]}')
  case $places in "$dead" | "${host:-$dead}") local_claims="$local_claims $claim" ;; esac
done
if [ -z "$local_claims$(get "node/$dead" '{.metadata.name}')" ]; then
  echo "There is no node $dead, and no claim of a volume on it. Nothing was changed."
  exit
fi

for claim in $local_claims; do release_claim "$claim"; done
# No kubelet is left to confirm that these pods have ended.
kubectl delete pods --selector 'app.kubernetes.io/name in (stele, nats, stele-toolbox, stele-backup)' \
  --field-selector "spec.nodeName=$dead" --force --wait=false
kubectl delete "node/$dead" --ignore-not-found
