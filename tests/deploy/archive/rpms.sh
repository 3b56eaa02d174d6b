#!/bin/sh
# A part of run.sh, in a network of its own: rpm installs, upgrades and removes batond and baton in Debian 11, whose C library is
# older than theirs. Once under systemd, and once without it.
#
#   rpms.sh SCRATCH FOLDER
# shellcheck disable=SC2016 # much is expanded on the host
set -u
scratch=$1
folder=$2
root=$(cd "$(dirname "$0")/../../.." && pwd)
rpms=$root/build/packages
# shellcheck source=tests/deploy/packages/support.sh
. "$root/tests/deploy/packages/support.sh"
# shellcheck source=tests/deploy/packages/systems.sh
. "$root/tests/deploy/packages/systems.sh"
make_network || exit 1
trap halt_hosts EXIT

on() {
    enter n1 sh -euc "$1" </dev/null
}

need_and_offer_no_library() {
    rpm -qp --requires "$rpms"/batond-*.rpm "$rpms"/baton-*.rpm >"$scratch/requires" &&
        ! grep -vE '^(/bin/sh|tzdata|rpmlib\(.*|config\(.*)$' "$scratch/requires" &&
        ! rpm -qp --provides "$rpms"/batond-*.rpm "$rpms"/baton-*.rpm | grep -F .so
}

# Debian's RPM database knows neither /bin/sh nor tzdata.
install='rpm --upgrade --replacepkgs --nodeps /root/batond-*.rpm /root/baton-*.rpm'
accounts='getent passwd batond baton-agent baton-notify; getent group baton | grep ":baton-agent,baton-notify$"'

run_in_an_empty_root() {
    rpm --root "$scratch/empty" --install --nodeps --noscripts "$rpms"/batond-*.rpm "$rpms"/baton-*.rpm &&
        chroot "$scratch/empty" /usr/sbin/batond --version && chroot "$scratch/empty" /usr/bin/baton --version
}

installs_without_systemd() {
    layer plain "$scratch/../bullseye" && cp "$rpms"/baton*.rpm "$layer/root" && rm "$layer/bin/systemctl" "$layer/bin/systemd-sysusers" &&
        in_system plain "$install 2>&1 | tee /said; $accounts
            runuser -u batond -- batond --version; $install; rpm --erase batond baton 2>&1 | tee -a /said" &&
        ! grep -E 'not found|failed|create' "$layer/said"
}

installs() {
    layer n1 "$scratch/../bullseye" && cp "$rpms"/baton*.rpm "$layer/root" && echo 10.0.0.1 >"$layer.address" &&
        power_on n1 && has_booted n1 && on "$install; $accounts; rpm --verify --nodeps batond baton" &&
        diff -r "$folder/lib/baton" "$scratch/n1/usr/lib/baton" && cmp "$folder/bin/baton" "$scratch/n1/usr/bin/baton"
}

serves() {
    on 'baton init cluster n1=10.0.0.1; batond setup cluster/n1.bundle; baton setup cluster/hosts.bundle
        baton run job --ttl 1m -- touch /ran; test -e /ran; test ! -e /usr/local/sbin/batond' &&
        within 30 prints ready on 'journalctl -q _COMM=batond SYSLOG_IDENTIFIER=batond'
}

upgrades() {
    before=$(property n1 batond MainPID) && on "echo '# edited' >>/etc/baton/batond.env; $install" &&
        [ "$(property n1 batond MainPID)" != "$before" ] &&
        on 'systemctl is-active batond; systemctl is-enabled batond; grep edited /etc/baton/batond.env' && within 60 on 'baton run again --ttl 1m -- true'
}

removes() {
    on 'rpm --erase batond baton; test ! -e /usr/lib/baton; test -e /var/lib/baton/identity
        test -z "$(find /etc/systemd/system -name "baton*.service")"' && [ "$(property n1 batond ActiveState)" = inactive ]
}

debs=$rpms
check 'the RPMs neither need nor offer a library' need_and_offer_no_library
check 'their programs start in a root that has nothing else' run_in_an_empty_root
check 'without systemd, they create the accounts and batond runs' installs_without_systemd
step "under systemd, they install the archive's programs" installs
step 'a node is set up, runs a job and is batond in the journal' serves
step 'an upgrade restarts the node and keeps its settings' upgrades
step 'removal stops the node and keeps its data' removes
summary
