#!/bin/sh
# The jobs of docs/guides/recipes.md, taken from that page, on four packaged hosts under systemd with the real programs.
# Triggers replace the timetables, and each call of `recipe` lists what else differs. "Patch and reboot" is in reboots.sh.
#
#   tests/deploy/packages/recipes.sh        ends with a line `N passed, N failed`
#
# Needs what run.sh needs. After a failure, the hosts' journals are in build/packages-test/recipes-HOST.log.
# shellcheck disable=SC2016 # much is expanded on the hosts
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
scratch=$root/build/packages-test/recipes
debs=$root/build/packages
suite=$(. /etc/os-release && printf %s "$VERSION_CODENAME")
hosts='n1 n2 n3 n4'
three='n1 n2 n3'
shared=$scratch/shared # /shared on every host
DEADLINE_SECONDS=1800
# shellcheck source=tests/deploy/packages/support.sh
. "$here/support.sh"
# shellcheck source=tests/deploy/packages/systems.sh
. "$here/systems.sh"

# The fetching of systems needs this machine's network, and the hosts get one of their own.
case ${1:-} in
--hosts) make_network || exit 1 ;;
--systems)
    mount_scratch && "$root/deploy/packages.sh" >/dev/null && stock_system "$suite" || exit 1
    in_system "$suite" 'apt-get -q update
        apt-get -q install --no-install-recommends /packages/batond_*.deb /packages/baton_*.deb \
            etcd-server etcd-client postgresql restic par2 nginx git curl
        systemctl disable etcd postgresql nginx' >"$scratch/log" 2>&1 || { tail "$scratch/log" && exit 1; }
    exec unshare --net "$here/recipes.sh" --hosts
    ;;
*)
    [ "$(id -u)" -eq 0 ] || { echo "packages are tested as root only" && exit 77; }
    mkdir -p "$scratch"
    exec timeout -k 5 "$DEADLINE_SECONDS" unshare --mount --pid --fork --kill-child --mount-proc "$here/recipes.sh" --systems
    ;;
esac

# on HOST SCRIPT: as root.
on() {
    enter "$1" sh -euc "$2" </dev/null
}

# admin ARGUMENTS: of baton.
admin() {
    enter n1 runuser -l admin -c "baton $1" </dev/null
}

# ---- the hosts ----

boot_host() {
    create "$1" "10.0.0.${1#n}" "$scratch/$suite" && mkdir "$scratch/$1/shared" && mount --bind "$shared" "$scratch/$1/shared" &&
        echo "127.0.0.1 localhost $1" >"$scratch/$1/etc/hosts" && power_on "$1" && has_booted "$1"
}

# The sandbox stays, apart from /shared and from what "Repair over several nights" opens.
set_up_agent() {
    copy n1 /home/admin/cluster/hosts.bundle "$1" && on "$1" 'install -d -o baton-agent /srv/archive
        printf "[Service]\nReadWritePaths=/shared /srv/archive\n" | install -D -m 644 /dev/stdin /etc/systemd/system/baton-agent.service.d/override.conf
        systemctl daemon-reload; baton setup hosts.bundle'
}

cluster_is_set_up() {
    mkdir -m 777 "$shared" && each "$hosts" boot_host && on n1 'useradd -m admin' && admin 'init cluster n1=10.0.0.1' &&
        on n1 'batond setup /home/admin/cluster/n1.bundle' && each "$hosts" set_up_agent && admin 'setup cluster/admin.bundle'
}

agents_become_root() {
    each "$hosts" on 'install -D -m 644 -t /etc/systemd/system/baton-agent.service.d /usr/share/doc/baton/examples/as-root.conf
        systemctl daemon-reload && systemctl restart baton-agent'
}

# add HOSTS JOB FILE [OLD NEW]…: returns when each of the hosts has JOB.
add() (
    those=$1 job=$2
    shift 2
    recipe "$@" >"$scratch/jobs" || return 1
    for host in $those; do
        sed 's/cron: .*/cron: "@manual"/' "$scratch/jobs" >>"$scratch/$host/etc/baton/agent.yaml" &&
            on "$host" 'baton agent --config /etc/baton/agent.yaml --check --strict' || return 1
    done
    for host in $those; do
        within 60 prints "$host, up" admin "status $job" || return 1
    done
)

