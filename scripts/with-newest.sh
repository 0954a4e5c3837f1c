#!/usr/bin/env bash
# Runs a command with the newest nats-server of Debian first on the PATH.
#
#   scripts/with-newest.sh npx vitest run test/client/
#
# It is kept in the user's cache, and nothing is installed on the system. It needs Debian, or an unpacked
# nats-server in the directory that NEWEST_NATS names.
set -euo pipefail
cache="${XDG_CACHE_HOME:-$HOME/.cache}/stele"
mkdir -p "$cache"

# Unpacks the package of Debian's unstable release, from the mirror that this machine uses for its own release.
fetch_nats() (
  release=$(. /etc/os-release && echo "$VERSION_CODENAME")
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $release" | sed -n 1p)
  if [ -z "$mirror" ]; then
    echo "No source of apt has the Debian release $release. Set NEWEST_NATS to a directory with a nats-server." >&2
    exit 1
  fi
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  mkdir -p lists/partial
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror sid main" >sources.list
  apt=(apt-get -qq -o Dir::Etc::sourcelist="$work/sources.list" -o Dir::Etc::sourceparts=/dev/null
    -o Dir::State::lists="$work/lists" -o Dir::State::status=/dev/null -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache=
    -o Acquire::Languages=none -o Acquire::Retries=3 -o APT::Sandbox::User="$(id -un)")
  "${apt[@]}" update
  "${apt[@]}" download nats-server
  dpkg-deb --extract nats-server_*.deb root
  install -D "$(find root -type f -path '*bin/nats-server')" "$cache/newest-nats/nats-server"
)

# After a week there may be a newer one.
if [ -z "${NEWEST_NATS:-}" ] && [ -z "$(find "$cache/newest-nats/nats-server" -mtime -7 2>/dev/null)" ]; then
  fetch_nats >&2
fi

export PATH="${NEWEST_NATS:-$cache/newest-nats}:$PATH"
echo "With Node $(node --version) and $(nats-server --version)" >&2
exec "$@"
