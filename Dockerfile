# One image for every command: `docker run --rm stele --help`. docs/DEPLOY.md shows how to run members with it.

FROM node:26-bookworm AS build
WORKDIR /app
COPY package.json package-lock.json ./
# sqlite3 is the one dependency that has an install script to run. It is compiled, because the binary that it would download
# needs a newer glibc than that of Debian 12.
RUN npm ci --ignore-scripts && npm_config_build_from_source=true npm rebuild sqlite3
COPY . .
RUN npm run build && chmod +x dist/cli/main.js && npm prune --omit=dev --ignore-scripts

FROM node:26-bookworm-slim
WORKDIR /app
COPY --from=build /app/package.json /app/LICENSE /app/deploy/backup.sh ./
COPY --from=build /app/node_modules ./node_modules
COPY --from=build /app/dist ./dist
RUN ln -s /app/dist/cli/main.js /usr/local/bin/stele && install backup.sh /usr/local/bin/stele-backup
# Makes a store and removes it again: an image whose SQLite driver does not load is never made.
RUN node --eval "require('sqlite3')" && stele init --id n1 --members n1 --data /tmp/n1 && rm -r /tmp/n1
# A new volume takes the owner and the mode of this directory. A user of any other id is in the group 0, unless told
# otherwise, and may write there too.
RUN install --directory --owner 1000 --group 0 --mode 770 /data
USER 1000
ENV NODE_ENV=production STELE_DATA=/data STELE_HTTP=127.0.0.1:8223
# A process that fails this can only be restarted. Whether a member can answer clients is another question: /readyz.
HEALTHCHECK --interval=10s --start-period=30s \
  CMD ["node", "-e", "fetch('http://127.0.0.1:8223/livez').then(({ ok }) => process.exit(ok ? 0 : 1))"]
# SIGTERM makes a member finish what is under way and leave.
STOPSIGNAL SIGTERM
ENTRYPOINT ["stele"]
CMD ["--help"]
