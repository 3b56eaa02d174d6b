#!/bin/sh
# Builds everything that a user downloads from the commit that is checked out: build/dist/*, with SHA256SUMS.
#
#   deploy/release.sh [TAG]            TAG: the tag that is being released, vVERSION
#   deploy/release.sh --check [TAG]    only compares the versions with each other and with the tag
#
# Run it as root on Debian 12, with Node.js 26 and micromamba. It builds for amd64 and arm64, and adds the other one to dpkg's
# architectures. It installs its other tools from Debian, conda-forge and npm, and needs no Docker engine or image registry.
# All files are built from the source archive, in build/dist-work. build/dist exists only after a build that succeeded.
set -eu
cd "$(dirname "$0")/.."
umask 022
unset DEB_HOST_ARCH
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
client/node/package.json "version": "
client/python/pyproject.toml ^version = "
deploy/Dockerfile ^ARG VERSION=
deploy/helm/baton/Chart.yaml ^version:\s
deploy/helm/baton/Chart.yaml ^appVersion: "
deploy/kubernetes/baton.yaml (localhost/baton:|app.kubernetes.io/version: "?)
deploy/kubernetes/cronjob.yaml localhost/baton:
deploy/kubernetes/kustomization.yaml newTag:\s
docs/guides/kubernetes.md image: registry.example.org/baton:
openapi/baton-client.yaml ^  version:\s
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
    deploy/deps.sh --release
    PATH=$(deploy/toolchain.sh)
    apt-get -q update # source packages and the base image come from the mirrors in apt's lists
    tests/deps.sh image node
    tests/deploy/kubernetes/run.sh --install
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

# The following steps run for each architecture, with the variables of deploy/target.sh.

build_debs() {
    "$tree/deploy/packages.sh"
    cp "$tree/build/packages$cross"/*.deb "$out"
}

# The archive, the RPMs and the image have the same program, so one set of sources covers all.
build_static_program() {
    "$tree/deploy/static.sh"
    name=baton-static-$version-linux-$arch
    mkdir "$work/$name"
    cp "$tree/build/static$cross/baton" "$tree/build/static$cross/NOTICES" "$tree/LICENSE" "$work/$name"
    pack "$name" "$name.tar.gz"
}

# libbaton's RPMs would need Debian's libraries, and are left out.
build_archive_and_rpms() {
    "$tree/deploy/archive.sh" "$tree/build/release$cross" "$tree/build/static$cross"
    archive=$tree/build/archive/$stem-linux-$arch
    "$tree/deploy/packages.sh" rpm "$archive"
    cp "$archive.tar.gz" "$tree/build/packages$cross/$stem"-*.rpm "$tree/build/packages$cross"/batond-*.rpm "$out"
}

build_image() {
    DEADLINE_SECONDS=7200 REVISION=$commit PREBUILT=$tree/build/static$cross "$tree/tests/deploy/containers/run.sh" --build
    mv "$tree/build/containers$cross/image.tar" "$out/baton-image-$version-linux-$arch.tar" # Debian 12's Podman fails to load it compressed
}

# The other architecture comes first, because installing its libraries updates this machine's to the same versions.
build_for_each_architecture() {
    native=$(dpkg --print-architecture)
    for DEB_HOST_ARCH in $(printf '%s\n' amd64 arm64 | grep -vx "$native") $(printf '%s\n' amd64 arm64 | grep -x "$native"); do
        for part in build_debs build_static_program build_archive_and_rpms build_image; do
            step="$part for $DEB_HOST_ARCH"
            echo "release.sh: $step"
            (export DEB_HOST_ARCH; . deploy/target.sh; "$part")
        done
    done
}

# The LGPL libraries in the debs, the static program and the archive, each of them once; see docs/reference/licenses.md.
pack_library_sources() {
    name=baton-library-sources-$version
    mkdir "$work/$name"
    sources=$tree/deploy/packages/debian/sources.sh
    for deb in "$out"/batond_*.deb; do
        dpkg-deb --fsys-tarfile "$deb" | tar -xO ./usr/share/doc/batond/copyright | sed -n 's/^Debian source package: //p'
    done >"$work/debs.sources"
    grep -hoE '(glibc|libmicrohttpd)=.*' "$tree"/build/static*/NOTICES >"$work/static.sources"
    grep -hvxF -f "$work/debs.sources" -f "$work/static.sources" "$tree"/build/archive/*.sources >"$work/archive.sources"
    for folder in debs static archive; do
        sort -u "$work/$folder.sources" | xargs "$sources" "$work/$name/$folder"
    done
    sort -u "$tree"/build/containers*/image-sources.txt >"$work/$name/image-sources.txt"
    cp "$tree/docs/reference/licenses.md" "$work/$name"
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
tree=$work/$stem
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH

mkdir -p build
exec 9>build/dist.lock
flock -n 9 || fail "another release is being built in this clone"
rm -rf "$dist/SHA256SUMS" "$dist" "$work"
mkdir -p "$out"
trap 'echo "release.sh: $step did not finish, so there is no build/dist. The build tree is in build/dist-work" >&2' EXIT
trap 'exit 1' HUP INT TERM
for step in install_tools build_source_archive build_portable_packages build_for_each_architecture pack_library_sources \
    write_checksums; do
    echo "release.sh: $step"
    "$step"
done
mv "$out" "$dist"
trap - EXIT
rm -rf "$work"
echo "release.sh: baton $version is in $dist:"
ls -1sh "$dist"
