#!/bin/sh
# Patches and reboots three hosts under systemd, with the jobs of docs/guides/recipes.md. They are installed from the archive
# by the install page's commands, and also run the nodes n1 to n3. Only the recipe's `pg_isready` is replaced. After a round with nothing
# to upgrade, triggers start six more: a slow but clean one, one with obstacles, one in which the canary doesn't boot, one in which a
# host returns without its service, one in which the canary crashes after its turn, and one that breaks the canary's node.
#
#   tests/deploy/packages/reboots.sh        ends with a line `N passed, N failed`
#
# Needs what run.sh needs. After a failure, the hosts' journals are in build/packages-test/reboots-HOST.log.
# shellcheck disable=SC2016 # much is expanded on the hosts
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
scratch=$root/build/packages-test/reboots
debs=$scratch/repository
suite=$(. /etc/os-release && printf %s "$VERSION_CODENAME")
hosts='db-1 db-2 db-3'
DEADLINE_SECONDS=3000
# shellcheck source=tests/deploy/packages/support.sh
. "$here/support.sh"
# shellcheck source=tests/deploy/packages/systems.sh
. "$here/systems.sh"

# The fetching of systems needs this machine's network, and the hosts get one of their own.
case ${1:-} in
--hosts) make_network || exit 1 ;;
--systems)
    mount_scratch && mkdir "$debs" && cp "$2" "$scratch" || exit 1
    for each in $(printf '%s\n' "$suite" trixie | sort -u); do
        stock_system "$each" && in_system "$each" 'apt-get -q update; apt-get -q install dbus tzdata' >/dev/null 2>&1 || exit 1
    done
    exec unshare --net "$here/reboots.sh" --hosts
    ;;
*)
    [ "$(id -u)" -eq 0 ] || { echo "packages are tested as root only" && exit 77; }
    mkdir -p "$scratch"
    "$root/deploy/archive.sh" >"$scratch.build" || { tail -n 40 "$scratch.build" && exit 1; }
    archive=$(tail -n 1 "$scratch.build").tar.gz
    exec timeout -k 5 "$DEADLINE_SECONDS" unshare --mount --pid --fork --kill-child --mount-proc "$here/reboots.sh" --systems "$archive"
    ;;
esac

# on HOST SCRIPT: as root. The HOST `admin` is an ordinary user on a fourth machine, desk.
on() {
    case $1 in
    admin) enter desk runuser -l admin -c "set -eu; $2" ;;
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

# publish VERSION: the package of a small server that takes a while to start. Each upgrade lasts while /run/hold exists, and asks for a reboot.
# If /run/break-node exists, the upgrade instead removes a library that batond needs.
publish() {
    package=$scratch/deb/shop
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
while [ -e /run/hold ]; do sleep 0.2; done
if [ -z "$2" ]; then
    systemctl enable --now shop
elif [ -e /run/break-node ]; then
    rm /usr/local/lib/baton/server/libuv.so.* && { systemctl restart batond || :; }
else
    touch /run/reboot-required
fi
END
    publish_deb "$debs" shop "$1"
}

# ---- what the operator sees ----

start_chat() {
    ip address add 10.0.0.254/24 dev hosts || return 1
    python3 "$here/chat.py" 10.0.0.254 8000 >>"$scratch/messages" 2>"$scratch/chat.log" &
}

messages() {
    cat "$scratch/messages"
}

begin_round() {
    : >"$scratch/reboots"
    : >"$scratch/messages"
    publish "$1"
}

# job_says PATTERN: whether or not that is a problem.
job_says() {
    on admin 'baton status patch' | tee /dev/stderr | grep -E "$1"
}

# status_says PATTERN: on a terminal, and that there is a problem.
status_says() {
    on admin 'script -qec "baton status" /dev/null' >"$scratch/status"
    [ $? = 1 ] && tee /dev/stderr <"$scratch/status" | grep -qE "$1"
}

# What status has printed after each "Next:".
next_commands() {
    tr -d '\r' <"$scratch/status" | sed -n 's/^ *Next: //p'
}

# Runs the first of these, as it stands.
follow_next() {
    next=$(next_commands | head -n 1)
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
    publish 1 && create db-1 10.0.0.1 "$scratch/$suite" && create db-2 10.0.0.2 "$scratch/trixie" && create db-3 10.0.0.3 "$scratch/$suite" &&
        boot desk 10.0.0.4 "$scratch/$suite" && each "$hosts" start_shop && start_chat
}

