#!/bin/sh
# Makes packages of this checkout and uses them as people do: looks at them (lintian, the units' exposure, manuals, completion),
# installs them in a minimal Debian, compiles a program there, and runs clusters under real systemds: one set up from bundles
# (bundles.sh), and one by hand (nodes.sh).
#
#   tests/deploy/packages/run.sh        ends with a line `N passed, N failed`
#
# Wants root, and a build in build/release. Minimal systems of this release and of Debian 13 are made once below build/packages-test,
# for which the network is needed, as it is for what the packages depend on. Everything else is gone at the end, however it ends: it
# happens in namespaces of its own (processes, mounts, network).
# shellcheck disable=SC2016 # much is expanded by others
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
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
suite=$(. /etc/os-release && printf %s "$VERSION_CODENAME")
suites=$(printf '%s\n' "$suite" trixie | sort -u)
# shellcheck source=tests/deploy/packages/support.sh
. "$here/support.sh"
# shellcheck source=tests/deploy/packages/systems.sh
. "$here/systems.sh"
mount_scratch || exit 1

# prepare SUITE
prepare() {
    stock_system "$1" && end packages >/dev/null && download "$1" cron
}

compile() {
    layer dev "$scratch/$suite" && cp "$root/tests/unit/client/lib/installed/program.c" "$layer" && in_system dev '
        apt-get install -q --no-install-recommends gcc libc6-dev pkg-config /packages/libbaton*.deb
        cc /program.c -o /tmp/program $(pkg-config --cflags --libs baton)
        /tmp/program | grep "lock service unavailable"'
}

without_systemd() {
    in_system dev '
        dpkg --purge --force-remove-protected systemd-sysv systemd
        apt-get install -q --no-install-recommends libraft-dev /packages/batond_*.deb /packages/baton_*.deb
        [ ! -e /usr/bin/systemd-sysusers ]
        runuser -u batond -- batond --version
        [ "$(getent group baton | cut -d : -f 4)" = baton-agent,baton-notify ]'
}

install() {
    layer installed "$scratch/$suite" &&
        in_system installed 'apt-get install -q --no-install-recommends cron /packages/batond_*.deb /packages/baton_*.deb'
}

# Each library in the package has its notice, its licence and its source.
licenses() {
    dpkg-deb -x "$debs"/batond_*.deb "$scratch/unpacked" && zcat "$scratch/unpacked/usr/share/doc/batond/NOTICES.gz" >"$scratch/notices" ||
        return 1
    for text in "$scratch"/unpacked/usr/lib/baton/lib* 'Canonical Ltd' 'GNU GENERAL PUBLIC LICENSE' 'GNU LESSER GENERAL PUBLIC LICENSE'; do
        grep -F "${text#"$scratch/unpacked"}" "$scratch/notices" || return 1
    done
    "$root/deploy/packages.sh" sources && ls "$debs"/sources/raft_0.22.1.orig.* "$debs"/sources/libaio_*.orig.*
}

# Each option and command that --help has is in the manual, too.
manuals() {
    made=$root/build/release/deploy/packages
    mandoc -T lint -W warning "$made/batond.8" "$made/baton.1" "$made/guard.sh.1" "$made/libbaton.3" || return 1
    for command in "bin/batond" "bin/baton" "bin/baton run" "bin/baton schedule set"; do
        page=$(find "$made" -name "$(basename "${command%% *}").[18]")
        mandoc -T ascii "$page" | sed 's/.\x08//g' >"$scratch/page"
        # shellcheck disable=SC2086 # a program and its arguments
        for word in $("$root/build/release/"$command --help |
            sed -nE 's/^  (-., |    )?(--[a-z-]+).*/\2/p; /commands:$/,/^$/s/^  ([a-z-]+).*/\1/p'); do
            grep -qF -- "$word" "$scratch/page" || echo "$page doesn't have $word"
        done
    done | tee /dev/stderr | wc -l | grep -qx 0
}

rpms() {
    "$root/deploy/packages.sh" rpm --native && rpm -qp --configfiles "$debs"/batond-*.rpm | grep -x /etc/baton/batond.env || return 1
    for file in /usr/sbin/batond /usr/bin/baton /usr/bin/guard.sh /usr/include/baton.h /usr/lib/systemd/system/batond.service; do
        rpm -qpl "$debs"/*.rpm | grep -x "$file" || return 1
    done
}

# scenario NAME: waits for that script, and adds its checks to ours.
scenario() {
    end "$1" | grep -v '^[0-9]* passed, '
    passed=$((passed + $(grep -c '^ok ' "$scratch/$1.log")))
    failures=$(grep -c '^FAILED ' "$scratch/$1.log")
    [ -e "$scratch/$1.right" ] || failed=$((failed + (failures > 0 ? failures : 1)))
}

begin packages "$root/deploy/packages.sh"
for each in $suites; do
    begin "$each" prepare "$each"
done
check 'packages are made' end packages
check 'RPMs are made' rpms
check 'a newer version is made' newer_packages "$scratch/versions/newer"
check 'the packages of the last release are made' "$here/older.sh" "$scratch/versions/older"
for each in $suites; do
    check "a stock $each has all that the packages need" end "$each"
done
check 'server and command are installed' install
begin nodes unshare --net "$here/nodes.sh" "$scratch" "$suite"
begin bundles unshare --net "$here/bundles.sh" "$scratch" "$suite"
check 'lintian has nothing to say' lintian --fail-on warning,error --allow-root "$debs"/*.deb
for unit in batond baton-agent; do
    check "the exposure of $unit.service is below 2.0" \
        systemd-analyze security --offline=yes --threshold=19 --no-pager "$root/deploy/packages/$unit.service"
done
check 'manuals are right, and have what --help has' manuals
check 'bash completes commands, options and schedules' \
    "$here/completion.py" "$root/build/release/bin/batond" "$root/build/release/bin/baton"
check 'libraft and libaio come with notices and sources' licenses
check 'a program is compiled with libbaton-dev' compile
check "without systemd and beside Debian's libraft, batond runs and the accounts exist" without_systemd
scenario nodes
scenario bundles
summary
