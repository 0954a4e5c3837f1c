#!/bin/sh
# Restarts the pods of a StatefulSet with its present template, and never takes down a ready majority:
#
#   sh restart.sh         # the members
#   sh restart.sh nats    # the NATS servers of ../nats/kubernetes.yaml
#
# It evicts the pods. The disruption budget refuses to evict a ready pod while another one is not ready, so this waits
# for as long as that lasts. Pods that are not ready are replaced at once. It is safe to interrupt.
set -eu
name=${1:-stele}
field() { kubectl get "statefulset/$name" --output "jsonpath={$1}"; }

kubectl get "poddisruptionbudget/$name" >/dev/null
kubectl rollout restart "statefulset/$name"
kubectl wait "statefulset/$name" --for "jsonpath={.status.observedGeneration}=$(field .metadata.generation)" >/dev/null
namespace=$(field .metadata.namespace)
outdated="app.kubernetes.io/name=$name,controller-revision-hash!=$(field .status.updateRevision)"

while :; do
  pods=$(kubectl get pods --selector "$outdated" --output 'jsonpath={.items[*].metadata.name}')
  [ -z "$pods" ] && break
  for pod in $pods; do
    printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s"}}' "$pod" |
      kubectl create --raw "/api/v1/namespaces/$namespace/pods/$pod/eviction" --filename - >/dev/null &&
      echo "$pod restarts"
  done
  sleep 5
done
kubectl wait "statefulset/$name" --for "jsonpath={.status.readyReplicas}=$(field .spec.replicas)" --timeout 1h
