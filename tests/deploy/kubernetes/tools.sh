#!/bin/sh
# Installs the programs of cluster.sh below build/kubernetes-tools: Kubernetes, Helm, etcd and CoreDNS from conda-forge; containerd,
# the CNI plugins and BusyBox from Debian. Debian's packages are only unpacked: installed, they would start a service and change
# podman's network backend.
set -eu
tools=$(cd "$(dirname "$0")/../../.." && pwd)/build/kubernetes-tools
KUBERNETES=1.34

# from_conda FOLDER PACKAGE...
from_conda() {
    prefix=$tools/$1
    shift
    [ "$(cat "$prefix/installed" 2>/dev/null)" != "$*" ] || return 0
    rm -rf "$prefix"
    micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "$@"
    echo "$*" >"$prefix/installed"
}

# from_debian PACKAGE...
from_debian() {
    prefix=$tools/debian
    [ "$(cat "$prefix/installed" 2>/dev/null)" != "$*" ] || return 0
    rm -rf "$prefix"
    mkdir -p "$prefix"
    cd "$prefix"
    apt-get download -qq -o APT::Sandbox::User=root "$@" || { apt-get update -qq && apt-get download -qq -o APT::Sandbox::User=root "$@"; }
    for package in *.deb; do
        dpkg-deb --extract "$package" .
        rm "$package"
    done
    echo "$*" >installed
}

command -v micromamba >/dev/null || {
    echo "Kubernetes is installed from conda-forge, which needs micromamba on the PATH"
    exit 77
}
from_conda conda "kubernetes-server=$KUBERNETES" "kubernetes-client=$KUBERNETES" kubernetes-helm=4 etcd
from_conda dns coredns # its dependencies conflict with the others'
from_debian containerd containernetworking-plugins busybox-static