# spy PROGRAM PATTERN [SCRIPT]: the real program notes the start and the end of each call whose first argument matches.
# SCRIPT runs before the end.
spy() {
    install -m 666 /dev/null "$shared/calls" || return 1
    for host in $hosts; do
        install /dev/stdin "$scratch/$host/usr/local/bin/$1" <<END || return 1
#!/bin/sh
case \$1 in $2) ;; *) exec /usr/bin/$1 "\$@" ;; esac
echo "$host \$1" >>/shared/calls
/usr/bin/$1 "\$@"
status=\$?
${3:-}
echo "$host end" >>/shared/calls
exit \$status
END
    done
}

# calls_are PATTERN: all of them, in one line.
calls_are() {
    xargs <"$shared/calls" | tee /dev/stderr | grep -qxE "$1"
}

# history_says JOB PATTERN
history_says() {
    within 120 prints "$2" admin "history $1"
}

# fails JOB: a trigger of it runs, and fails.
fails() {
    admin "trigger $1 --wait" | tee /dev/stderr | grep -qE '^state\s+failed'
}

# ---- Defragment etcd ----

start_etcd() {
    cat >"$scratch/$1/etc/default/etcd" <<END
ETCD_NAME=$1
ETCD_INITIAL_CLUSTER=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380
ETCD_LISTEN_PEER_URLS=http://10.0.0.${1#n}:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://10.0.0.${1#n}:2380
ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
ETCD_ADVERTISE_CLIENT_URLS=http://10.0.0.${1#n}:2379
ETCD_ELECTION_TIMEOUT=5000
END
    on "$1" 'systemctl start --no-block etcd'
}

# etcd_size_is HOST COMPARISON
etcd_size_is() {
    on "$1" "[ \$(stat -c %s /var/lib/etcd/default/member/snap/db | tee /dev/stderr) $2 ]"
}

etcd_is_fragmented() {
    each "$three" start_etcd && within 120 on n1 'etcdctl endpoint health --cluster' && on n1 '
        for _ in 1 2 3 4 5 6; do head -c 1000000 /dev/zero | tr "\0" x | etcdctl put big; done
        etcdctl del big; etcdctl put kept yes
        etcdctl compact --physical "$(etcdctl get kept -w fields | sed -n "s/^.Revision. : //p")"' &&
        within 30 each "$three" etcd_size_is '-gt 5000000' && spy etcdctl defrag && add "$three" defrag defrag.yaml
}

etcd_leader() {
    on n1 'etcdctl endpoint status --cluster' | sed -n 's/^http:..10.0.0.\(.\):.* true, .*/n\1/p' | grep .
}

defrag_waits_for_a_member() {
    leader=$(etcd_leader) || return 1
    follower=$(echo "$three" | xargs -n 1 | grep -v "$leader" | head -n 1)
    on "$follower" 'systemctl stop etcd' && admin 'trigger defrag' || return 1
    for host in $three; do
        history_says "defrag@$host" declined || return 1
    done
    calls_are ''
}

leader_goes_last() {
    on "$follower" 'systemctl start etcd' && within 180 prints '3 of 3' admin 'status defrag' && leader=$(etcd_leader) &&
        calls_are "(n.) defrag \\1 end (n.) defrag \\2 end $leader defrag $leader end" && each "$three" etcd_size_is '-lt 1000000' &&
        each "$three" on 'etcdctl snapshot status /var/lib/baton-agent/etcd.db; etcdctl get kept | grep -x yes' &&
        each "$three" on 'systemctl stop etcd'
}

# ---- Repair over several nights: the hour is in a file, and each repair lasts until the morning ----

damage_archive() {
    on "$1" 'cd /srv/archive; seq 100000 >data; par2 create -q archive.par2 data
        echo damage | dd of=data bs=1 seek=5000 conv=notrunc; chown baton-agent ./*'
}

repair_waits_by_day() {
    each "$three" damage_archive && echo 12 | install -m 666 /dev/stdin "$shared/hour" && spy par2 repair 'echo 08 >/shared/hour' &&
        add "$three" repair repair.yaml 'date +%H' 'cat /shared/hour' && admin 'trigger repair' && day_follows 0
}

# day_follows COUNT: so many archives are whole, the other hosts have declined, and status has no problem.
day_follows() {
    within 120 repairs_are "$1" && admin 'status repair' || return 1
    for host in $three; do
        on "$host" 'seq 100000 | cmp - /srv/archive/data' >&2 && echo "$host"
    done | wc -l | grep -x "$1" && calls_are "((n.) repair \\2 end ?){$1}"
}

repairs_are() {
    for host in $three; do
        admin "history repair@$host"
    done | tee /dev/stderr >"$scratch/history"
    [ "$(grep -c succeeded "$scratch/history")" = "$1" ] && [ "$(grep -c 'open.*declined' "$scratch/history")" = $((3 - $1)) ]
}

one_host_is_repaired_each_night() {
    for night in 1 2 3; do
        echo 00 >"$shared/hour" && day_follows "$night" || return 1
    done
    prints '3 of 3' admin 'status repair'
}

# ---- Dump and vacuum PostgreSQL ----

# sql HOST DATABASE STATEMENT
sql() {
    enter "$1" runuser -l postgres -c "psql -At -v ON_ERROR_STOP=1 -d $2 -c \"$3\"" </dev/null
}

# follow HOST PRIMARY: makes it a replica.
follow() {
    on "$1" "data=\$(echo /var/lib/postgresql/*/main); rm -r \$data
        runuser -l postgres -c \"pg_basebackup -h 10.0.0.${2#n} -D \$data --write-recovery-conf --checkpoint fast\"; $pg_ctl start"
}

