#!/usr/bin/env bash
# Makes the root file system of Debian 12 in CACHE/debian, and unpacks CACHE/docker and CACHE/busybox, unless they are there.
#
#   debian.sh CACHE [kubernetes]
#
# With `kubernetes`, it also makes the layer CACHE/kubernetes, which needs micromamba. The other packages come from the
# mirror that this machine uses. Nothing is installed on the system.
set -euo pipefail
cache=$1
[ -d "$cache/debian" ] && [ -d "$cache/docker" ] && [ -d "$cache/busybox" ] && [ -d "$cache/${2:-docker}" ] && exit

release=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
# shellcheck disable=SC2016
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $release" | sed -n 1p)
if [ -z "$mirror" ]; then
  echo "No source of apt has the Debian release $release. Run this on Debian, after apt-get update." >&2
  exit 1
fi
mkdir -p "$cache"
work=$(mktemp -d "$cache/download.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
cd "$work"

# unpack SUITE DIRECTORY PACKAGE...
unpack() {
  mkdir -p lists/partial
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $1 main" >sources.list
  local apt=(apt-get -qq -o Dir::Etc::sourcelist="$work/sources.list" -o Dir::Etc::sourceparts=/dev/null
    -o Dir::State::lists="$work/lists" -o Dir::State::status=/dev/null -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache=
    -o Acquire::Languages=none -o Acquire::Retries=3 -o APT::Sandbox::User=root)
  "${apt[@]}" update
  "${apt[@]}" download "${@:3}"
  for package in *.deb; do dpkg-deb --extract "$package" "$2" && rm "$package"; done
}

if [ ! -d "$cache/debian" ]; then
  unpack bookworm tools debootstrap
  # What it mounts ends with the namespace, even if it is interrupted.
  DEBOOTSTRAP_DIR=$work/tools/usr/share/debootstrap unshare --mount tools/usr/sbin/debootstrap --variant=minbase \
    --include=systemd,systemd-sysv,systemd-container,dbus,ca-certificates,libatomic1,procps,runc,iptables,iproute2,openssl \
    bookworm "$work/debian" "$mirror"
  rm -f debian/var/cache/apt/archives/*.deb
  mv debian "$cache"
fi

# The Docker of Debian 12 is too old for docker-compose.yml.
if [ ! -d "$cache/docker" ]; then
  unpack sid docker docker.io docker-cli docker-compose docker-buildx containerd
  mv docker "$cache"
fi

if [ ! -d "$cache/busybox" ]; then
  unpack bookworm busybox busybox-static
  mv busybox "$cache"
fi

if [ "${2:-}" = kubernetes ] && [ ! -d "$cache/kubernetes" ]; then
  if ! command -v micromamba >/dev/null; then
    echo "Kubernetes comes from conda-forge, so this needs micromamba on the PATH." >&2
    exit 1
  fi
  micromamba create --quiet --yes --prefix "$work/conda" --channel conda-forge kubernetes-{server,node,client}=1.34 coredns
  install -D -t kubernetes/usr/local/bin conda/bin/{kube-{apiserver,controller-manager,scheduler,proxy},kubelet,kubectl,coredns}
  unpack sid kubernetes etcd-server
  unpack bookworm kubernetes containernetworking-plugins
  # In Debian 12 this is a link, which a directory of an upper layer would hide.
  rm -rf kubernetes/lib
  mv kubernetes "$cache"
fi