start_shop() {
    mount --bind "$debs" "$scratch/$1/srv" && switch_on "$1" && use_repository "$1" /srv && on "$1" 'apt-get -q install shop'
}

# install_archive HOST PROGRAM
install_archive() {
    cp "$scratch"/baton-*.tar.gz "$scratch/$1/root" && on "$1" "tar -xzf baton-*-linux-*.tar.gz && cd baton-*-linux-*/; ./$2 setup"
}

# documented BEGINNING: the install page's command that begins so, with the chat that the page offers as the receiver.
documented() {
    sed 's/--notify-command .*/--webhook-file slack.url/' "$root/docs/operations/install.md" | grep "^$1" ||
        echo "echo 'install.md no longer has: $1'; false"
}

set_up_node() {
    node=n${1#db-}
    install_archive "$1" batond && copy desk "/home/admin/cluster/$node.bundle" "$1" && on "$1" "$(documented 'batond setup' | sed "s/n1/$node/")"
}

set_up_agent() {
    copy desk /home/admin/cluster/hosts.bundle "$1" && on "$1" "$(documented 'baton setup hosts')"
}

cluster_is_set_up() {
    install_archive desk baton && on desk 'useradd -m admin' && on admin "echo http://10.0.0.254:8000/ >slack.url; $(documented 'baton init')" &&
        each "$hosts" set_up_node && each "$hosts" set_up_agent && on admin "$(documented 'baton setup cluster/admin')" && is_green &&
        on db-1 'baton service notify --test' && messages | grep .
}

# set_default 'KEY: VALUE': for all jobs of all hosts.
set_default() {
    each "$hosts" on "sed -i '/^defaults:/a\\  $1' /etc/baton/agent.yaml; grep '$1' /etc/baton/agent.yaml; systemctl restart baton-agent"
}

# The time zone keeps the job's own firing, on Sunday night, out of the test.
# The recipe's pause is commented out until round 5, because it would only slow the earlier rounds down.
job_is_added() {
    each "$hosts" on 'install -D -m 644 -t /etc/systemd/system/baton-agent.service.d /usr/local/share/doc/baton/examples/as-root.conf
        systemctl daemon-reload && systemctl restart baton-agent
        echo 2 >/etc/baton/stage' && on db-1 'echo 1 >/etc/baton/stage' || return 1
    case $(date -u +%u%H) in 6* | 70*) set_default 'timezone: Etc/GMT+12' || return 1 ;; esac
    for host in $hosts; do
        recipe patch.yaml pg_isready shop-ready 'pause: ' '#pause: ' 'retry: 10' 'retry: 10
    report_output: true' >>"$scratch/$host/etc/baton/agent.yaml" &&
            echo '  - {job: tidy, cron: "* * * * *", hosts: each, shell: "true"}' >>"$scratch/$host/etc/baton/agent.yaml" &&
            on "$host" 'baton agent --config /etc/baton/agent.yaml --check --strict' && within 60 job_says "$host, up" || return 1
    done
}

# inhibit HOST MODE: until the unit inhibitor is stopped.
inhibit() {
    on "$1" "systemd-run --unit inhibitor systemd-inhibit --what=shutdown --mode=$2 --who=archiver --why=copying sleep infinity" &&
        within 30 prints archiver on "$1" 'systemd-inhibit --list'
}

# ---- round 1: clean, but slow after a quiet week ----

week_is_quiet() {
    on admin 'baton trigger patch --wait' && on admin 'baton trigger patch-check --wait' &&
        each "$hosts" has_succeeded 1 && each "$hosts" is_patched 1
}

# A notifier reports within 10 s.
slow_upgrade_raises_no_alert() {
    each "$hosts" inhibit delay && on db-1 'touch /run/hold' && begin_round 2 && on admin 'baton trigger patch' &&
        within 120 prints half-configured on db-1 'dpkg -s shop' && dpkg=$(pgrep -x dpkg) && sleep 15 &&
        on admin 'baton status' && ! messages | grep . && kill -0 "$dpkg"
}

# db-2 stays away for a firing of tidy, and for longer than the 30 s after which a missing agent or node is reported.
round_is_clean() {
    echo 65 >"$scratch/db-2.delay"
    on db-1 'rm /run/hold' && within 600 watch_round >/dev/null && rm "$scratch/db-2.delay" || return 1
    grep -E '^(job|host|agent)' "$scratch/seen" | sort -u | tee "$scratch/states"
    ! grep -vE '^job\s+\S+\s+(new|ok)\s' "$scratch/states" && grep -q 'db-2 rebooting' "$scratch/states" &&
        grep -q 'waits for stage 1' "$scratch/states" && is_green && each "$hosts" is_patched 2
}