replica_is_set_up() {
    pg_ctl='pg_ctlcluster $(ls /etc/postgresql) main'
    each 'n1 n2' on 'install -d -o postgres -m 700 /var/backups/postgresql
        pg_conftool set listen_addresses "*"; cd /etc/postgresql/*/main; echo "host replication postgres 10.0.0.0/24 trust" >>pg_hba.conf' &&
        on n1 "$pg_ctl start" && sql n1 postgres 'create database shop' &&
        sql n1 shop 'create table orders as select generate_series(1, 1000) as id' && follow n2 n1 && add 'n1 n2' vacuum postgresql.yaml
}

# vacuums_are HOST COUNT
vacuums_are() {
    within 60 prints "^$2\$" sql "$1" shop "select vacuum_count from pg_stat_user_tables where relname = 'orders'"
}

vacuum_waits_for_a_failed_dump() {
    on n2 'chmod 500 /var/backups/postgresql' && fails dump && admin 'trigger vacuum' && history_says vacuum dependency && vacuums_are n1 0
}

# dump_restores REPLICA PRIMARY: the replica has a whole dump.
dump_restores() {
    on "$1" 'cat /var/backups/postgresql/shop-???.dump' >"$shared/shop.dump" && sql "$2" postgres "create database from_$1" &&
        on "$2" "runuser -l postgres -c 'pg_restore --exit-on-error -d from_$1 /shared/shop.dump'" &&
        prints '^500500$' sql "$2" "from_$1" 'select sum(id) from orders'
}

vacuum_follows_the_dump() {
    on n2 'chmod 700 /var/backups/postgresql' && prints 'on n2' admin 'trigger dump --wait' && history_says vacuum 'n1.*succeeded' &&
        vacuums_are n1 1 && dump_restores n2 n1 && on n1 '[ -z "$(ls /var/backups/postgresql)" ]'
}

jobs_change_places() {
    on n1 "$pg_ctl stop" && on n2 "$pg_ctl promote" && follow n1 n2 && prints 'on n1' admin 'trigger dump --wait' &&
        prints 'on n2' admin 'trigger vacuum --wait' && vacuums_are n2 1 && dump_restores n1 n2
}

# ---- Back up with restic: a run lasts while /shared/hold exists ----

# restic_on HOST ARGUMENTS
restic_on() {
    on "$1" "/usr/bin/restic --repository-file /etc/restic/repository --password-file /etc/restic/password $2"
}

# n1 has two old snapshots of one day, with 3 MB each.
repository_is_set_up() {
    each "$three" on 'mkdir -m 700 /etc/restic; echo /shared/restic >/etc/restic/repository; echo test >/etc/restic/password' &&
        restic_on n1 init || return 1
    for hour in 10 11; do
        on n1 'head -c 3000000 /dev/urandom >/home/old' && restic_on n1 "backup --time '2020-01-01 $hour:00:00' /home/old" || return 1
    done
    on n1 'rm /home/old' && spy restic 'backup | forget' 'while [ -e /shared/hold ]; do sleep 0.1; done' && add "$three" backup restic.yaml
}

# snapshots_are HOST COUNT
snapshots_are() {
    [ "$(restic_on n1 "snapshots --host $1" | tee /dev/stderr | grep -cw "$1")" = "$2" ]
}

others_back_up_after_a_failure() {
    on n2 'echo wrong >/etc/restic/password' && fails backup@n2 && fails backup && snapshots_are n1 3 && snapshots_are n2 0 && snapshots_are n3 1 &&
        ! admin 'status backup' >"$scratch/status" && grep n2 "$scratch/status" && on n2 'echo test >/etc/restic/password'
}

prune_waits_for_a_backup() {
    : >"$shared/calls" && touch "$shared/hold" && admin 'trigger backup@n2' && within 60 calls_are 'n2 backup' && admin 'trigger prune' &&
        history_says prune group && calls_are 'n2 backup' && rm "$shared/hold" && history_says prune succeeded &&
        calls_are 'n2 backup n2 end (n.) forget \1 end'
}

backup_waits_for_a_prune() {
    : >"$shared/calls" && touch "$shared/hold" && admin 'trigger prune' && within 60 calls_are 'n. forget' && admin 'trigger backup@n3' &&
        history_says backup@n3 group && calls_are 'n. forget' && rm "$shared/hold" && within 120 calls_are '(n.) forget \1 end n3 backup n3 end'
}

repository_is_pruned() {
    snapshots_are n1 2 && [ "$(du -sk "$shared/restic" | tee /dev/stderr | cut -f 1)" -lt 5500 ] && restic_on n1 'check --read-data' &&
        prints '^n2$' restic_on n1 'dump --host n2 latest /etc/hostname' && within 60 admin 'status backup'
}

# ---- Canary and zones: a host's five minutes last until /shared/go-ZONE exists ----

# push STATUS TEXT: what /health responds.
push() {
    on n1 "cd /shared/site; echo 'server { listen 80; location /health { return $1 $2; } }' >site.conf
        git add .; git -c user.name=tests -c user.email=tests@baton.example commit -qm $2"
}

# serve TEXT…: one for each host.
serve() {
    [ "$(each "$hosts" on 'curl -s http://localhost/health; echo' | xargs | tee /dev/stderr)" = "$*" ]
}

sites_are_set_up() {
    on n1 'git init -q /shared/site' && push 200 old && on n1 'echo 0 >/etc/baton/zone' && each 'n2 n3' on 'echo 1 >/etc/baton/zone' &&
        on n4 'echo 2 >/etc/baton/zone' &&
        each "$hosts" on 'rm /etc/nginx/sites-enabled/default; git clone -q /shared/site /etc/nginx/conf.d; systemctl start nginx' &&
        add "$hosts" rollout rollout.yaml 'sleep 300' 'until test -e /shared/go-$(cat /etc/baton/zone); do sleep 0.1; done' \
            'verify_timeout: 1m' 'verify_timeout: 15s'
}

canary_stops_a_bad_change() {
    push 500 bad && admin 'trigger rollout' && within 60 serve bad old old old && touch "$shared/go-0" && history_says rollout@n1 unverified &&
        history_says rollout@n2 halted && serve bad old old old
}

zones_follow_the_fix() {
    push 200 new && admin 'trigger rollout@n1' && within 120 serve new new new old && history_says rollout@n4 stage && serve new new new old &&
        touch "$shared/go-1" && within 120 serve new new new new && touch "$shared/go-2" && history_says rollout@n4 succeeded &&
        within 60 admin 'status rollout'
}

step 'four hosts run a sandboxed agent' cluster_is_set_up
step 'etcd: three members have free space in their files' etcd_is_fragmented
step 'etcd: no host starts while a member is down' defrag_waits_for_a_member
step 'etcd: then the members shrink one at a time, the leader last' leader_goes_last
step 'repair: no host starts by day' repair_waits_by_day
step 'repair: each night repairs one archive, and the others wait without an alert' one_host_is_repaired_each_night
step 'the agents become root' agents_become_root
step 'PostgreSQL: a primary has a replica' replica_is_set_up
step 'PostgreSQL: the vacuum waits after a failed dump' vacuum_waits_for_a_failed_dump
step "PostgreSQL: the replica's dump restores, and the primary is vacuumed" vacuum_follows_the_dump
step 'PostgreSQL: after a failover, the jobs change places' jobs_change_places
step 'restic: three hosts share a repository' repository_is_set_up
step 'restic: one backup fails, and the others succeed' others_back_up_after_a_failure
step 'restic: the prune waits for a backup' prune_waits_for_a_backup
step 'restic: a backup waits for the prune' backup_waits_for_a_prune
step 'restic: old data is gone, and a file restores' repository_is_pruned
step 'canary: four hosts serve a site' sites_are_set_up
step 'canary: a bad change reaches no other host' canary_stops_a_bad_change
step 'canary: after the fix, each zone goes together, one after the other' zones_follow_the_fix
if [ "$failed" -gt 0 ]; then
    admin status 2>&1
    for host in $hosts; do
        on "$host" 'journalctl -o short-precise' >"$scratch-$host.log" 2>&1
    done
fi
halt_hosts
summary
