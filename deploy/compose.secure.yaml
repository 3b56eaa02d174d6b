# Makes the nodes of compose.yaml require a cluster key from each other, and API tokens from clients. The secrets are in the volume
# baton-secrets. The first command creates them, and prints an admin's API token. The nodes keep their data.
#
#   docker run --rm -v baton-secrets:/var/lib/baton --entrypoint sh localhost/baton -eCc '
#       umask 077; head -c 32 /dev/urandom >cluster-key
#       baton token new admin --role admin --file tokens >admin.secret; cat admin.secret'
#   docker compose -f deploy/compose.yaml -f deploy/compose.secure.yaml up -d --wait
#
# Name both files in every later `up`, or the cluster is open again.
# Prometheus then needs an API token too: see `authorization` in prometheus/prometheus.yaml.

x-node: &node
  environment:
    BATON_INSECURE: "0"
    BATON_CLUSTER_KEY_FILE: /etc/baton/cluster-key
    BATON_TOKENS: /etc/baton/tokens
    # A node that has lost its volume needs an admin's API token to rejoin.
    BATON_JOIN_TOKEN_FILE: /etc/baton/admin.secret
  volumes: ["baton-secrets:/etc/baton:ro"]

services:
  n1: *node
  n2: *node
  n3: *node

volumes:
  baton-secrets:
    external: true
