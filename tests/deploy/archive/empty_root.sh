#!/bin/sh
# A part of run.sh, in a network of its own: the archive in a root that has no shell, loader or library.
#
#   empty_root.sh SCRATCH FOLDER
set -u
scratch=$1
folder=$2
# shellcheck source=tests/deploy/packages/support.sh
. "$(dirname "$0")/../packages/support.sh"
empty=$scratch/root
prefix='/opt/any name:1'
chroot=$(command -v chroot)
ip link set lo up || exit 1

unpack() {
    mkdir -p "$empty$prefix" && tar -C "$empty$prefix" --strip-components=1 -xf "$folder.tar.gz"
}

# inside COMMAND...
inside() (
    exec env -i PATH=/links "$chroot" "$empty" "$@"
)

starts_by_any_path() {
    unpack && mkdir "$empty/links" && ln -s "$prefix/batond" "$prefix/baton" "$empty/links" &&
        prints '^batond [0-9]' inside "$prefix/sbin/batond" --version &&
        prints '^batond [0-9]' inside batond --version &&
        prints '^batond [0-9]' unshare --root "$empty" --wd "$prefix/lib" ../batond --version
}

# scp -r copies what the links at the top point to.
installs_from_a_copy() {
    cp -RL "$empty$prefix" "$empty/copy" && inside /copy/batond setup --root /trial && rm -r "$empty/copy" &&
        prints '^batond [0-9]' inside /trial/usr/local/sbin/batond --version
}

is_installed_whole() {
    diff -r -x installed.json "$empty$prefix/lib" "$empty/trial/usr/local/lib" &&
        diff -r "$empty$prefix/share" "$empty/trial/usr/local/share" &&
        grep -q 'alert: BatonNoLeader' "$empty/trial/usr/local/share/doc/batond/examples/alerts.yaml" &&
        ! zgrep -E '/usr/(s?bin|lib|share/doc)/baton' "$empty$prefix"/lib/systemd/system/* "$empty$prefix"/share/doc/*/examples/* \
            "$empty$prefix"/share/man/*/*
}

says_what_is_missing() {
    cp "$empty$prefix/sbin/batond" "$empty/batond" && ! inside /batond --version 2>"$scratch/said" &&
        grep 'Unpack the whole archive' "$scratch/said"
}

# Each file would end batond or disable its TLS. The library ends any process that loads it.
add_foreign_configuration() (
    cd "$empty" && mkdir -p proc dev tmp foreign etc/gnutls etc/pkcs11/modules usr/lib/ssl && mount -t proc proc proc &&
        mknod -m 666 dev/null c 1 3 || return 1
    echo 'void _exit(int); __attribute__((constructor)) static void end(void) { _exit(99); }' | cc -shared -fPIC -x c -o foreign/end.so - &&
        for library in ".$prefix"/lib/baton/server/lib*; do ln foreign/end.so "foreign/${library##*/}"; done
    echo /foreign/end.so >etc/ld.so.preload
    echo 'module: /foreign/end.so' >etc/pkcs11/modules/end.module
    printf '[overrides]\ndisabled-version = tls1.2\ndisabled-version = tls1.3\n' >etc/gnutls/config
    printf 'openssl_conf = a\n[a]\nproviders = b\n[b]\nend = c\n[c]\nmodule = /foreign/end.so\nactivate = 1\n' >usr/lib/ssl/openssl.cnf
    echo 'module INTERNAL UTF-8// /foreign/end 1' >foreign/gconv-modules
)

# start N [FLAG...]: leaves the process id in $scratch/nN.pid.
start() {
    node=n$1
    shift
    env -i PATH=/links LD_LIBRARY_PATH=/foreign LD_PRELOAD=/foreign/end.so GCONV_PATH=/foreign LANG=de_DE.ISO-8859-1 \
        "$chroot" "$empty" batond service --root "/$node" "$@" >"$scratch/$node.log" 2>&1 &
    echo $! >"$scratch/$node.pid"
}

pid() {
    cat "$scratch/n$1.pid"
}

