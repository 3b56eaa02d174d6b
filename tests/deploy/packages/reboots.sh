#!/bin/sh
# Patches and reboots three hosts under systemd, with the job of docs/guides/recipes.md. They are installed from the packages, and also
# run baton's three nodes and notifiers. There are three rounds: a clean one that upgrades baton itself, one in which a host never
# returns, and one in which a host returns without its service.
#
#   tests/deploy/packages/reboots.sh        ends with a line `N passed, N failed`
#
# Needs what run.sh needs. After a failure, the hosts' journals are in build/packages-test/reboots-HOST.log.
# shellcheck disable=SC2016 # much is expanded on the hosts
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
scratch=$root/build/packages-test/reboots
debs=$root/build/packages
suite=$(. /etc/os-release && printf %s "$VERSION_CODENAME")
hosts='n1 n2 n3'
DEADLINE_SECONDS=2400
# shellcheck source=tests/deploy/packages/support.sh
. "$here/support.sh"
# shellcheck source=tests/deploy/packages/systems.sh
. "$here/systems.sh"

# The fetching of systems needs this machine's network, and the hosts get one of their own.
case ${1:-} in
--hosts) make_network || exit 1 ;;
--systems)
    mount_scratch && "$root/deploy/packages.sh" >/dev/null && newer_packages "$scratch/repository" >/dev/null || exit 1
    for each in $(printf '%s\n' "$suite" trixie | sort -u); do
        stock_system "$each" && download "$each" >/dev/null || exit 1
    done
    exec unshare --net "$here/reboots.sh" --hosts
    ;;
*)
    [ "$(id -u)" -eq 0 ] || { echo "packages are tested as root only" && exit 77; }
    mkdir -p "$scratch"
    exec timeout -k 5 "$DEADLINE_SECONDS" unshare --mount --pid --fork --kill-child --mount-proc "$here/reboots.sh" --systems
    ;;
esac

# on HOST SCRIPT: as root. The HOST `admin` is an ordinary user on n1.
on() {
    case $1 in
    admin) enter n1 runuser -l admin -c "set -eu; $2" ;;
    *) enter "$1" sh -euc "$2" ;;
    esac </dev/null
}

# ---- the machines ----

# firmware HOST: starts it again after each reboot, after the seconds in HOST.delay, unless HOST.dies exists. Each reboot adds a line
# to `reboots`, with the other hosts that were not serving when this one went down.
firmware() {
    while power_on "$1"; do
        wait $!
        [ $? = 133 ] || return 0
        echo "$1$(not_serving "$1")" >>"$scratch/reboots"
        [ ! -e "$scratch/$1.dies" ] || return 0
        sleep "$(cat "$scratch/$1.delay" 2>/dev/null || echo 3)"
    done
}

not_serving() {
    for other in $hosts; do
        [ "$other" = "$1" ] || on "$other" shop-ready >/dev/null 2>&1 || printf '(without-%s)' "$other"
    done
}

switch_on() {
    rm -f "$scratch/$1.dies"
    firmware "$1" >>"$scratch/$1.firmware" 2>&1 &
    has_booted "$1"
}

# rebooted HOST…: exactly these, in this order, since the round began.
rebooted() {
    [ "$(xargs <"$scratch/reboots" | tee /dev/stderr)" = "$*" ]
}

# ---- the patches ----

# publish VERSION: the package of a small server that takes a while to start. Each upgrade asks for a reboot.
publish() {
    package=$scratch/shop
    install -D /dev/stdin "$package/usr/bin/shop" <<'END'
#!/usr/bin/perl
use IO::Socket::INET;
die "shop: the database is corrupt\n" if -e '/var/lib/shop-corrupt';
sleep 3;
my $server = IO::Socket::INET->new(LocalAddr => '127.0.0.1:8080', Listen => 5, ReuseAddr => 1) or die "shop: $!\n";
while (my $client = $server->accept) { print $client "open\n" }
END
    install /dev/stdin "$package/usr/bin/shop-ready" <<'END'
#!/bin/bash
grep -x open 2>/dev/null </dev/tcp/127.0.0.1/8080 || { echo 'shop: no response on port 8080' && exit 2; }
END
    install -D -m 644 /dev/stdin "$package/usr/lib/systemd/system/shop.service" <<'END'
[Service]
ExecStart=/usr/bin/shop
[Install]
WantedBy=multi-user.target
END
    install -D /dev/stdin "$package/DEBIAN/postinst" <<'END'
#!/bin/sh
if [ -z "$2" ]; then systemctl enable --now shop; else touch /run/reboot-required; fi
END
    printf '%s\n' 'Package: shop' "Version: $1" 'Architecture: all' 'Maintainer: tests' 'Description: shop' >"$package/DEBIAN/control"
    dpkg-deb -Znone -b "$package" "$scratch/repository/shop.deb" && (cd "$scratch/repository" && dpkg-scanpackages . >Packages) &&
        each "$hosts" mirror_repository
}

