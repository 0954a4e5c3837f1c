#!/bin/sh
# Lets the pods of a dead node start on other nodes. See docs/RUNBOOK.md#a-node-is-lost.
#
#   sh forget-node.sh node3
#
# It deletes the node, and the claims of members, NATS servers and the toolbox whose volumes only that node can use. Those
# volumes are kept. Make sure first that the machine is off.
. "$(dirname "$0")/common.sh"
case $#/${1:-} in 1/[!-]*) dead=$1 ;; *) usage NODE ;; esac
if look "node/$dead" '{.status.conditions[?(@.type=="Ready")].status}' && [ "$seen" = True ]; then
  fail "$dead is ready, so nothing was changed. To empty a running node, use \"kubectl drain\"."
fi
host=$dead
if look "node/$dead" '{.metadata.labels.kubernetes\.io/hostname}'; then host=$seen; fi

claims=$(kubectl get pvc --selector 'app.kubernetes.io/name in (stele, nats, stele-toolbox)' --output 'jsonpath={.items[*].metadata.name}')
local_claims=''
for claim in $claims; do
  look "pvc/$claim" '{.spec.volumeName}' || continue
  look "pv/$seen" '{.spec.nodeAffinity.required.nodeSelectorTerms[*].matchExpressions[*].values[*]}' || continue
  case $seen in "$dead" | "$host") local_claims="$local_claims $claim" ;; esac
done
if [ -z "$local_claims" ] && ! look "node/$dead"; then
  echo "There is no node $dead, and no claim of a volume on it. Nothing was changed."
  exit
fi

for claim in $local_claims; do release_claim "$claim"; done
# No kubelet is left to confirm that these pods have ended.
kubectl delete pods --selector 'app.kubernetes.io/name in (stele, nats, stele-toolbox, stele-backup)' \
  --field-selector "spec.nodeName=$dead" --force --wait=false
kubectl delete "node/$dead" --ignore-not-found
