# Runs .ci/run, and the README's commands on Ubuntu and with Docker.
# For a tag vVERSION, it also runs deploy/release.sh and publishes the files as a GitHub release.
# This workflow has never run on GitHub. It is only checked by actionlint: tests/run.sh workflow.
name: CI

on:
  push:
    branches: [main]
    tags: ["v[0-9]*"]
  pull_request:

permissions: {}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    # The tests need Debian and root. They make namespaces, control groups, loop devices and overlay mounts.
    container:
      image: debian:12
      options: --privileged --init --cgroupns=host --volume /dev:/dev --volume /tmp --volume /var/tmp
    steps:
      - name: Install git, without which the checkout has no history
        run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the tests build the last release
          persist-credentials: false
      - name: Give the checkout to root, or git refuses it
        run: chown -R 0:0 .
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3 # for GCC, CMake, Kubernetes, ruff and actionlint
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: build/tests/*.log

  ubuntu:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3 # for GCC and CMake
        with:
          init-shell: none
      - name: Check that the commands stay on Ubuntu, although Docker is installed
        run: deploy/deps.sh --check && deploy/toolchain.sh --check
      - run: deploy/quickstart.sh
      - run: tests/run.sh
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ubuntu-logs
          path: |
            build/tests/*.log
            build/quickstart/*.log
            build/quickstart-build.log

  docker:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: docker build -f deploy/Dockerfile -t localhost/baton .
      - run: docker compose -f deploy/compose.yaml up -d --wait
      - name: The first host gets the lock, and the second is refused
        run: |
          test "$(curl -sS -o /dev/null -w '%{http_code}' localhost:7420/locks/report -d '{"holder": "host-a", "ttl_ms": 3600000}')" = 201
          test "$(curl -sS -o /dev/null -w '%{http_code}' localhost:7421/locks/report -d '{"holder": "host-b", "ttl_ms": 3600000}')" = 409
      - if: failure()
        run: docker compose -f deploy/compose.yaml logs

  build:
    if: github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
    # Debs from Debian 12 also install on Debian 13. Building the image needs mounts. The arm64 files are cross-compiled.
    container:
      image: debian:12
      options: --privileged --init --volume /var/tmp
    steps:
      - name: Install git, without which the checkout has no history
        run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Give the checkout to root, or git refuses it
        run: chown -R 0:0 .
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3 # for GCC and CMake
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: deploy/release.sh "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: build/dist
          if-no-files-found: error
          compression-level: 0

  # Only this job can write, and it runs no code from the repository.
  publish:
    needs: [test, ubuntu, docker, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
      - run: sha256sum --check --strict SHA256SUMS
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          files=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag --title "baton ${GITHUB_REF_NAME#v}" \
            --notes "See the [changelog]($files/CHANGELOG.md) and [which file to download]($files/docs/operations/downloads.md)."
