#!/bin/sh
# A part of run.sh, in a network of its own: three hosts under systemd go through docs/operations/manual-install.md, and through
# what happens to services. n2 starts with the packages of the last release.
#
#   nodes.sh SYSTEMS SUITE
# shellcheck disable=SC2016 # much is expanded on the hosts
set -u
systems=$1
suite=$2
root=$(cd "$(dirname "$0")/../../.." && pwd)
scratch=$systems/nodes
debs=$root/build/packages
# shellcheck source=tests/deploy/packages/support.sh
. "$root/tests/deploy/packages/support.sh"
# shellcheck source=tests/deploy/packages/systems.sh
. "$root/tests/deploy/packages/systems.sh"
mkdir "$scratch" && make_network || exit 1

# on HOST SCRIPT: as an admin, who asks the host's own node.
on() {
    enter "$1" BATON_ENDPOINT="https://$(cat "$scratch/$1.address"):7420" BATON_CA_FILE=/etc/baton/ca.pem \
        BATON_TOKEN_FILE=/root/secrets/ops sh -euc "$2"
}

# ---- what the steps look at ----

hosts_boot() {
    for number in 1 2 3; do
        boot "n$number" "10.0.0.$number" "$systems/versions" "$systems/installed.upper" "$systems/$suite" || return 1
    done
    on n2 'dpkg --purge batond baton; cp /older/libraries/* /usr/lib; dpkg -i /older/*.deb'
}

unconfigured() {
    on n1 'systemctl status batond || :' | tee /dev/stderr | grep -q 'this node has no cluster yet.*batond setup' &&
        on n1 '! systemctl is-failed batond' && [ "$(property n1 batond NRestarts)" = 0 ] &&
        on n1 '! ls /var/lib/baton/* 2>/dev/null'
}

# in_checkout SCRIPT: where the secrets are made.
in_checkout() {
    (cd "$scratch" && ln -sfn "$root/deploy" deploy && PATH=$root/build/release/bin:$PATH sh -euc "umask 077; $1")
}

# hand_over HOST: the secrets, to those on the host who need them.
hand_over() {
    mkdir -p "$scratch/$1/root/secrets" && cp "$scratch"/secrets/* "$scratch/$1/root/secrets" && rm "$scratch/$1/root/secrets/ca.key" || return 1
    on "$1" '
        cd /root/secrets
        install -m 644 ca.pem /etc/baton
        install -m 640 -g batond cluster-key tokens /etc/baton
        install -m 640 -g batond $(hostname).pem /etc/baton/node.pem
        install -m 640 -g batond $(hostname).key /etc/baton/node.key'
}

# As docs/operations/manual-install.md has it.
configure() {
    in_checkout "
        deploy/make-certs.sh secrets n1,10.0.0.1 n2,10.0.0.2 n3,10.0.0.3
        head -c 32 /dev/urandom >secrets/cluster-key
        baton token new ops --role admin --prefixes '*' --file secrets/tokens >secrets/ops
        baton token new agent --role lock --prefixes '*' --file secrets/tokens >secrets/agent" || return 1
    for host in n1 n2 n3; do
        hand_over "$host" || return 1
        cat >>"$scratch/$host/etc/baton/batond.env" <<'END'
BATON_CLUSTER=n1=10.0.0.1,n2=10.0.0.2,n3=10.0.0.3
BATON_CLUSTER_KEY_FILE=/etc/baton/cluster-key
BATON_TOKENS=/etc/baton/tokens
BATON_TLS_CA=/etc/baton/ca.pem
BATON_TLS_CERT=/etc/baton/node.pem
BATON_TLS_KEY=/etc/baton/node.key
END
    done
}

waits_for_others() {
    on n1 'systemctl restart batond' && within 10 on n1 'systemctl status batond | grep "Status: \"waiting.*n2"'
}

founded() {
    on n2 'systemctl restart batond' && on n3 'systemctl restart batond' && within 30 on n1 'baton health' &&
        [ "$(on n1 '
            export BATON_ENDPOINT=https://10.0.0.1:7420,https://10.0.0.2:7420,https://10.0.0.3:7420
            export BATON_CA_FILE=/etc/baton/ca.pem BATON_TOKEN_FILE=/root/secrets/ops
            baton cluster' | tee /dev/stderr | grep -c '^n[123]')" = 3 ]
}

# Nobody else can read what is secret, and a wrong token is denied (77).
is_protected() {
    [ "$(on n1 'setpriv --reuid nobody --clear-groups cat /etc/baton/cluster-key /etc/baton/tokens /etc/baton/node.key | wc -c')" = 0 ] &&
        on n1 'baton list; code=0; baton list --token-file /etc/hostname || code=$?; [ "$code" = 77 ]'
}

reloads() {
    before=$(property n1 batond MainPID)
    on n1 'systemctl reload batond' && within 10 on n1 'journalctl -u batond | grep "tokens reloaded"' &&
        [ "$(property n1 batond MainPID)" = "$before" ]
}

leader() {
    on "$1" 'baton health --json' | sed 's/.*"leader": *"\([^"]*\)".*/\1/'
}

