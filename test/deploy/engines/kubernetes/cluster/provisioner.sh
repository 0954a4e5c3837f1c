#!/usr/bin/env bash
# Stands in for a CSI driver: each claim gets a new directory below `volumes`, which only the node of its pod may use.
set -euo pipefail
kubectl apply --filename - <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
  annotations: { storageclass.kubernetes.io/is-default-class: "true" }
provisioner: stele.test/local
volumeBindingMode: WaitForFirstConsumer
END

# provide CLAIM UID NODE
provide() {
  local path=$PWD/volumes/$2
  mkdir -p "$path"
  mkdir -m 700 "$path/lost+found"
  kubectl create --filename - <<END
apiVersion: v1
kind: PersistentVolume
metadata:
  name: $2
  annotations: { pv.kubernetes.io/provisioned-by: stele.test/local }
spec:
  storageClassName: local
  capacity: { storage: 1Ti }
  accessModes: [ReadWriteOnce]
  persistentVolumeReclaimPolicy: Delete
  claimRef: { namespace: default, name: $1, uid: $2 }
  local: { path: "$path" }
  nodeAffinity:
    required:
      nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [$3] }] }]
END
}

# watch KIND FIELDS: the API server ends each watch after a while.
watch() {
  while :; do kubectl get "$1" --watch --output "jsonpath=$2{'\n'}" || sleep 1; done
}

watch pv '{.metadata.name} {.status.phase}/{.spec.persistentVolumeReclaimPolicy}' | while read -r volume state; do
  if [ "$state" = Released/Delete ] && [ -e "volumes/$volume" ]; then
    rm -r "volumes/$volume"
    kubectl delete pv "$volume" --wait=false
  fi
done &
watch pvc '{.metadata.name} {.metadata.uid} {.status.phase} {.metadata.annotations.volume\.kubernetes\.io/selected-node}' |
  while read -r claim uid phase node; do
    if [ "$phase" = Pending ] && [ -n "$node" ] && [ ! -e "volumes/$uid" ]; then provide "$claim" "$uid" "$node"; fi
  done
