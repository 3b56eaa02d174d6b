#!/bin/sh
# Downloads Debian source packages. Leaves the system's apt as it is.
#
#   sources.sh DIR NAME=VERSION...
#
# They come from this system's mirrors.
set -eu
folder=$1
shift
state=$(mktemp -d)
trap 'rm -rf "$state"' EXIT

apt_get() {
    apt-get -qq -o Dir::Etc::SourceList="$state/sources.list" -o Dir::Etc::SourceParts=- -o Dir::State::Lists="$state/lists" \
        -o Dir::Cache="$state" -o APT::Sandbox::User="$(id -un)" "$@"
}

mkdir -p "$state/lists/partial"
kind='deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]'
# Security updates come first: a mirror may list one in the main suite before it has the files.
# shellcheck disable=SC2016 # apt's fields
{
    apt-get indextargets --format "$kind"' $(REPO_URI) $(CODENAME) main' 'Origin: Debian'
    apt-get indextargets --format "$kind"' $(REPO_URI) trixie main' 'Label: Debian'
} | sort -u | LC_ALL=C sort -rk 4 >"$state/sources.list"
rm -rf "$folder" && mkdir "$folder" && cd "$folder"
apt_get update --error-on=any
for source in "$@"; do
    # This backport is a plain rebuild of Debian 13's package, which mirrors keep for longer.
    [ "$source" != raft=0.22.1-1~bpo12+1 ] || source=raft=0.22.1-1
    apt_get source --download-only --only-source "$source" >/dev/null || {
        echo "sources.sh: can't download $source: run apt-get update and try again, or get it from https://snapshot.debian.org/" >&2
        exit 1
    }
done