watch_round() {
    sleep 1
    on admin 'baton status' >>"$scratch/seen"
    [ "$(wc -l <"$scratch/reboots")" -ge 3 ] && each "$hosts" has_succeeded 2
}

# The hosts of a stage keep this order in later rounds.
rebooted_in_turn() {
    rebooted db-1 db-2 db-3 || rebooted db-1 db-3 db-2 || return 1
    second=$(sed -n 2p "$scratch/reboots") third=$(sed -n 3p "$scratch/reboots")
}

# A notifier reports within 10 s, and a stopped agent or a missing node counts after 30 s.
stays_silent() {
    sleep 45
    each "$hosts" on 'systemctl is-active baton-notify' && ! messages | grep .
}

# ---- round 2: one obstacle after another ----

apt_waits_for_its_lock() {
    each "$hosts" on 'sed -i "/job: tidy/d" /etc/baton/agent.yaml' && each 'db-1 db-2' inhibit block && on db-1 'touch /run/hold' &&
        hold_lock db-1 /var/lib/dpkg/lock-frontend && begin_round 3 && on admin 'baton trigger patch' &&
        within 120 prints 'Waiting for cache lock' on db-1 'journalctl -b -u baton-agent' && on db-1 'systemctl stop other-apt' &&
        within 120 prints half-configured on db-1 'dpkg -s shop'
}

dpkg_survives_an_outage() {
    dpkg=$(pgrep -x dpkg) && each "$hosts" on 'systemctl stop batond' && sleep 60 && each "$hosts" on 'systemctl start --no-block batond' &&
        is_green && kill -0 "$dpkg" && on db-1 'rm /run/hold'
}

# reboot_waits HOST PATTERN: status gives this reason, and ten of the agent's polls later the host is still up.
reboot_waits() {
    within 300 job_says "$1.*$2" && sleep 10 && job_says "$1.*$2" && ! grep "^$1" "$scratch/reboots"
}

majority_is_kept() {
    on db-3 'systemctl stop batond' && within 120 status_says n3 && on db-1 'systemctl stop inhibitor' && reboot_waits db-1 majority &&
        status_says 'Next:.*(n3|batond)' && rebooted && on db-3 'systemctl start batond'
}

obstacles_cost_nothing() {
    on db-2 'systemctl stop inhibitor' && within 600 each "$hosts" has_succeeded 3 && rebooted db-1 "$second" "$third" &&
        each "$hosts" is_patched 3 && is_green && ! messages | grep 'Job patch'
}

# ---- round 3: the canary doesn't boot ----

# By default, each failure would show after 15 minutes, and each recovery be reported after 5.
shorten_waits() {
    set_default 'verify_timeout: 90s' && each "$hosts" on 'printf "[Service]\nEnvironment=BATON_NOTIFY_SETTLE=10s\n" |
            install -D -m 644 /dev/stdin /etc/systemd/system/baton-notify.service.d/settle.conf
        systemctl daemon-reload; systemctl restart baton-notify' && is_green
}

canary_stays_away() {
    touch "$scratch/db-1.dies"
    shorten_waits && begin_round 4 && on admin 'baton trigger patch' && within 600 rebooted db-1 && within 300 status_says 'db-1 did not return'
}

# count_messages PATTERN: each begins with its subject.
count_messages() {
    messages | tee /dev/stderr | awk -v pattern="$1" '/^\[baton\]/ { number++ } $0 ~ pattern { seen[number] } END { for (n in seen) count++; print count + 0 }'
}

one_message_names_it() {
    within 120 prints 'db-1 did not return' messages && sleep 45 && [ "$(count_messages db-1)" = 1 ]
}

# The command is meant for after the repair, so it may be refused now.
next_patches_no_other_host() {
    status_says 'Next: baton trigger patch@db-1' || return 1
    follow_next
    sleep 20
    [ "${next% *}" = 'baton trigger patch@db-1 --seen' ] && rebooted db-1 && each 'db-2 db-3' is_patched 3
}

