#!/bin/sh
# Unpacks the etcd of a release of Debian into DIRECTORY, once, and installs nothing: tests/bench/etcd.sh SUITE DIRECTORY
set -eu
suite=$1
home=$2
[ ! -x "$home/usr/bin/etcd" ] || exit 0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir -p lists/partial "$home"
# shellcheck disable=SC2016 # apt's fields
mirror=$(apt-get indextargets --format '$(REPO_URI) $(LABEL)' | awk '$2 == "Debian" && NF == 2 { print $1; exit }')
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:-http://deb.debian.org/debian} $suite main" >sources.list
set -- -qq -o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts=- -o Dir::State::Lists="$work/lists" \
    -o Dir::Cache="$work" -o APT::Sandbox::User="$(id -un)"
apt-get "$@" update
apt-get "$@" download "etcd-server/$suite"
dpkg-deb --extract etcd-server_*.deb "$home"