# The leader is stopped; the others have another one at once, and it comes back.
stops_and_starts() {
    old=$(leader n1)
    other=n1
    [ "$old" != n1 ] || other=n2
    on "$old" 'systemctl stop batond' && [ "$(property "$old" batond Result)/$(property "$old" batond ExecMainStatus)" = success/0 ] &&
        within 10 on "$other" 'baton run --ttl 1m after-stop -- true' && [ "$(leader "$other")" != "$old" ] &&
        on "$old" 'systemctl start batond' && within 20 on "$old" 'baton health'
}

comes_back() {
    on n2 'systemctl kill -s KILL batond' && within 20 on n2 'baton health && [ "$(systemctl show -P NRestarts batond)" = 1 ]'
}

fails_once() {
    on n2 'systemctl reset-failed batond' || return 1 # the steps before may have used up systemd's five starts in 10 s
    on n2 'echo BATON_HEARTBEAT=soon >>/etc/baton/batond.env; ! systemctl restart batond' &&
        on n2 'systemctl status batond || :' | tee /dev/stderr | grep -q 'BATON_HEARTBEAT: "soon" is not a number' &&
        [ "$(property n2 batond ActiveState)/$(property n2 batond NRestarts)" = failed/0 ] &&
        on n2 'sed -i /HEARTBEAT/d /etc/baton/batond.env; systemctl restart batond' && within 20 on n2 'baton health'
}

# Without input, dpkg fails if it asks about the edited batond.env. The node uses the package's libraft, not the one in /usr/lib.
upgrades() {
    before=$(property n2 batond MainPID)
    on n2 'cp /etc/baton/batond.env /tmp/kept; dpkg -i batond_*.deb baton_*.deb </dev/null' &&
        [ "$(property n2 batond MainPID)" != "$before" ] && within 20 on n2 'baton health' &&
        on n2 'cmp /etc/baton/batond.env /tmp/kept; id -Gn baton-agent | tr " " "\n" | grep -x baton
            grep /usr/lib/baton/libraft "/proc/$(systemctl show -P MainPID batond)/maps"'
}

# ---- the agent ----

# agent JOBS: gives n1 this timetable.
agent() {
    cat >"$scratch/n1/etc/baton/agent.yaml" <<END
endpoints: ["https://10.0.0.1:7420", "https://10.0.0.2:7420"]
ca_file: /etc/baton/ca.pem
token_file: /etc/baton/agent-token
jobs: $1
END
}

# One that runs until it may end, in a control group of its own, and may write to nothing but its home and its own /tmp.
agent_runs_job() {
    agent '[{schedule: long, every: 1s, ttl: 1m, drain: 5m, attempts: 2, children: keep, command: [sh, -ec, "
        cat /proc/self/cgroup >>began; touch /srv/job && exit 1; touch /tmp/own /dev/shm/own; sleep 1234 &
        until [ -e end ]; do sleep 0.1; done; rm /tmp/own /dev/shm/own; mktemp; echo $BATON_TOKEN >>ended"]}]'
    on n1 'systemctl restart baton-agent' && within 20 on n1 'grep baton-agent.service/baton- /var/lib/baton-agent/began; ls /dev/shm/own'
}

# replaces_agent SCRIPT: and the new agent is up.
replaces_agent() {
    before=$(property n1 baton-agent MainPID)
    on n1 "systemctl reset-failed baton-agent; $1" && within 20 on n1 '
        pid=$(systemctl show -P MainPID baton-agent); [ "$pid" != '"$before"' ]; journalctl -b "_PID=$pid" | grep msg=started' &&
        within 20 on n1 'baton hosts | grep -E "^n1\s+up"'
}