round_goes_on_after_repair() {
    switch_on db-1 && within 600 each "$hosts" has_succeeded 4 && rebooted db-1 "$second" "$third" && each "$hosts" is_patched 4 &&
        is_green && within 120 prints 'patch has recovered' messages
}

# ---- round 4: a host returns without its service ----

service_stays_away() {
    on "$second" 'touch /var/lib/shop-corrupt' && begin_round 5 && on admin 'baton trigger patch' && within 600 rebooted db-1 "$second" &&
        within 300 status_says 'shop: no response on port 8080'
}

round_is_halted() {
    status_says 'halted' && prints unverified on admin "baton firings patch@$second" &&
        within 120 prints 'shop: no response on port 8080' messages && rebooted db-1 "$second" && is_patched "$third" 4
}

next_finishes_after_repair() {
    on "$second" 'rm /var/lib/shop-corrupt; systemctl restart shop' && within 30 on "$second" shop-ready && follow_next &&
        within 300 has_succeeded "$third" 5 && rebooted db-1 "$second" "$third" && each "$hosts" is_patched 5 && is_green
}

# ---- round 5: the canary crashes after its turn ----

# The recipe's pause between two turns must be long enough to notice that the canary is down.
canary_crashes() {
    each "$hosts" on 'sed -i "s/#pause: /pause: /" /etc/baton/agent.yaml; systemctl restart baton-agent' && is_green &&
        begin_round 6 && on admin 'baton trigger patch' && within 600 rebooted db-1 && within 300 has_succeeded db-1 6 &&
        kill -KILL "$(cat "$scratch/db-1.leader")" && within 180 job_says 'db-2.*halted'
}

# Any problem's advice could let the round go on, such as a drain for the sake of another job.
no_next_patches_another_host() {
    status_says 'db-1.* down' && next_commands >"$scratch/commands" && grep . "$scratch/commands" || return 1
    while read -r command; do
        on admin "$command"
    done <"$scratch/commands"
    sleep 45
    rebooted db-1 && each 'db-2 db-3' is_patched 5
}

# This polls the cluster and not the hosts: a command that enters a host during its shutdown can block the reboot.
round_goes_on_after_restart() {
    switch_on db-1 && within 600 each "$hosts" has_succeeded 6 && each "$hosts" is_patched 6 && is_green
}

# ---- round 6: the upgrade breaks the canary's node ----

broken_node_halts_the_round() {
    on db-1 'touch /run/break-node' && begin_round 7 && on admin 'baton trigger patch' && within 400 status_says 'batond does not start' &&
        status_says halted && prints unverified on admin 'baton firings patch@db-1' && each 'db-2 db-3' is_patched 6
}

step 'three hosts boot' hosts_boot
step "the install page's commands give each host a node, a notifier and an agent" cluster_is_set_up
step 'each host gets the recipe, and a job that runs every minute' job_is_added
step 'in a quiet week there is nothing to upgrade' week_is_quiet
step "in round 1 the canary's upgrade is slow, and raises no alert" slow_upgrade_raises_no_alert
step 'the round patches all hosts despite inhibitors in mode delay, and no job or host ever has a problem' round_is_clean
step 'the canary rebooted first, and no host while another was away' rebooted_in_turn
step 'no message is sent' stays_silent
step "in round 2 the canary waits for apt's lock" apt_waits_for_its_lock
step 'dpkg goes on through an outage of 60 s' dpkg_survives_an_outage
step 'an inhibitor in mode block holds the reboot back, and status says so' reboot_waits db-1 inhibit
step "while n3 is down, n1's host does not reboot" majority_is_kept
step 'an inhibitor also holds back Debian 13' reboot_waits db-2 inhibit
step 'the round succeeds, with no message about the job' obstacles_cost_nothing
step 'in round 3 the canary does not boot' canary_stays_away
step 'one message names it' one_message_names_it
step 'the command after "Next:" patches no other host' next_patches_no_other_host
step 'the round goes on when the canary is repaired' round_goes_on_after_repair
step 'in round 4 a host returns without its service' service_stays_away
step "it is unverified, the round halts, and the message has the check's last lines" round_is_halted
step 'after the repair, the command after "Next:" finishes the round' next_finishes_after_repair
step 'in round 5 the canary crashes after its turn' canary_crashes
step 'no command after "Next:" patches another host' no_next_patches_another_host
step 'the round goes on when the canary is started' round_goes_on_after_restart
step "in round 6 the upgrade breaks the canary's batond, and reaches no other host" broken_node_halts_the_round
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
