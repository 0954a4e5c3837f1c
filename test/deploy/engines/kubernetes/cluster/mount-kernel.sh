#!/usr/bin/env bash
# Mounts /proc, /sys and the cgroups of the present namespaces, so that no program can change a setting of the machine.
# Run it in the sandbox, or in a node.
set -euo pipefail
umount --lazy /sys
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -o remount,bind,ro /sys
mount -t tmpfs tmpfs /sys/fs/cgroup
while IFS=: read -r _ controllers _; do
  directory=/sys/fs/cgroup/${controllers#name=}
  case $controllers in
    '') mount --mkdir -t cgroup2 cgroup2 /sys/fs/cgroup/unified ;;
    name=*) mount --mkdir -t cgroup -o "none,$controllers" cgroup "$directory" ;;
    *) mount --mkdir -t cgroup -o "$controllers" cgroup "$directory" ;;
  esac
done </proc/self/cgroup

# Only the settings of the network belong to a namespace.
mount --bind /proc/sys/net /proc/sys/net
mount --rbind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys
# kubelet insists on these values, so it reads them from plain files.
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p /run)
  echo "${setting#*=}" >"$file"
  mount --bind "$file" "/proc/sys/${setting%=*}"
done