admin() (
    exec env -i PATH=/links BATON_CLIENT_CONFIG=/admin/.config/baton/client.env "$chroot" "$empty" baton "$@"
)

# logged COMMAND...: shows the nodes' logs if it fails.
logged() {
    "$@" || { tail -n 10 "$scratch"/n?.log && return 1; }
}

cluster_serves() {
    inside baton init /cluster n1=127.0.0.1:21010 n2=127.0.0.1:21020 n3=127.0.0.1:21030 || return 1
    for number in 1 2 3; do
        mkdir "$empty/n$number" && inside batond setup --root "/n$number" "/cluster/n$number.bundle" && start "$number" || return 1
    done
    mkdir "$empty/admin" && within 60 inside baton setup --root /admin /cluster/admin.bundle &&
        grep https:// "$empty/admin/.config/baton/client.env" && within 60 admin list
}

is_named_batond() {
    pgrep -x batond | grep -x "$(pid "$1")" && pidof batond | grep -w "$(pid "$1")" &&
        prints '^[^ ]*batond |/batond ' ps -o args= -p "$(pid "$1")"
}

# Child processes inherit this environment.
environment_is_the_callers() {
    tr '\0' '\n' <"/proc/$(pid 1)/environ" | grep -vE '^(BATON_[A-Z_]*|HOME|USER|LOGNAME)=' | sort >"$scratch/environment"
    printf '%s\n' GCONV_PATH=/foreign LANG=de_DE.ISO-8859-1 LD_LIBRARY_PATH=/foreign PATH=/links | diff - "$scratch/environment"
}

maps_only_the_archive() {
    sed -n 's|^[^/]* /|/|p' "/proc/$(pid "$1")/maps" | sort -u >"$scratch/maps"
    grep -F "$prefix/lib/baton/server/libgnutls" "$scratch/maps" && ! grep -vF -e "$prefix/lib/baton/server/" -e '/[aio]' "$scratch/maps" &&
        ! grep -F "$prefix" "$scratch/maps" | grep deleted
}

# n3 has lost its data. It learns that only from the others, which are stopped until its files have been replaced.
rejoins_after_an_upgrade() {
    kill -KILL "$(pid 3)" && wait "$(pid 3)"
    rm -r "$empty/n3/var/lib/baton" && kill -STOP "$(pid 1)" "$(pid 2)" || return 1
    token=$(sed -n 's/^BATON_TOKEN_FILE=//p' "$empty/admin/.config/baton/client.env")
    start 3 --rejoin https://127.0.0.1:21010,https://127.0.0.1:21020 --join-token-file "$token"
    within 60 prints LISTEN ss -tlnH 'sport = 21030' && mv "$empty$prefix" "$empty/old" && unpack && rm -r "$empty/old" &&
        ! grep restarting "$scratch/n3.log" && kill -CONT "$(pid 1)" "$(pid 2)" &&
        within 120 grep msg=ready "$scratch/n3.log" && grep 'restarting to join' "$scratch/n3.log" && maps_only_the_archive 3 && is_named_batond 3
}

stops() {
    for number in 1 2 3; do
        kill "$(pid "$number")" && wait "$(pid "$number")" || return 1
    done
}

step 'batond starts without /proc, by its path, a link, PATH or a relative path' starts_by_any_path
step 'setup installs without /proc, from a copy without links' installs_from_a_copy
step 'all files are installed, and name /usr/local' is_installed_whole
step 'a launcher without its libraries says what to do' says_what_is_missing
step "the root gets another distribution's configuration" add_foreign_configuration
step 'three nodes are set up and serve over TLS' logged cluster_serves
step 'a job runs' prints '^batond [0-9]' admin run job --ttl 1m -- batond --version
step 'ps, pgrep and pidof show batond' is_named_batond 1
step 'the launcher adds nothing to the environment' environment_is_the_callers
step "batond has loaded only the archive's files" maps_only_the_archive 1
step 'a node executes itself again after its files were replaced' logged rejoins_after_an_upgrade
step 'the nodes stop when asked' logged stops
summary