upgrade_leaves_job() {
    replaces_agent 'timeout 60 dpkg -i /newer/baton_*.deb' && replaces_agent 'timeout 30 systemctl restart baton-agent' &&
        on n1 'baton list | grep "^long"; ! journalctl -b -u baton-agent | grep -E "job ended.*schedule=long|lock released"'
}

stop_waits() {
    on n1 'systemctl stop --no-block baton-agent' &&
        within 20 on n1 'journalctl -b -u baton-agent | grep "msg=stopping signal=SIGTERM running=1"' &&
        [ "$(property n1 baton-agent ActiveState)" = deactivating ] && on n1 'touch /var/lib/baton-agent/end; systemctl stop baton-agent' &&
        [ "$(property n1 baton-agent Result)" = success ] && on n1 'cd /var/lib/baton-agent; [ "$(grep -c ^0:: began) $(wc -l <ended)" = "1 1" ]
            journalctl -u baton-agent | grep "job ended.*schedule=long.*outcome=succeeded"' &&
        within 10 on n1 '! grep -slxz "123[4]" /proc/[0-9]*/cmdline | grep . && ! ls -d /tmp/systemd-private-*-baton-agent*'
}

# starts_job NAME: gives n1 one job, which never ends by itself.
starts_job() {
    agent "[{schedule: $1, every: 1s, ttl: 10m, drain: 1s, shell: 'touch $1; sleep 1000'}]"
    on n1 'systemctl reset-failed; systemctl reload-or-restart baton-agent' && within 20 on n1 "ls /var/lib/baton-agent/$1"
}

# Only a report frees a lock this long before its TTL is over.
shutdown_reports() {
    on n1 'cd /root/secrets; install -m 640 -g baton-agent agent /etc/baton/agent-token' &&
        starts_job restarted && replaces_agent 'systemctl restart baton-agent' &&
        starts_job crashed && replaces_agent 'kill -KILL "$(systemctl show -P MainPID baton-agent)"' && starts_job own &&
        [ "$(on n2 'baton list' | tee /dev/stderr | grep -cE '^(restarted|crashed|own)\s+n1')" = 3 ] || return 1
    on n1 'systemctl poweroff --no-block'
    within 60 test ! -e "/proc/$(cat "$scratch/n1.leader")/ns/net" || return 1
    for job in restarted crashed own; do
        within 20 prints 'failed|abandoned' on n2 "baton runs $job" || return 1
    done
    agent '[]'
    (power_on n1) && has_booted n1 && within 20 on n1 'baton health'
}

notifier_reports() {
    on n1 'install -m 640 -g baton-notify /root/secrets/agent /etc/baton/notify-token
        printf "%s\n" BATON_ENDPOINT=https://10.0.0.1:7420,https://10.0.0.2:7420 BATON_CA_FILE=/etc/baton/ca.pem \
            BATON_TOKEN_FILE=/etc/baton/notify-token BATON_NOTIFY_PREFIX=notified "BATON_NOTIFY_COMMAND=cat >/var/lib/baton-notify/message" \
            >/etc/baton/notify.env
        systemctl restart baton-notify
        env $(head -n 3 /etc/baton/notify.env) baton run notified --ttl 1m -- false || :' &&
        within 30 on n1 'grep "Job notified is failing" /var/lib/baton-notify/message' && on n1 'systemctl stop baton-notify; rm /etc/baton/notify*'
}

agent_as_root() {
    agent '[{schedule: root, every: 1s, ttl: 1m, command: [sh, -c, "mount -t tmpfs none /mnt && umount /mnt && touch /srv/job"]}]'
    on n1 'install -D -m 644 /usr/share/doc/baton/examples/as-root.conf /etc/systemd/system/baton-agent.service.d/as-root.conf
        systemctl daemon-reload && systemctl restart baton-agent' && within 20 on n1 'ls /srv/job'
}

