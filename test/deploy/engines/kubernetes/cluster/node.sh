#!/usr/bin/env bash
# Runs a node of Kubernetes in namespaces of its own, inside the sandbox. Killing this process cuts the node's power.
#
#   node.sh INDEX IMAGES
set -euo pipefail
index=$1
name=node$index
address=10.77.0.1$index
mkdir -p "$name"

if [ $$ != 1 ]; then
  echo $$ >"$name/pid"
  for hierarchy in /sys/fs/cgroup/*; do
    mkdir -p "$hierarchy/$name"
    if [ "${hierarchy##*/}" = cpuset ]; then cp "$hierarchy"/cpuset.{cpus,mems} "$hierarchy/$name"; fi
    echo $$ >"$hierarchy/$name/cgroup.procs"
  done
  ip netns add "$name"
  ip link add "to-$name" type veth peer name eth0 netns "$name"
  ip link set "to-$name" master lan up
  exec nsenter --net="/run/netns/$name" unshare --mount --pid --ipc --uts --cgroup --fork --kill-child bash "$0" "$@"
fi

cd "$name"
hostname "$name"
mount -t tmpfs tmpfs /run
bash "$(dirname "$0")/mount-kernel.sh"
# kubelet would take the machine's log for that of its node.
mount --bind /dev/null /dev/kmsg
# The root of containerd cannot be on an overlay.
for directory in lib/containerd lib/kubelet lib/cni log; do
  mkdir -p "$directory"
  mount --mkdir --bind "$directory" "/var/$directory"
done
mount --make-rshared /

ip link set lo up
ip address add "$address/24" dev eth0
ip link set eth0 up
for other in {1..9}; do [ "$other" = "$index" ] || ip route add "10.244.$other.0/24" via "10.77.0.1$other"; done
# kube-proxy translates the addresses of services only if they have a route.
ip route add 10.96.0.0/16 dev eth0
echo 1 >/proc/sys/net/ipv4/ip_forward

mkdir -p cni
cat >cni/pods.conflist <<END
{
  "cniVersion": "0.4.0",
  "name": "pods",
  "plugins": [{
    "type": "ptp",
    "ipam": { "type": "host-local", "subnet": "10.244.$index.0/24", "routes": [{ "dst": "10.0.0.0/8" }] }
  }]
}
END
cat >containerd.toml <<END
version = 3
disabled_plugins = ["io.containerd.nri.v1.nri"]
[plugins.'io.containerd.cri.v1.images'.pinned_images]
sandbox = "localhost/pause:1"
[plugins.'io.containerd.cri.v1.runtime']
restrict_oom_score_adj = true
disable_apparmor = true
[plugins.'io.containerd.cri.v1.runtime'.cni]
bin_dirs = ["/usr/lib/cni"]
conf_dir = "$PWD/cni"
[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = { SystemdCgroup = false }
END
cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: $address
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupDriver: cgroupfs
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
clusterDNS: [10.77.0.1]
clusterDomain: cluster.local
resolvConf: ""
protectKernelDefaults: true
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
imageGCHighThresholdPercent: 100
evictionHard: { memory.available: 100Mi }
END

containerd --config containerd.toml >containerd.log 2>&1 &
until [ -S /run/containerd/containerd.sock ]; do sleep 0.2; done
ctr --namespace k8s.io images import --local "$2"
kubelet --config kubelet.yaml --kubeconfig ~/.kube/config --node-ip "$address" >kubelet.log 2>&1 &
# The zeros leave the settings of the machine alone.
kube-proxy --kubeconfig ~/.kube/config --proxy-mode iptables --cluster-cidr 10.244.0.0/16 --oom-score-adj 0 \
  --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 \
  --iptables-localhost-nodeports=false >proxy.log 2>&1 &
wait
