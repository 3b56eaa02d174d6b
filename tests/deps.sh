#!/bin/sh
# Installs what only the tests need, and before it what the build needs. As root, or with sudo; see deploy/deps.sh.
set -eu

here=$(cd "$(dirname "$0")" && pwd)

# Debian's packages of Prometheus and etcd start a service as soon as they are installed. The tests run their own, and leave none behind;
# who had one before keeps it.
unwanted=
for service in prometheus etcd; do
    command -v "$service" >/dev/null || unwanted="$unwanted $service.service"
done

# The linter of openapi/baton.yaml and the check of the chart run in node. Where node isn't Debian's (NodeSource), npm comes with it, and Debian's
# package of that name can't be installed beside it.
if ! command -v node >/dev/null || ! command -v npm >/dev/null; then
    set -- nodejs npm
fi

# What the programs of openapi/examples are written in, beside sh and Python. A Java of another origin will do.
command -v javac >/dev/null || set -- default-jdk-headless "$@"
set -- golang-go "$@"

# clang and its run-time library: a second compiler, and the sanitizers it brings. clang-format, clang-tidy, cppcheck, valgrind, shellcheck and
# codespell: tests/checks. python3 and strace: tests/e2e, the former for the rule about includes, too. python3-yaml and
# python3-jsonschema: what openapi/baton.yaml says against the server and its answers. mount, e2fsprogs, btrfs-progs and xfsprogs: disks that are
# full, turn read-only or lose their power. prometheus: itself and its promtool, for the metrics. faketime: agents whose clocks
# differ. git: earlier releases. openssl: certificates. Second line: tests/containers. Third: tests/web, a browser and something to write with. Fourth: what the
# documentation shows (tests/docs), and tests/bench. Fifth: tests/packages.
"$here/../deploy/deps.sh" \
    clang libclang-rt-dev clang-format clang-tidy cppcheck valgrind shellcheck codespell python3 python3-yaml python3-jsonschema strace mount e2fsprogs btrfs-progs xfsprogs prometheus faketime git openssl ca-certificates \
    buildah podman catatonit podman-compose runc netavark aardvark-dns iptables iproute2 mmdebstrap \
    chromium fonts-dejavu-core \
    sqlite3 systemd etcd-server etcd-client libnghttp2-dev \
    scdoc mandoc lintian dpkg-dev file rpm systemd-container bash-completion procps "$@"

if [ -n "$unwanted" ] && [ -d /run/systemd/system ]; then
    sudo=
    [ "$(id -u)" -eq 0 ] || sudo=sudo
    # shellcheck disable=SC2086 # a list of words
    $sudo systemctl disable --now $unwanted
fi

"$here/openapi/lint.sh" --install
"$here/web/run.sh" --install
"$here/monitoring/run.sh" --install
"$here/kubernetes/run.sh" --install
