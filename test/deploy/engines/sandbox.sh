#!/usr/bin/env bash
# The first process of the sandbox: it moves into a copy of the layers, and lives until its input is closed.
#
#   sandbox.sh WORK LAYERS [READABLE...]
#
# WORK and the readable directories keep their paths inside. Run it in new namespaces only, as sandbox.ts does.
set -euo pipefail
work=$1
root=$work/sandbox/root
mkdir -p "$root" "$work/sandbox/upper" "$work/sandbox/scratch"
mount -t overlay overlay -o "lowerdir=$2,upperdir=$work/sandbox/upper,workdir=$work/sandbox/scratch" "$root"
mount -t proc proc "$root/proc"
mount -t sysfs sysfs "$root/sys"
mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
mount -t tmpfs tmpfs "$root/run"
mount --rbind /dev "$root/dev"
mkdir -p "$root$work"
mount --bind "$work" "$root$work"
for directory in "${@:3}"; do
  mkdir -p "$root$directory"
  mount --bind -o ro "$directory" "$root$directory"
done
cd "$root"
pivot_root . mnt
hash -r
umount --lazy /mnt
ip link set lo up
printf '127.0.0.1 localhost %s\n' "$(uname -n)" >/etc/hosts
: >/etc/resolv.conf
echo ready
read -r || true
