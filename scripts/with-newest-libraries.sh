#!/usr/bin/env bash
# Runs a command in a temporary copy of this checkout that has the newest NATS libraries and HTTP frameworks.
#
#   scripts/with-newest-libraries.sh npx vitest run test/common/nats-libraries/
set -euo pipefail
cd "$(dirname "$0")/.."
libraries=(nats @nats-io/nats-core @nats-io/transport-node express fastify hono @hono/node-server)

copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
git ls-files -z --cached --others --exclude-standard | xargs -0 cp -a --parents -t "$copy" dist node_modules
cd "$copy"
npm install --no-save --ignore-scripts --no-audit --no-fund "${libraries[@]/%/@latest}" express4@npm:express@4
# shellcheck disable=SC2016
node -p '`Libraries: ${process.argv.slice(1).map((name) => `${name} ${require(`./node_modules/${name}/package.json`).version}`).join(", ")}`' "${libraries[@]}"
"$@"