agent_runs_crontab() {
    cat >"$scratch/n1/etc/baton/crontab" <<'END'
# baton: endpoints=https://10.0.0.1:7420,https://10.0.0.2:7420 ca_file=/etc/baton/ca.pem token_file=/etc/baton/agent-token
@every 1s nobody id -un >/tmp/crontab-user
# baton: schedule=kept
@every 1s nobody if mkdir /tmp/kept 2>/dev/null; then (gate; echo kept work done >/dev/stdout) & fi
MAILTO=ops@example.org
# baton: schedule=slow on_failure="touch /tmp/slow/hook"
@every 1s nobody if mkdir /tmp/slow 2>/dev/null; then gate; echo slow job done >/dev/stderr; exit 3; fi
END
    printf '#!/bin/sh\nuntil [ -e /tmp/gate ]; do sleep 0.2; done\n' | install /dev/stdin "$scratch/n1/usr/bin/gate"
    on n1 'cd /usr/share/doc/baton/examples
        install -D -m 644 -t /etc/systemd/system/baton-agent.service.d as-root.conf crontab.conf
        systemctl daemon-reload && systemctl restart baton-agent' && within 20 on n1 'grep -x nobody /tmp/crontab-user'
}

restart_leaves_jobs() {
    within 20 on n1 'ls -d /tmp/slow; journalctl -u baton-agent | grep "job ended.*schedule=kept"' &&
        on n1 'systemctl reset-failed baton-agent; timeout 30 systemctl restart baton-agent' || return 1
    before=$(property n1 baton-agent MainPID)
    adopted=$(property n1 baton-cron MainPID)
    on n1 'timeout 60 dpkg -i /newer/baton_*.deb && rm /tmp/crontab-user' && [ "$(property n1 baton-agent MainPID)" != "$before" ] &&
        [ "$(property n1 baton-cron MainPID)" != "$adopted" ] && within 20 on n1 'ls /tmp/crontab-user'
}

left_jobs_finish() {
    on n1 'touch /tmp/gate' && within 20 on n1 'journalctl -u baton-agent >/tmp/journal
        grep "kept work done" /tmp/journal | grep schedule=kept
        grep "slow job done" /tmp/journal | grep schedule=slow
        grep "job ended.*schedule=slow.*exit_code=3" /tmp/journal
        baton runs slow --json | grep -E "\"exit_code\": *3"
        grep -x "slow job done" /tmp/mail-nobody
        ls /tmp/slow/hook
        ! grep -sx baton-detached /proc/[0-9]*/comm | grep .' && on n1 'systemctl stop baton-agent'
}

# ---- baton adopt, on n1 and n2; the steps in between fill the wait for the next minute ----

cron_is_set_up() {
    for host in n1 n2; do
        cat >"$scratch/$host/etc/cron.d/shop" <<'END'
MAILTO=ops@example.org
* * * * * root note shared
* * * * * root echo disk full; false
* * * * * root run-parts /etc/cron.hourly && note local
END
        cat >"$scratch/$host/usr/bin/note" <<'END'
#!/bin/sh
echo "$(($(date +%s) / 60)) $1" >>/srv/notes
END
        printf '#!/bin/sh\ntee -a "/tmp/mail-$(id -un)" | grep -x "disk full" >/dev/null && note mail\n' >"$scratch/$host/usr/sbin/sendmail"
        on "$host" 'chmod 755 /usr/bin/note /usr/sbin/sendmail; install -m 666 /dev/null /srv/notes
            echo "* * * * * note \$(id -un)" | crontab -u nobody -; cp /etc/cron.d/shop /root/shop' || return 1
    done
}

# on_both SCRIPT: at the same time.
on_both() {
    on n1 "$1" &
    on n2 "$1" && wait $!
}

adopts() {
    before=$(property n1 baton-agent MainPID)
    cron_is_set_up && on_both 'export BATON_TOKEN_FILE=/root/secrets/agent
        baton adopt --apply /etc/cron.d/shop /var/spool/cron/crontabs/nobody' || return 1
    adopted_minute=$(($(date +%s) / 60))
    [ "$(property n1 baton-agent MainPID)" = "$before" ]
}

