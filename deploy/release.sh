#!/bin/sh
# Builds everything that a user downloads from the commit that is checked out: build/dist/*, with SHA256SUMS.
#
#   deploy/release.sh [TAG]            TAG: the tag that is being released, vVERSION
#   deploy/release.sh --check [TAG]    only compares the versions with each other and with the tag
#
# Run it as root on Debian 12 for x86-64. It installs its tools from Debian and npm, and needs no Docker engine or image registry.
# All files are built from the source archive, in build/dist-work. build/dist exists only after a build that succeeded.
set -eu
cd "$(dirname "$0")/.."
umask 022
dist=$PWD/build/dist
work=$PWD/build/dist-work
out=$work/incomplete

fail() {
    printf 'release.sh: %s\n' "$*" >&2
    exit 1
}

usage() {
    sed -n '2,/^set /s/^# \{0,1\}//p' deploy/release.sh
}

# Each place that states the version: a file, and a pattern for the text before the number.
version_places() {
    cat <<'END'
client/go/http.go "baton-go/
client/node/lib/http.js "baton-node/
client/node/package.json "version": "
client/python/pyproject.toml ^version = "
deploy/Dockerfile ^ARG VERSION=
deploy/helm/baton/Chart.yaml ^version:\s
deploy/helm/baton/Chart.yaml ^appVersion: "
deploy/kubernetes/baton.yaml (localhost/baton:|app.kubernetes.io/version: "?)
deploy/kubernetes/cronjob.yaml localhost/baton:
deploy/kubernetes/kustomization.yaml newTag:\s
docs/guides/kubernetes.md registry.example.org/baton:
openapi/baton.yaml ^  version:\s
END
}

check_versions() {
    differences=$(version_places | while read -r file before; do
        found=$(grep -oP "$before"'\K[^" ]+' "$file" | sort -u | paste -sd ' ')
        [ "$found" = "$version" ] || printf '\n  %s has %s' "$file" "${found:-no version}"
    done)
    [ -z "$differences" ] || fail "set one version everywhere. CMakeLists.txt has $version, but$differences"
}

check_tags() {
    for name in $tag $(git tag --points-at HEAD 'v[0-9]*' 'client/go/v[0-9]*'); do
        [ "${name#client/go/}" = "v$version" ] || fail "the tag is $name, but the version is $version: its tag is v$version"
    done
    [ -n "$tag" ] || return 0
    [ "$(git rev-parse --quiet --verify "refs/tags/$tag^{commit}")" = "$commit" ] ||
        fail "this commit does not have the tag $tag: check the tag out, create it, or leave the argument out"
    grep -qE "^## $version( |\$)" CHANGELOG.md || fail "CHANGELOG.md needs a section '## $version'"
}

install_tools() {
    apt-get -q update # source packages and the base image come from the mirrors in apt's lists
    tests/deps.sh image node
    tests/kubernetes/run.sh --install
}

# pack FOLDER FILE: an archive of a folder of $work. Its compression follows from its name.
pack() {
    tar -C "$work" --sort=name --owner=0 --group=0 --mtime="@$SOURCE_DATE_EPOCH" -caf "$out/$2" "$1"
}

build_source_archive() {
    git -c tar.umask=022 archive --prefix="$stem/" --output="$out/$stem.tar.gz" "$commit"
    tar -C "$work" -xf "$out/$stem.tar.gz"
}

build_portable_packages() {
    build/kubernetes/bin/helm package --destination "$work" "$tree/deploy/helm/baton"
    mv "$work/$stem.tgz" "$out/baton-chart-$version.tgz"
    PYTHONPATH=$tree/client/python python3 -B -c 'import sys, build_backend; build_backend.build_wheel(sys.argv[1])' "$out"
    (cd "$out" && npm pack --loglevel error "$tree/client/node")
}

build_debs() {
    "$tree/deploy/packages.sh"
    "$tree/deploy/packages.sh" sources
    cp "$tree"/build/packages/*.deb "$out"
}

build_image() {
    DEADLINE_SECONDS=7200 REVISION=$commit "$tree/tests/containers/run.sh" --build
    cp "$image/image.tar" "$out/baton-image-$version-$platform.tar" # Debian 12's Podman fails to load it compressed
}

# The image's program, so that one set of notices and sources covers both.
pack_static_program() {
    name=baton-static-$version-$platform
    mkdir "$work/$name"
    cp "$image/baton" "$image/NOTICES" "$tree/LICENSE" "$work/$name"
    pack "$name" "$name.tar.gz"
}

# The LGPL libraries in the debs and in the static program; see docs/reference/licenses.md.
pack_library_sources() {
    name=baton-library-sources-$version
    mkdir "$work/$name"
    cp -r "$tree/build/packages/sources" "$work/$name/debs"
    glibc=$(grep -om 1 'glibc=.*' "$image/NOTICES")
    microhttpd=$(grep -om 1 'libmicrohttpd=.*' "$image/NOTICES")
    APT_SOURCES=$image/sources.list deploy/packages/debian/sources.sh "$work/$name/static" "$glibc" "$microhttpd"
    cp "$image/image-sources.txt" "$tree/docs/reference/licenses.md" "$work/$name"
    pack "$name" "$name.tar"
}

write_checksums() {
    (cd "$out" && sha256sum -- *) >"$work/SHA256SUMS"
    mv "$work/SHA256SUMS" "$out"
}

builds=true
[ "${1:-}" != --check ] || { builds=false && shift; }
case $#:${1:-} in
1:-h | 1:--help) usage && exit ;;
0: | 1:[!-]*) tag=${1:-} ;;
*) usage >&2 && exit 64 ;;
esac

version=$(sed -n 's/^project(baton VERSION \([^ ]*\) .*/\1/p' CMakeLists.txt)
check_versions
{ [ -e .git ] && commit=$(git rev-parse --verify HEAD); } || fail "a release is built from a commit: run this in a git clone"
check_tags
"$builds" || { echo "$version" && exit; }
git diff --stat --exit-code HEAD >&2 || fail "these changes would not be in the release: commit or stash them"
[ "$(id -u)" -eq 0 ] || fail "building the image needs root: run this with sudo"
grep -qs '^12\.' /etc/debian_version || echo "release.sh: warning: only debs that are built on Debian 12 install on Debian 12" >&2

stem=baton-$version
platform=linux-$(dpkg --print-architecture)
tree=$work/$stem
image=$tree/build/containers
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH

mkdir -p build
exec 9>build/dist.lock
flock -n 9 || fail "another release is being built in this clone"
rm -rf "$dist/SHA256SUMS" "$dist" "$work"
mkdir -p "$out"
trap 'echo "release.sh: $step did not finish, so there is no build/dist. The build tree is in build/dist-work" >&2' EXIT
trap 'exit 1' HUP INT TERM
for step in install_tools build_source_archive build_portable_packages build_debs build_image pack_static_program \
    pack_library_sources write_checksums; do
    echo "release.sh: $step"
    "$step"
done
mv "$out" "$dist"
trap - EXIT
rm -rf "$work"
echo "release.sh: baton $version is in $dist:"
ls -1sh "$dist"
