#!/bin/sh
# Makes packages of this checkout and uses them as people do: looks at them (lintian, the units' exposure, manuals, completion),
# installs them in a minimal Debian, compiles a program there, and runs three nodes and an agent under real systemds (nodes.sh).
#
#   tests/packages/run.sh        ends with a line `N passed, N failed`
#
# Wants root, and a build in build/release. The minimal Debian, of the release that this is, is made once below build/packages-test,
# for which the network is needed, as it is for what the packages depend on. Everything else is gone at the end, however it ends: it
# happens in namespaces of its own (processes, mounts, network).
# shellcheck disable=SC2016 # much is expanded by others
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
work=$root/build/packages-test
debs=$root/build/packages
DEADLINE_SECONDS=900

[ "$(id -u)" -eq 0 ] || {
    echo "packages are tested as root only"
    exit 77
}
if [ "${1:-}" != --inside ]; then
    mkdir -p "$work/run"
    exec timeout -k 5 "$DEADLINE_SECONDS" unshare --mount --pid --fork --kill-child --mount-proc "$here/run.sh" --inside
fi
scratch=$work/run
debian=$scratch/debian
mount -t tmpfs tmpfs "$scratch"
# shellcheck source=tests/packages/support.sh
. "$here/support.sh"

# From where this machine has its packages.
sources() {
    apt-get indextargets --format '$(ORIGIN)|deb $(REPO_URI) $(RELEASE) $(COMPONENT)' 'Identifier: Packages' |
        sed -n 's/^Debian[^|]*|//p' | sort -u
}

# In memory, since dpkg waits for the disk at each file.
minimal_debian() {
    suite=$(. /etc/os-release && printf %s "$VERSION_CODENAME")
    if [ ! -f "$work/$suite.tar" ]; then
        [ -n "$(sources)" ] || apt-get -q update # a machine that has just been made knows none
        sources | TMPDIR=$scratch mmdebstrap --quiet --variant=minbase --include=systemd-sysv --skip=cleanup/apt/lists \
            "$suite" "$work/part.tar" - && mv "$work/part.tar" "$work/$suite.tar" || return 1
    fi
    mkdir "$debian" && tar -C "$debian" -xf "$work/$suite.tar"
}

# in_layer NAME SCRIPT: with the network of this machine, but without a running systemd.
in_layer() {
    mkdir -p "$work/archives/$1/partial"
    systemd-nspawn -q -D "$scratch/$1" -M "$1" --register=no --keep-unit --pipe --bind="$work/archives/$1:/var/cache/apt/archives" \
        --bind-ro="$debs:/packages" --bind-ro="$here/../client/lib/installed/program.c:/program.c" \
        --setenv=DEBIAN_FRONTEND=noninteractive sh -euc "$2" </dev/null
}

compile() {
    layer dev "$debian" && in_layer dev '
        apt-get install -q -y --no-install-recommends gcc libc6-dev pkg-config /packages/libbaton*.deb
        cc /program.c -o /tmp/program $(pkg-config --cflags --libs baton)
        /tmp/program | grep "lock service unavailable"'
}

install() {
    layer installed "$debian" && in_layer installed '
        echo "APT::Get::Assume-Yes true;" >/etc/apt/apt.conf.d/yes
        cd /packages
        apt install ./batond_*.deb ./baton_*.deb
        baton --version
        batond --version'
}

# Each option and command that --help has is in the manual, too.
manuals() {
    made=$root/build/release/deploy/packages
    mandoc -T lint -W warning "$made/batond.8" "$made/baton.1" "$made/libbaton.3" || return 1
    for command in "server/node/batond" "client/command/baton" "client/command/baton run" "client/command/baton schedule set"; do
        page=$(find "$made" -name "$(basename "${command%% *}").[18]")
        mandoc -T ascii "$page" | sed 's/.\x08//g' >"$scratch/page"
        # shellcheck disable=SC2086 # a program and its arguments
        for word in $("$root/build/release/"$command --help |
            sed -nE 's/^  (-., |    )?(--[a-z-]+).*/\2/p; /^commands:/,/^$/s/^  ([a-z-]+).*/\1/p'); do
            grep -qF -- "$word" "$scratch/page" || echo "$page doesn't have $word"
        done
    done | tee /dev/stderr | wc -l | grep -qx 0
}

rpms() {
    "$root/deploy/packages.sh" rpm && rpm -qp --configfiles "$debs"/batond-*.rpm | grep -x /etc/baton/batond.env || return 1
    for file in /usr/sbin/batond /usr/bin/baton /usr/include/baton.h /usr/lib/systemd/system/batond.service; do
        rpm -qpl "$debs"/*.rpm | grep -x "$file" || return 1
    done
}

# The next version of both, for upgrades.
newer() {
    mkdir "$scratch/newer"
    for package in batond baton; do
        dpkg-deb -R "$debs/${package}"_*.deb "$scratch/$package" && sed -i 's/^Version: .*/&.1/' "$scratch/$package/DEBIAN/control" &&
            dpkg-deb -Znone -b "$scratch/$package" "$scratch/newer/${package}_newer.deb" || return 1
    done
}

# begin NAME COMMAND…: beside what follows, until `end NAME`.
begin() {
    part=$1
    shift
    ("$@" >"$scratch/$part.log" 2>&1 && touch "$scratch/$part.right"; touch "$scratch/$part.over") &
}

end() {
    until [ -e "$scratch/$1.over" ]; do sleep 0.1; done
    cat "$scratch/$1.log"
    [ -e "$scratch/$1.right" ]
}

begin debian minimal_debian
check 'packages are made' "$root/deploy/packages.sh"
check 'lintian has nothing to say' lintian --fail-on warning,error --allow-root "$debs"/*.deb
for unit in batond baton-agent; do
    check "the exposure of $unit.service is below 2.0" \
        systemd-analyze security --offline=yes --threshold=19 --no-pager "$root/deploy/packages/$unit.service"
done
check 'manuals are right, and have what --help has' manuals
check 'bash completes commands, options and schedules' \
    "$here/completion.py" "$root/build/release/server/node/batond" "$root/build/release/client/command/baton"
check 'RPMs are made' rpms
check 'a minimal Debian is made' end debian
begin compiled compile
check 'server and command are installed in it' install
check 'a newer version is made' newer
check 'a program is compiled with libbaton-dev in it' end compiled
unshare --net "$here/nodes.sh" "$scratch" "$debian" "$passed" "$failed"
