# Three nodes and a Prometheus in containers on one host: docs/operations/containers.md. From the root of a checkout, either of:
#
#   docker compose -f deploy/compose.yaml up -d --wait
#   podman-compose -f "$PWD/deploy/compose.yaml" up -d
#
# The nodes answer 503 until they have a leader. podman-compose has no --wait, so wait until http://localhost:7420/health answers 200.
# Give podman-compose each file's absolute path, because its version 1.3.0 crashes on a relative one.
# Prometheus runs as another user, so after a clone with umask 027, first run: chmod -R a+rX deploy/prometheus
#
# The nodes take ports 7420 to 7422 of localhost, and Prometheus takes port 9090.
#
# Don't put two of these projects on one network unless each has its own cluster key. Both use the names n1 to n3, so a node of one
# cluster could replace a stopped node of the other.
#
# The first `up` builds the image; add --build after the sources have changed. `down` keeps the nodes' data, which are in the volumes
# n1, n2 and n3; `down -v` deletes them. compose.secure.yaml adds a cluster key and API tokens, and compose.notify.yaml adds
# a service that runs `baton notify`.

name: baton

# Only the volume can be written to, and the process has none of root's powers.
x-confined: &confined
  restart: unless-stopped
  read_only: true
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges

x-node: &node
  <<: *confined
  image: localhost/baton
  environment:
    BATON_CLUSTER: n1=n1,n2=n2,n3=n3
    # Whose volume is lost comes back as a new member, by asking the others.
    BATON_REJOIN: http://n1:7420,http://n2:7420,http://n3:7420
    # Whoever reaches a node may use it, so the ports are published on loopback only.
    BATON_INSECURE: "1"
  stop_grace_period: 10s
  healthcheck:
    test: /usr/local/bin/healthcheck.sh
    interval: 5s
    timeout: 5s
    retries: 3
    start_period: 30s

services:
  n1:
    <<: *node
    # Here only: three that build one image at the same time get into each other's way.
    build:
      context: ..
      dockerfile: deploy/Dockerfile
    command: ["--node", "n1"]
    ports: ["127.0.0.1:7420:7420"]
    volumes: ["n1:/var/lib/baton"]
  n2:
    <<: *node
    pull_policy: never
    command: ["--node", "n2"]
    ports: ["127.0.0.1:7421:7420"]
    volumes: ["n2:/var/lib/baton"]
  n3:
    <<: *node
    pull_policy: never
    command: ["--node", "n3"]
    ports: ["127.0.0.1:7422:7420"]
    volumes: ["n3:/var/lib/baton"]

  # http://127.0.0.1:9090/alerts has the alerts of deploy/prometheus.
  prometheus:
    <<: *confined
    image: docker.io/prom/prometheus:v3.15.1
    command: ["--config.file=/etc/prometheus/prometheus.yaml", "--storage.tsdb.path=/prometheus"]
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./prometheus:/etc/prometheus:ro,z", "prometheus:/prometheus"]

volumes:
  n1:
  n2:
  n3:
  prometheus:
