# Three NATS servers and three members, secured as docs/SECURITY.md says. docs/DEPLOY.md explains this file.
#
#   (cd deploy/nats && sh certificates.sh)                                  # once: certificates to develop with
#   for n in n1 n2 n3; do docker compose run --rm $n init; done             # once, ever: creates the three stores
#   docker compose up --detach --wait
#   docker compose run --rm operator status
#   docker compose run --rm writer write orders.17 alice
#   docker compose --profile monitoring up --detach                         # Prometheus and Grafana too
#
# Nothing here makes a store by itself. A member that started with an empty store in place of its own would have forgotten
# its votes, and could help to decide a register twice.
#
# This is one machine: something to try failures on. In production each server and each member has a machine of its own.

x-service: &service
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-nats: &nats
  <<: *service
  image: nats:2.15
  # It runs as root, without any capability, because the image has no other user to own a new volume.
  working_dir: /etc/nats
  command: [--config, server.conf]
  secrets:
    - { source: server.pem, target: /etc/nats/certificates/server.pem }
    - { source: server.key, target: /etc/nats/certificates/server.key }
    - { source: servers.pem, target: /etc/nats/certificates/servers.pem }
    - { source: clients.pem, target: /etc/nats/certificates/clients.pem }

x-server-conf: &server-conf ./deploy/nats/server.conf:/etc/nats/server.conf:ro
x-roles-conf: &roles-conf ./deploy/nats/roles.conf:/etc/nats/roles.conf:ro

x-stele: &stele
  <<: *service
  image: stele
  build: .

x-access: &access
  STELE_NATS: tls://nats-1,tls://nats-2,tls://nats-3
  STELE_TLS_CA: /run/secrets/servers.pem
  STELE_TLS_CERT: /run/secrets/user.pem
  STELE_TLS_KEY: /run/secrets/user.key

x-member: &member
  <<: *stele
  command: node
  depends_on: [nats-1, nats-2, nats-3]
  # A drain takes up to eight seconds.
  stop_grace_period: 15s
  # Docker restarts nothing because of this. It is what `up --wait` waits for: that the member can answer clients.
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:8223/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 10s
    start_period: 30s
    start_interval: 1s

x-member-environment: &member-environment
  <<: *access
  STELE_MEMBERS: n1,n2,n3
  # For Prometheus. Only containers of this network reach it.
  STELE_HTTP: 0.0.0.0:8223

x-client: &client
  <<: *stele
  # Only when it is named: `docker compose run --rm writer …`.
  profiles: [clients]
  healthcheck: { disable: true }

services:
  nats-1:
    <<: *nats
    environment: { NATS_NAME: nats-1 }
    volumes: [*server-conf, *roles-conf, "nats-1:/etc/nats/data"]
    ports: ["127.0.0.1:4222:4222"]
  nats-2:
    <<: *nats
    environment: { NATS_NAME: nats-2 }
    volumes: [*server-conf, *roles-conf, "nats-2:/etc/nats/data"]
    ports: ["127.0.0.1:4223:4222"]
  nats-3:
    <<: *nats
    environment: { NATS_NAME: nats-3 }
    volumes: [*server-conf, *roles-conf, "nats-3:/etc/nats/data"]
    ports: ["127.0.0.1:4224:4222"]

  n1:
    <<: *member
    environment: { <<: *member-environment, STELE_ID: n1 }
    secrets: [servers.pem, { source: n1.pem, target: user.pem }, { source: n1.key, target: user.key }]
    volumes: ["n1:/data", "backups:/backups:ro"]
  n2:
    <<: *member
    environment: { <<: *member-environment, STELE_ID: n2 }
    secrets: [servers.pem, { source: n2.pem, target: user.pem }, { source: n2.key, target: user.key }]
    volumes: ["n2:/data", "backups:/backups:ro"]
  n3:
    <<: *member
    environment: { <<: *member-environment, STELE_ID: n3 }
    secrets: [servers.pem, { source: n3.pem, target: user.pem }, { source: n3.key, target: user.key }]
    volumes: ["n3:/data", "backups:/backups:ro"]

  # The command line, as the users of these names.
  operator:
    <<: *client
    environment: { <<: *access, STELE_INBOX_PREFIX: _INBOX.operator }
    # For `stele backup`.
    working_dir: /data
    volumes: ["backups:/data"]
    secrets: [servers.pem, { source: operator.pem, target: user.pem }, { source: operator.key, target: user.key }]
  writer:
    <<: *client
    environment: { <<: *access, STELE_INBOX_PREFIX: _INBOX.writer }
    secrets: [servers.pem, { source: writer.pem, target: user.pem }, { source: writer.key, target: user.key }]
  admin:
    <<: *client
    environment: { <<: *access, STELE_INBOX_PREFIX: _INBOX.admin }
    # For `stele import` of what the operator has exported.
    working_dir: /data
    volumes: ["backups:/data:ro"]
    secrets: [servers.pem, { source: admin.pem, target: user.pem }, { source: admin.key, target: user.key }]

  prometheus:
    image: prom/prometheus:v3.5.3
    profiles: [monitoring]
    restart: unless-stopped
    volumes:
      - ./deploy/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./deploy/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:9090:9090"]
  grafana:
    image: grafana/grafana:13.2.4
    profiles: [monitoring]
    restart: unless-stopped
    environment:
      # Everybody on this machine may look. To change something, log in as admin.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
    volumes:
      - ./deploy/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./deploy/grafana/stele.json:/etc/grafana/dashboards/stele.json:ro
    ports: ["127.0.0.1:3000:3000"]

volumes:
  nats-1:
  nats-2:
  nats-3:
  n1:
  n2:
  n3:
  backups:
  prometheus:

# What deploy/nats/certificates.sh makes.
secrets:
  servers.pem: { file: deploy/nats/certificates/servers.pem }
  clients.pem: { file: deploy/nats/certificates/clients.pem }
  server.pem: { file: deploy/nats/certificates/server.pem }
  server.key: { file: deploy/nats/certificates/server.key }
  n1.pem: { file: deploy/nats/certificates/n1.pem }
  n1.key: { file: deploy/nats/certificates/n1.key }
  n2.pem: { file: deploy/nats/certificates/n2.pem }
  n2.key: { file: deploy/nats/certificates/n2.key }
  n3.pem: { file: deploy/nats/certificates/n3.pem }
  n3.key: { file: deploy/nats/certificates/n3.key }
  operator.pem: { file: deploy/nats/certificates/operator.pem }
  operator.key: { file: deploy/nats/certificates/operator.key }
  writer.pem: { file: deploy/nats/certificates/writer.pem }
  writer.key: { file: deploy/nats/certificates/writer.key }
  admin.pem: { file: deploy/nats/certificates/admin.pem }
  admin.key: { file: deploy/nats/certificates/admin.key }
