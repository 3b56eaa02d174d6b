#!/bin/sh
# The jobs of docs/guides/recipes.md and deploy/recipes, taken from there, on four packaged hosts under systemd with the real programs.
# Triggers replace the timetables, and each call of `recipe` lists what else differs. reboots.sh has whole rounds of patches.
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
            etcd-server etcd-client postgresql restic par2 nginx git curl haproxy socat openssh-server dnf dnf-plugins-core rpm createrepo-c
        systemctl disable etcd postgresql nginx haproxy ssh' >"$scratch/log" 2>&1 || { tail "$scratch/log" && exit 1; }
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

# The sandbox stays, apart from /shared and from what repair.yaml opens.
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

# agent_logs HOST PATTERN
agent_logs() {
    within 120 prints "$2" on "$1" 'journalctl -u baton-agent'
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

# ---- Take a host out of haproxy: n1 balances over n2 and n3, and requests their page all the time ----

balancer_is_set_up() {
    cat >>"$scratch/n1/etc/haproxy/haproxy.cfg" <<END
listen web
    bind 127.0.0.1:8000
    retries 0
    server n2 10.0.0.2:80 check inter 500 fall 1 rise 6
    server n3 10.0.0.3:80 check inter 500 fall 1 rise 6
    timeout check 10s
END
    on n1 'useradd -m -G haproxy deploy; ssh-keygen -q -t ed25519 -N "" -f /shared/key
        install -D -m 644 /shared/key.pub /home/deploy/.ssh/authorized_keys; systemctl start ssh haproxy' &&
        cp "$root/deploy/recipes/balancer" "$shared" &&
        each 'n2 n3' on 'install /shared/balancer /usr/local/bin; echo 10.0.0.1 lb >>/etc/hosts
            install -D -m 600 /shared/key .ssh/id_ed25519; ssh-keyscan -T 60 lb >.ssh/known_hosts
            printf "[Service]\nExecStartPre=sleep 2\n" | install -D -m 644 /dev/stdin /etc/systemd/system/nginx.service.d/slow.conf
            systemctl daemon-reload' && add 'n2 n3' restart haproxy.yaml &&
        on n1 'systemd-run --unit visitor sh -c "while sleep 0.2; do curl -fsS -m 30 localhost:8000/health; echo; done >/shared/visits 2>&1"'
}

# server_is HOST PATTERN: of haproxy's operational and administrative state. 2 0 is up and ready, and an 8 is drained.
server_is() {
    within 60 prints " $1 [0-9.]+ $2 " on n1 'echo show servers state | socat - /run/haproxy/admin.sock'
}

servers_restart() {
    admin 'trigger restart --wait' && each 'n2 n3' server_is '2 0'
}

healthy_host_goes_back() {
    on n2 'printf "[Unit]\nRefuseManualStop=yes\n" >/etc/systemd/system/nginx.service.d/refuse.conf; systemctl daemon-reload' &&
        fails restart@n2 && server_is n2 '2 0' && on n2 'rm /etc/systemd/system/nginx.service.d/refuse.conf; systemctl daemon-reload'
}

broken_host_stays_out() {
    on n2 'echo nonsense >/etc/nginx/conf.d/broken.conf' && fails restart@n2 && agent_logs n2 'on_failure failed' && server_is n2 '0 8' &&
        on n2 'rm /etc/nginx/conf.d/broken.conf' && admin 'trigger restart@n2 --wait' && server_is n2 '2 0'
}

no_request_failed() {
    on n1 'systemctl stop visitor' && [ "$(sort -u "$shared/visits" | tee /dev/stderr)" = new ]
}

# ---- Patch and reboot: what apt does on n3 ----

# publish VERSION: a kernel, and a program with a configuration file that needs its library in the same version.
publish() {
    echo "version $1" | install -D -m 644 /dev/stdin "$scratch/deb/shop/etc/shop.conf" &&
        echo /etc/shop.conf | install -D -m 644 /dev/stdin "$scratch/deb/shop/DEBIAN/conffiles" &&
        printf '#!/bin/sh\n[ -z "$KILL_DPKG" ] || kill -9 $PPID\n' | install /dev/stdin "$scratch/deb/shop/DEBIAN/preinst" &&
        cp "$scratch/deb/shop/DEBIAN/preinst" "$scratch/deb/shop/DEBIAN/postinst" &&
        publish_deb "$shared/debs" libshop "$1" && publish_deb "$shared/debs" shop "$1" "Depends: libshop (= $1)" &&
        publish_deb "$shared/debs" "linux-image-1.0.0-$1-test" "$1" &&
        publish_deb "$shared/debs" linux-image-test "$1" "Depends: linux-image-1.0.0-$1-test"
}

# is_patched VERSION: and the edited file is kept.
is_patched() {
    prints "^ii +shop +$1 " on n3 'dpkg -l shop' && on n3 '[ -z "$(dpkg --audit)" ]; grep -x edited /etc/shop.conf'
}

apt_is_set_up() {
    publish 1 && use_repository n3 /shared/debs &&
        on n3 'apt-get -q install shop linux-image-test; echo edited >/etc/shop.conf; echo 1 >/etc/baton/stage
            sed -i /Assume-Yes/d /etc/apt/apt.conf.d/*' &&
        add n3 patch patch.yaml pg_isready true 'pause: 1m' 'pause: 1s' 'retry_delay: 30s' 'retry_delay: 3s'
}

# The upgrade restarts the agent.
baton_upgrades_itself() {
    newer_packages "$shared/debs" && publish 2 && admin 'trigger patch --wait' && is_patched 2 &&
        on n3 'dpkg-query -W baton batond | grep -c "\.1$" | grep -x 2' && agent_logs n3 'msg=stopping signal=SIGUSR1 running=1' &&
        [ "$(admin 'runs patch@n3' | tee /dev/stderr | grep -cw n3)" = 1 ]
}

# apt_waits VERSION LOCK
apt_waits() {
    publish "$1" && hold_lock n3 "$2" && begin "patch-$1" admin 'trigger patch --wait' && agent_logs n3 "Could not get lock $2" &&
        on n3 'systemctl stop other-apt' && end "patch-$1" && is_patched "$1"
}

# upgrade_is_finished VERSION SCRIPT: the script leaves dpkg interrupted.
upgrade_is_finished() {
    publish "$1" && ! on n3 "cd /shared/debs; $2" && prints 'dpkg was interrupted' on n3 '! apt-get -y upgrade' &&
        admin 'trigger patch --wait' && is_patched "$1"
}

broken_package_fails() {
    printf '#!/bin/sh\nexit 1\n' >"$scratch/deb/shop/DEBIAN/postinst" && publish_deb "$shared/debs" shop 7.1 && fails patch@n3 &&
        publish 8 && admin 'trigger patch@n3 --wait' && is_patched 8
}

two_kernels_are_left() {
    [ "$(on n3 'dpkg -l "linux-image-1*"' | awk '$1 == "ii" { print $3 }' | xargs | tee /dev/stderr)" = '7 8' ]
}

# check_names JOB TEXT: the job fails, and status quotes this output.
check_names() {
    fails "$1" && ! admin "status $1" >"$scratch/status" && tee /dev/stderr <"$scratch/status" | grep -q "$2"
}

# The new shop needs the installed libshop removed.
kept_back_package_is_reported() {
    admin 'trigger patch-check --wait' && publish_deb "$shared/debs" libshop2 9 'Breaks: libshop' 'Replaces: libshop' &&
        publish_deb "$shared/debs" shop 9 'Depends: libshop2' && admin 'trigger patch --wait' && is_patched 8 &&
        check_names patch-check 'apt keeps back: shop' && admin 'status patch'
}

# First the package itself is held, although it can't be upgraded anyway. Then only its library is.
apt_hold_is_fine() {
    on n3 'apt-mark hold shop' && admin 'trigger patch-check --wait' && on n3 'apt-mark unhold shop; apt-mark hold libshop' &&
        publish 10 && admin 'trigger patch --wait' && is_patched 8 && admin 'trigger patch-check --wait'
}

# ---- With dnf: on n4 ----

# publish_rpm NAME VERSION [TAG]
publish_rpm() {
    printf '%s\n' "Name: $1" "Version: $2" 'Release: 1' 'Summary: test' 'License: none' 'BuildArch: noarch' "${3:-}" %description %files >"$shared/spec" &&
        on n4 'rpmbuild --quiet -bb --define "_rpmdir /shared/rpms" /shared/spec; createrepo_c -q /shared/rpms'
}

# Debian's dnf-plugins-core also enables the plugin `local`, whose repository doesn't exist. `best` is RHEL's default.
dnf_is_set_up() {
    publish_rpm shop 1 && on n4 'echo 1 >/etc/baton/stage; mkdir -p /etc/yum.repos.d; sed -i "s/^enabled.*/enabled = false/" /etc/dnf/plugins/local.conf
        printf "[test]\nname=test\nbaseurl=file:///shared/rpms\ngpgcheck=0\n" >/etc/yum.repos.d/test.repo; dnf install -y shop
        printf "[main]\nbest=True\n" >/etc/dnf/dnf.conf' &&
        add n4 dnf dnf.yaml 'job: patch' 'job: dnf' 'job: patch' 'job: dnf' pg_isready true 'retry_delay: 30s' 'retry_delay: 1s' \
            'retry_delay: 30s' 'retry_delay: 1s' 'pause: 1m' 'pause: 1s'
}

# n4 would stay off after a reboot.
dnf_upgrades() {
    publish_rpm shop 2 && admin 'trigger dnf --wait' && on n4 'dnf list --installed shop-2'
}

dnf_retries_a_download() {
    rpm=$shared/rpms/noarch/shop-3-1.noarch.rpm
    publish_rpm shop 3 && mv "$rpm" "$rpm.away" && begin download admin 'trigger dnf --wait' && agent_logs n4 'shop-3-1.noarch.rpm' &&
        mv "$rpm.away" "$rpm" && end download && on n4 'dnf list --installed shop-3'
}

skipped_package_is_reported() {
    admin 'trigger dnf-check --wait' && publish_rpm shop 4 'Requires: missing' && admin 'trigger dnf --wait' &&
        check_names dnf-check 'nothing provides missing' && admin 'status dnf'
}

dnf_hold_is_fine() {
    on n4 'echo excludepkgs=shop >>/etc/dnf/dnf.conf' && admin 'trigger dnf-check --wait'
}

# dnf_fails_without PATH REASON
dnf_fails_without() {
    on n4 "mv $1 $1.away" && fails dnf@n4 && history_says dnf@n4 "$2" && on n4 "mv $1.away $1"
}

dnf_reboots() {
    nspawn=$(ps -o ppid= "$(cat "$scratch/n4.leader")" | xargs)
    publish_rpm glibc 1 && on n4 'dnf install -y --refresh glibc' && publish_rpm glibc 2 && begin dnf admin 'trigger dnf@n4 --wait' &&
        within 120 test ! -e "/proc/$nspawn/exe" && power_on n4 && end dnf &&
        admin 'trigger dnf --wait' && on n4 'dnf list --installed glibc-2'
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
step 'haproxy: two hosts serve a visitor' balancer_is_set_up
step 'haproxy: both restart, and are back' servers_restart
step 'haproxy: after a failure, a healthy host goes back' healthy_host_goes_back
step 'haproxy: a broken host stays out until it is repaired' broken_host_stays_out
step 'haproxy: no request has failed' no_request_failed
step 'apt: a host has a kernel and an edited configuration file' apt_is_set_up
step "apt: the job upgrades baton's own packages, and runs once" baton_upgrades_itself
step 'apt: it waits for the lock of the lists' apt_waits 3 /var/lib/apt/lists/lock
step 'apt: it waits for the lock of the downloads' apt_waits 4 /var/cache/apt/archives/lock
step "apt: it waits for dpkg's lock" apt_waits 5 /var/lib/dpkg/lock-frontend
step 'apt: it finishes after dpkg was killed while unpacking' upgrade_is_finished 6 'KILL_DPKG=1 dpkg --unpack libshop.deb shop.deb'
step 'apt: it finishes after dpkg was killed while configuring' upgrade_is_finished 7 \
    'dpkg --unpack libshop.deb shop.deb; KILL_DPKG=1 dpkg --force-confold --configure -a'
step 'apt: a broken package fails the turn, and its next version installs' broken_package_fails
step 'apt: two of eight kernels are left' two_kernels_are_left
step 'apt: a kept-back package fails the check, and not the turn' kept_back_package_is_reported
step 'apt: a hold fails neither' apt_hold_is_fine
step 'dnf: a host has an RPM' dnf_is_set_up
step 'dnf: its upgrade causes no reboot' dnf_upgrades
step 'dnf: a failed download is retried' dnf_retries_a_download
step 'dnf: a skipped package fails the check, and not the turn' skipped_package_is_reported
step 'dnf: an excluded package passes the check' dnf_hold_is_fine
step 'dnf: a missing repository fails the turn' dnf_fails_without /shared/rpms 'exit.code'
step 'dnf: a missing plugin fails the turn without a reboot' dnf_fails_without /usr/lib/python3/dist-packages/dnf-plugins/needs_restarting.py unverified
step 'dnf: a new glibc causes one reboot' dnf_reboots
if [ "$failed" -gt 0 ]; then
    admin status 2>&1
    for host in $hosts; do
        on "$host" 'journalctl -o short-precise' >"$scratch-$host.log" 2>&1
    done
fi
halt_hosts
summary
