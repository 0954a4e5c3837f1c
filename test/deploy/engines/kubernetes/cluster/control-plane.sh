#!/usr/bin/env bash
# Starts the control plane of Kubernetes and its DNS in the sandbox, with their files in the working directory.
set -euo pipefail
here=$(dirname "$0")
address=10.77.0.1
bash "$here/mount-kernel.sh"
ip link add lan address 02:00:00:00:00:01 type bridge
ip address add $address/24 dev lan
ip link set lan up
# For the answers of the DNS to pods.
for index in {1..9}; do ip route add "10.244.$index.0/24" via "10.77.0.1$index"; done
echo 0123456789abcdef0123456789abcdef >/etc/machine-id

openssl req -x509 -newkey rsa:2048 -nodes -keyout api.key -out api.pem -days 2 -subj /CN=api \
  -addext subjectAltName=IP:$address 2>/dev/null
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >tokens.csv
config=$HOME/.kube/config
kubectl config set-cluster sandbox --server https://$address:6443 --certificate-authority api.pem --embed-certs
kubectl config set-credentials admin --token "$token"
kubectl config set-context sandbox --cluster sandbox --user admin
kubectl config use-context sandbox

etcd --data-dir etcd --unsafe-no-fsync >etcd.log 2>&1 &
kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address $address --advertise-address $address \
  --tls-cert-file api.pem --tls-private-key-file api.key --token-auth-file tokens.csv --authorization-mode RBAC \
  --service-cluster-ip-range 10.96.0.0/16 --kubelet-preferred-address-types InternalIP \
  --service-account-issuer https://$address:6443 --service-account-key-file api.pem \
  --service-account-signing-key-file api.key >apiserver.log 2>&1 &
timeout 120 sh -c 'until kubectl get --raw /readyz; do sleep 1; done' >/dev/null 2>&1 || { tail apiserver.log; false; }
kube-controller-manager --kubeconfig "$config" --secure-port 0 --leader-elect=false --root-ca-file api.pem \
  --service-account-private-key-file api.key >controllers.log 2>&1 &
kube-scheduler --kubeconfig "$config" --secure-port 0 --leader-elect=false >scheduler.log 2>&1 &

cat >Corefile <<END
cluster.local {
  bind $address
  kubernetes cluster.local {
    kubeconfig $config sandbox
  }
}
. {
  bind $address
  template ANY ANY {
    rcode NXDOMAIN
  }
}
END
coredns -conf Corefile >dns.log 2>&1 &
bash "$here/provisioner.sh" >provisioner.log 2>&1 &
