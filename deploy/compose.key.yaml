# Gives the nodes of compose.yaml a cluster key that you already have: deploy/cluster-key, or the file that CLUSTER_KEY_FILE names.
# The file must belong to user 7420, and be closed to others. For a new cluster, use compose.secure.yaml instead.
#
#   docker compose -f deploy/compose.yaml -f deploy/compose.key.yaml up -d --wait

x-node: &node
  environment:
    BATON_CLUSTER_KEY_FILE: /run/secrets/cluster-key
  secrets:
    - cluster-key

services:
  n1: *node
  n2: *node
  n3: *node

secrets:
  cluster-key:
    file: ${CLUSTER_KEY_FILE:-./cluster-key}