mirror_repository() {
    on "$1" 'rm -rf /srv/repository' && tar -C "$scratch" -c repository | enter "$1" tar -C /srv -x
}

# ---- what the operator sees ----

messages() {
    cat "$scratch"/n?/var/lib/baton-notify/messages 2>/dev/null
    return 0
}

begin_round() {
    : >"$scratch/reboots"
    rm -f "$scratch"/n?/var/lib/baton-notify/messages
    publish "$1"
}

# status_says PATTERN: on a terminal, and that there is a problem.
status_says() {
    on admin 'script -qec "baton status" /dev/null' >"$scratch/status"
    [ $? = 1 ] && tee /dev/stderr <"$scratch/status" | grep -qE "$1"
}

# Runs the first command that status has printed, as it stands.
follow_next() {
    next=$(tr -d '\r' <"$scratch/status" | sed -n 's/^ *Next: //p' | head -n 1)
    echo "$next" | grep . && on admin "$next"
}

# has_succeeded HOST COUNT: in so many rounds. The service's own record of runs says so.
has_succeeded() {
    [ "$(on admin "baton runs patch@$1" | tee /dev/stderr | grep -c succeeded)" = "$2" ]
}

# is_patched HOST VERSION
is_patched() {
    on "$1" "[ \"\$(dpkg-query -W -f '\${Version}' shop)\" = $2 ]; [ ! -e /run/reboot-required ]; shop-ready"
}

is_green() {
    within 120 on admin 'baton status' && within 60 on admin '[ "$(baton cluster | grep -cE "(leader|follower)\s+ok")" = 3 ]'
}

# ---- installation ----

hosts_boot() {
    create n1 10.0.0.1 "$scratch/$suite" && create n2 10.0.0.2 "$scratch/trixie" && create n3 10.0.0.3 "$scratch/$suite" &&
        each "$hosts" switch_on
}

