# Makes the nodes of compose.yaml require a cluster key from each other, and API tokens from clients. The secrets are in the volume
# baton-secrets, which docs/operations/containers.md creates.
#
#   docker compose -f deploy/compose.yaml -f deploy/compose.secure.yaml up -d --wait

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
