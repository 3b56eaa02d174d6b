# Adds `baton notify` to compose.yaml: docs/guides/notifications.md. From the root of a checkout, with the webhook's URL in the file `url`:
#
#   sudo install -m 400 url deploy/webhook && sudo chown 7420 deploy/webhook     # once
#   docker compose -f deploy/compose.yaml -f deploy/compose.notify.yaml up -d --build
#
# WEBHOOK_FILE in the environment names another place for it. With tokens, add a secret and BATON_TOKEN_FILE.

services:
  notify:
    image: localhost/baton
    pull_policy: never
    depends_on: [n1]
    entrypoint: ["/usr/local/bin/baton", "notify"]
    environment:
      BATON_ENDPOINT: http://n1:7420,http://n2:7420,http://n3:7420
      BATON_NOTIFY_WEBHOOK_FILE: /run/secrets/webhook
      BATON_NOTIFY_DASHBOARD_URL: http://127.0.0.1:7420
    secrets:
      - webhook
    # The image's check is for batond.
    healthcheck:
      test: ["CMD", "true"]
    stop_grace_period: 20s
    restart: unless-stopped
    read_only: true
    cap_drop:
      - ALL
    security_opt:
      - no-new-privileges

secrets:
  webhook:
    file: ${WEBHOOK_FILE:-./webhook}