# By default, a job's recovery would be reported only after 5 minutes.
packages_install() {
    publish 1 && each "$hosts" on 'apt-get -q install ./batond_*.deb ./baton_*.deb /srv/repository/shop.deb
        rm -f /etc/apt/sources.list.d/*; echo "deb [trusted=yes] file:/srv/repository ./" >/etc/apt/sources.list
        install -D -m 644 /usr/share/doc/baton/examples/as-root.conf /etc/systemd/system/baton-agent.service.d/as-root.conf
        printf "[Service]\nEnvironment=BATON_NOTIFY_SETTLE=10s\n" |
            install -D -m 644 /dev/stdin /etc/systemd/system/baton-notify.service.d/settle.conf
        systemctl daemon-reload'
}

set_up_node() {
    copy n1 "/home/admin/cluster/$1.bundle" "$1" && on "$1" "batond setup $1.bundle"
}

set_up_agent() {
    copy n1 /home/admin/cluster/hosts.bundle "$1" && on "$1" 'baton setup hosts.bundle; echo 2 >/etc/baton/stage'
}

cluster_is_set_up() {
    on n1 'useradd -m admin' &&
        on admin "baton init cluster n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --notify-command 'cat >>/var/lib/baton-notify/messages'" &&
        each "$hosts" set_up_node && each "$hosts" set_up_agent && on admin 'baton setup cluster/admin.bundle' &&
        on n1 'echo 1 >/etc/baton/stage' && is_green
}

# ---- round 1: started by the timetable ----

job_is_added() {
    begin_round 2 || return 1
    cron=$(date -u -d '+80 seconds' '+%-M %-H * * *')
    for host in $hosts; do
        recipe patch.yaml '0 1 * * sun' "$cron" pg_isready shop-ready 'verify_timeout: 20m' 'verify_timeout: 2m' 'ttl: 30m' 'ttl: 1m' \
            >>"$scratch/$host/etc/baton/agent.yaml" || return 1
        on "$host" 'baton agent --config /etc/baton/agent.yaml --check' || return 1
    done
}

# n2 stays away for longer than the 30 s after which a missing agent or node is reported. Status does show the missing node.
round_is_clean() {
    echo 50 >"$scratch/n2.delay"
    within 600 watch_round >/dev/null && rm "$scratch/n2.delay" || return 1
    grep -E '^(job|host|agent)' "$scratch/seen" | uniq | tee "$scratch/states"
    ! grep -vE '^job\s+patch\s+(new|ok)\s' "$scratch/states" && grep -q 'n2 rebooting' "$scratch/states" &&
        grep -q 'waits for stage 1' "$scratch/states" && is_green && each "$hosts" is_patched 2
}

watch_round() {
    sleep 1
    on n3 'baton status' >>"$scratch/seen" || on n1 'baton status' >>"$scratch/seen"
    [ "$(wc -l <"$scratch/reboots")" -ge 3 ] && each "$hosts" has_succeeded 1
}

rebooted_in_turn() {
    rebooted n1 n2 n3 || rebooted n1 n3 n2 || return 1
    second=$(sed -n 2p "$scratch/reboots") third=$(sed -n 3p "$scratch/reboots")
}

# The job that upgraded baton restarted the agent, and ran once.
baton_is_upgraded() {
    each "$hosts" on 'dpkg-query -W baton batond | grep -c "\.1$" | grep -x 2
        journalctl -u baton-agent | grep "msg=stopping signal=SIGUSR1 running=1"
        [ "$(grep -c "^Commandline: apt-get -y .* upgrade$" /var/log/apt/history.log)" = 1 ]' &&
        for host in $hosts; do
            [ "$(on admin "baton runs patch@$host" | tee /dev/stderr | grep -cw "$host")" = 1 ] || return 1
        done
}

# A notifier reports within 10 s, and a stopped agent or a missing node counts after 30 s.
stays_silent() {
    sleep 45
    each "$hosts" on 'systemctl is-active baton-notify' && ! messages | grep .
}

# ---- round 2: the hosts of a stage keep their order, so $second is the second again ----

host_stays_away() {
    touch "$scratch/$second.dies"
    begin_round 3 && on admin 'baton trigger patch' && within 600 rebooted n1 "$second" &&
        within 300 status_says "$second did not return"
}

# count_messages PATTERN: each begins with its subject.
count_messages() {
    messages | tee /dev/stderr | awk -v pattern="$1" '/^\[baton\]/ { number++ } $0 ~ pattern { seen[number] } END { for (n in seen) count++; print count + 0 }'
}

one_message_names_it() {
    within 120 prints "$second" messages && within 120 prints 'patch' messages && sleep 45 && [ "$(count_messages "$second")" = 1 ]
}

others_stay_up() {
    rebooted n1 "$second" && is_patched n1 3 && is_patched "$third" 2 && status_says "$second"
}

# With one node gone, this reboot takes the cluster's majority away.
next_finishes_without_it() {
    follow_next && within 300 has_succeeded "$third" 2 && rebooted n1 "$second" "$third(without-$second)" && is_patched "$third" 3 &&
        within 60 on admin 'baton status patch' && within 120 prints "patch goes on without $second" messages
}

host_returns() {
    switch_on "$second" && within 60 prints "^$second\s+up" on admin 'baton hosts' && on admin "baton undrain $second"
}

next_verifies_it() {
    within 60 status_says "not verified on $second" && within 120 prints "not verified on $second" messages && follow_next &&
        within 120 has_succeeded "$second" 2 && is_patched "$second" 3 &&
        is_green && within 120 prints 'patch has recovered' messages
}

# ---- round 3: the host that came back has the newest start, so it now goes last ----

service_stays_away() {
    set -- "$third" "$second"
    second=$1 third=$2
    on "$second" 'touch /var/lib/shop-corrupt' && begin_round 4 && on admin 'baton trigger patch' && within 600 rebooted n1 "$second" &&
        within 300 status_says 'shop: no response on port 8080'
}

round_is_halted() {
    status_says 'halted' && prints unverified on admin "baton firings patch@$second" &&
        within 120 prints '> shop: no response on port 8080' messages && rebooted n1 "$second" && is_patched "$third" 3
}

next_finishes_after_repair() {
    on "$second" 'rm /var/lib/shop-corrupt; systemctl restart shop' && within 30 on "$second" shop-ready && follow_next &&
        within 300 has_succeeded "$third" 3 && rebooted n1 "$second" "$third" && each "$hosts" is_patched 4 && is_green
}

step 'three hosts boot' hosts_boot
step 'the packages install' packages_install
step 'each host runs a node, a notifier and an agent' cluster_is_set_up
step 'each host gets the same job' job_is_added
step 'round 1 patches all hosts, and status never has a problem with the job or a host' round_is_clean
step 'the canary rebooted first, and no host while another was away' rebooted_in_turn
step "the job upgraded baton's packages, and ran once on each host" baton_is_upgraded
step 'no message is sent' stays_silent
step 'in round 2 a host never returns' host_stays_away
step 'one message names it' one_message_names_it
step 'the others stay up' others_stay_up
step 'the command after "Next:" finishes the round, through a loss of quorum' next_finishes_without_it
step 'the host is repaired and undrained' host_returns
step 'the command after "Next:" verifies it' next_verifies_it
step 'in round 3 a host returns without its service' service_stays_away
step "it is unverified, the round halts, and the message has the check's last lines" round_is_halted
step 'after the repair, the command after "Next:" finishes the round' next_finishes_after_repair
if [ "$failed" -gt 0 ]; then
    on admin 'baton status; baton status patch' 2>&1
    messages
    cat "$scratch/states"
    for host in $hosts; do
        cat "$scratch/$host.firmware"
        on "$host" 'journalctl -o short-precise' >"$scratch-$host.log" 2>&1
    done
fi
halt_hosts
summary