next_minute_ran() {
    [ "$(sed -n "s/^$((${adopted_minute:-0} + 1)) //p" "$scratch"/n[12]/srv/notes | sort | xargs | tee /dev/stderr)" = 'local local mail nobody shared' ]
}

# The agents have stopped by now, so a late duplicate would show.
undoes() {
    on_both 'baton adopt --undo; cmp /etc/cron.d/shop /root/shop; crontab -u nobody -l | grep "^\*"
        [ -z "$(sort /srv/notes | uniq -d)" ]; ! systemctl is-active baton-cron' && next_minute_ran
}

# ---- removal, and a host that joins ----

purge_keeps_data() {
    on n3 'apt purge batond 2>&1' | tee /dev/stderr | grep -zq 'baton member rm .*rm -r /var/lib/baton' &&
        on n3 'ls /var/lib/baton/identity; ! systemctl cat batond 2>/dev/null; ! pidof batond'
}

installs_again() {
    on n3 'rm -r /var/lib/baton; dpkg -i /newer/batond_*.deb' &&
        on n3 'systemctl status batond || :' | tee /dev/stderr | grep -q 'this node has no cluster yet'
}

# As another node, with another address. At first nobody answers: the start is over all the same, and says what it waits for.
joins() {
    leader=$(cat "$scratch/n3.leader")
    nsenter -n -t "$leader" ip address flush dev eth0 && nsenter -n -t "$leader" ip address add 10.0.0.4/24 dev eth0 || return 1
    echo 10.0.0.4 >"$scratch/n3.address"
    in_checkout 'deploy/make-certs.sh secrets n4,10.0.0.4' && on n3 'hostname n4' && hand_over n3 &&
        on n3 'cd /root/secrets; install -m 640 -g batond ops /etc/baton/join-token' || return 1
    cat >>"$scratch/n3/etc/baton/batond.env" <<'END'
BATON_CLUSTER=n4=10.0.0.4
BATON_JOIN=https://10.0.0.1:7420
BATON_JOIN_TOKEN_FILE=/etc/baton/join-token
BATON_CLUSTER_KEY_FILE=/etc/baton/cluster-key
BATON_TOKENS=/etc/baton/tokens
BATON_TLS_CA=/etc/baton/ca.pem
BATON_TLS_CERT=/etc/baton/node.pem
BATON_TLS_KEY=/etc/baton/node.key
END
    on n3 'sed -i s/10.0.0.1:7420/10.0.0.1:1/ /etc/baton/batond.env; systemctl restart batond' &&
        within 10 on n3 'systemctl status batond | grep "has not joined yet"' &&
        on n3 'sed -i s/10.0.0.1:1/10.0.0.1:7420/ /etc/baton/batond.env; systemctl restart batond' &&
        within 30 on n3 'baton health' && within 30 on n1 'baton health --endpoint https://10.0.0.1:7420 | grep "members.* n4"'
}

check 'three hosts boot' hosts_boot
check 'a node that was told nothing founds nothing, and says what to do' unconfigured
check 'the nodes are configured' configure
check 'the first node is up, and waits for the others' waits_for_others
check 'the cluster is founded' founded
check 'an upgrade from the last release asks nothing, restarts the node, and leaves its configuration' upgrades
check 'it is protected' is_protected
check 'reload reads the tokens again, and ends no node' reloads
check 'a leader is stopped, another one leads, and it comes back' stops_and_starts
check 'a killed node comes back' comes_back
check 'a wrong configuration fails once, and says why' fails_once
check 'a shutdown ends and reports the jobs of a restarted, a crashed and the present agent' shutdown_reports
check 'the agent runs a job, which may do little' agent_runs_job
check 'one command on each of two hosts moves lines from cron' adopts
check 'an upgrade and a restart replace the agent, and leave the job its lock' upgrade_leaves_job
check 'a stop waits for that job, which still has its /tmp, and then leaves nothing behind' stop_waits
check 'the notifier reports a failed job' notifier_reports
check 'jobs may be allowed everything' agent_as_root
check 'the agent runs a crontab' agent_runs_crontab
check 'with as-root.conf, neither a restart nor an upgrade waits for jobs' restart_leaves_jobs
check 'they finish, with output, record, mail and on_failure, and so does kept work' left_jobs_finish
check 'purge keeps the data, and says so' purge_keeps_data
check 'installed again, it waits to be told its cluster' installs_again
check 'it joins' joins
check 'shared lines run once, local ones on both hosts, and one mail is sent' within 90 next_minute_ran
check 'the lines return to cron, and none ran twice' undoes

halt_hosts
summary
