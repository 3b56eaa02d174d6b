#!/bin/sh
# A part of run.sh, in a network of its own: five clean hosts under systemd, of SUITE and of Debian 13, go through
# docs/operations/install.md in at most 15 commands. Then certificates are renewed, a token is rotated, a node is added and the CA is
# replaced, under load.
#
#   bundles.sh SYSTEMS SUITE
# shellcheck disable=SC2016 # much is expanded on the hosts
set -u
systems=$1
suite=$2
root=$(cd "$(dirname "$0")/../../.." && pwd)
scratch=$systems/bundles
debs=$root/build/packages
# shellcheck source=tests/deploy/packages/support.sh
. "$root/tests/deploy/packages/support.sh"
# shellcheck source=tests/deploy/packages/systems.sh
. "$root/tests/deploy/packages/systems.sh"
mkdir "$scratch" && make_network || exit 1
nodes='n1 n2 n3'
job_hosts='h1 h2'
cluster=/home/admin/cluster

# on HOST SCRIPT: as root, with no variable of baton's. The HOST `admin` is an ordinary user on n1.
on() {
    case $1 in
    admin) enter n1 runuser -l admin -c "set -eu; $2" ;;
    *) enter "$1" sh -euc "$2" ;;
    esac </dev/null
}

# counted HOST COMMAND: one command of the install page, which shows the nodes' command for n1.
counted() {
    page=$(sed "s/setup n1.bundle/setup $1.bundle/" "$root/docs/operations/install.md" | tr '\n' '|')
    case $page in
    *"|$(echo "$2" | tr '\n' '|')"*) echo "$1" >>"$scratch/counted" && on "$@" ;;
    *) echo "install.md does not have: $2" && return 1 ;;
    esac
}

copy_bundle() {
    case $1 in
    n*) copy n1 "$cluster/$1.bundle" "$1" ;;
    *) copy n1 "$cluster/hosts.bundle" "$1" ;;
    esac
}

# ---- the install page ----

hosts_boot() {
    boot n1 10.0.0.1 "$systems/$suite" && boot n2 10.0.0.2 "$systems/trixie" && boot n3 10.0.0.3 "$systems/$suite" &&
        boot h1 10.0.0.11 "$systems/trixie" && boot h2 10.0.0.12 "$systems/$suite" && on n1 'useradd -m admin' &&
        each "$nodes $job_hosts" on '! grep -rs backports /etc/apt/sources.list /etc/apt/sources.list.d'
}

packages_install() {
    begin job_hosts each "$job_hosts" counted 'apt install ./baton_*.deb'
    each "$nodes" counted 'apt install ./batond_*.deb ./baton_*.deb' && end job_hosts
}

bundles_are_made() {
    counted admin "baton init cluster n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --notify-command 'logger -t baton-alert'" &&
        each "$nodes $job_hosts" copy_bundle
}

nodes_start() {
    prints 'n1 is up; waiting for n2, n3' counted n1 'batond setup n1.bundle' &&
        prints 'n2 is up; waiting for n3' counted n2 'batond setup n2.bundle' &&
        prints 'n3 is up; the cluster is ready' counted n3 'batond setup n3.bundle'
}

clients_connect() {
    each "$job_hosts" counted 'baton setup hosts.bundle' && counted admin 'baton setup cluster/admin.bundle' &&
        prints 'cluster ok' counted admin 'baton status' && on admin 'baton hosts | grep h1; baton hosts | grep h2'
}

# journals HOSTS OPTIONS
journals() {
    each "$1" on "journalctl -q $2"
}

job_runs() {
    each "$job_hosts" on "$(
        cat <<'END'
cat >>/etc/baton/agent.yaml <<'EOF'
  - job: hello
    every: 10s
    shell: echo hello
  - job: broken
    every: 10s
    shell: echo disk full; exit 1
EOF
END
    )" && within 60 prints 'job ended.*schedule=hello.*outcome=succeeded' journals "$job_hosts" '-u baton-agent'
}

# The exit code says that a job is failing.
status_shows_failure() {
    on admin 'baton status' | tee /dev/stderr | grep -q 'broken.*failing.*baton logs broken'
}

few_commands() {
    [ "$(wc -l <"$scratch/counted" | tee /dev/stderr)" -le 15 ]
}

group_reads_token() {
    on h1 'useradd -G baton member; runuser -u member -- baton run by-member --ttl 1m -- true
        ! runuser -u nobody -- test -r /etc/baton/client-token'
}

# ---- day two, under load ----

processes() {
    each 'n1 n2 n3' on 'systemctl show -P MainPID batond' && each "$job_hosts" on 'systemctl show -P MainPID baton-agent'
}

# notes NAME: the lines that the load has written to this file, on both job hosts.
notes() {
    cat "$scratch"/h[12]/var/lib/baton-agent/"$1" 2>/dev/null
}

# has_notes NAME COUNT
has_notes() {
    [ "$(notes "$1" | wc -l)" -ge "$2" ]
}

load_advances() {
    within 60 has_notes ticks $(($(notes ticks | wc -l) + 2)) && within 60 has_notes requests $(($(notes requests | wc -l) + 10))
}

# A frequent job, one that holds its lease throughout, and on each host one `baton run` after the other.
load_starts() {
    for host in $job_hosts; do
        cat >>"$scratch/$host/etc/baton/agent.yaml" <<'END'
  - {schedule: tick, every: 2s, window: 5m, ttl: 1m, shell: 'date -d "$BATON_PLANNED_AT" +%s >>ticks'}
  - schedule: long
    every: 2s
    ttl: 40s
    shell: '[ -e last ] || { echo began >>long; until [ -e end ]; do sleep 0.5; done; echo ended >>long; }'
END
        on "$host" 'baton agent --config /etc/baton/agent.yaml --check' || return 1
        begin "load-$host" on "$host" 'cd /var/lib/baton-agent
            until [ -e last ]; do
                baton run "load-$(hostname)" --ttl 1m -- touch ran
                rm ran
                echo >>requests
                sleep 0.1
            done'
    done
    processes >"$scratch/processes" && within 60 has_notes long 1 && load_advances
}

set_up() {
    copy_bundle "$1" && case $1 in
    n*) on "$1" "batond setup $1.bundle" ;;
    *) on "$1" 'baton setup hosts.bundle' ;;
    esac
}

set_up_all() {
    each "$nodes $job_hosts" set_up && on admin 'baton setup cluster/admin.bundle' && load_advances
}

served_serial() {
    nsenter -n -t "$(cat "$scratch/h1.leader")" openssl s_client -connect "$(cat "$scratch/$1.address"):7420" </dev/null 2>/dev/null |
        openssl x509 -noout -serial
}

serves_new_certificate() {
    serial=$(served_serial "$1") && ! grep -x "$serial" "$scratch/serials" &&
        [ "$serial" = "$(openssl x509 -noout -serial -in "$scratch/$1/etc/baton/node.pem")" ]
}

renews() {
    each "$nodes" served_serial >"$scratch/serials" && on admin 'baton bundle renew cluster' && each "$nodes" set_up &&
        within 30 each "$nodes" serves_new_certificate && load_advances
}

rotates() {
    each "$job_hosts" on 'cp /etc/baton/client-token old-token' && on admin 'baton bundle rotate cluster hosts' && set_up_all &&
        each "$job_hosts" on 'baton list --token-file old-token; ! cmp -s /etc/baton/client-token old-token'
}

adds_node() {
    boot n4 10.0.0.4 "$systems/installed.upper" "$systems/$suite" && on admin 'baton bundle add-node cluster n4=10.0.0.4' || return 1
    nodes="n4 $nodes"
    set_up_all && within 30 prints '^n4\s+(follower|leader)\s+ok' on h1 'baton cluster' && on h1 'grep 10.0.0.4 /etc/baton/client.env'
}

replaces_ca() {
    on admin 'baton bundle replace-ca cluster' && set_up_all &&
        each "$nodes $job_hosts" on "cmp /etc/baton/ca.pem - <<'END'
$(cat "$scratch/n1$cluster/ca.pem")
END"
}

no_request_failed() {
    each "$job_hosts" on 'touch /var/lib/baton-agent/last' && end load-h1 && end load-h2 && processes | diff "$scratch/processes" -
}

each_firing_ran_once() {
    notes ticks | sort -n | tee /dev/stderr | awk 'NR > 1 && $1 != last + 2 { exit 1 } { last = $1 } END { if (NR < 8) exit 1 }'
}

no_job_suffered() {
    each "$job_hosts" on 'touch /var/lib/baton-agent/end' || return 1
    within 30 each_firing_ran_once && within 30 has_notes long 2 && [ "$(notes long | xargs)" = 'began ended' ] &&
        ! journals "$job_hosts" '-u baton-agent' | grep 'job ended' | grep -v -e schedule=broken -e outcome=succeeded
}

# Setup refuses while a job runs on the host.
binds_host() {
    on admin 'baton bundle add-host cluster web' && each "$nodes" set_up && copy n1 "$cluster/web.bundle" h2 &&
        within 60 prints 'baton host rm h2' on h2 'baton setup web.bundle' &&
        prints '^h2\s+stopped' on admin 'baton hosts' && on admin 'baton host rm h2' && prints '^web\s+up' on admin 'baton hosts' &&
        ! journals h2 '-u baton-agent' | grep reason=denied
}

# The old address is gone before the setup, and the other nodes are not set up.
moves_node() {
    leader=$(cat "$scratch/n3.leader")
    nsenter -n -t "$leader" ip address flush dev eth0 && nsenter -n -t "$leader" ip address add 10.0.0.33/24 dev eth0 &&
        on admin 'baton bundle move-node cluster n3=10.0.0.33' && prints 'restarted batond' set_up n3 && set_up h1 &&
        within 30 prints '^n3\s+(follower|leader)\s+ok' on h1 'baton cluster'
}

# ---- docs/guides/jobs.md and docs/operations/backup.md ----

# runs_as_copied PAGE FILE JOB: in the sandbox of h1's agent.
runs_as_copied() {
    saved_block "$1" "$2" | grep '^  ' >>"$scratch/h1/etc/baton/agent.yaml" && on h1 'systemctl reload baton-agent' &&
        within 60 on admin "baton schedule get $3" && on admin "baton trigger $3 --wait"
}

job_is_limited() {
    install -D /dev/stdin "$scratch/h1/srv/shop/bin/compress" <<'END' || return 1
#!/bin/sh
[ "$(nice) $(ionice) $(nproc)" = '19 idle 1' ]
END
    on h1 'systemctl set-property baton-agent CPUWeight=20 CPUQuota=200% IOWeight=20' &&
        runs_as_copied docs/guides/jobs.md compress.yaml compress
}

job_backs_up() {
    copy n1 /home/admin/.config/baton/admin-token h1 && on h1 'install -m 640 -g baton-agent admin-token /etc/baton/backup-token' &&
        runs_as_copied docs/operations/backup.md backup.yaml cluster-backup && on h1 'ls /var/lib/baton-agent/backups/*.backup'
}

backs_up() {
    on admin '/usr/share/doc/batond/examples/backup.sh . 14' && cp "$scratch"/n1/home/admin/baton-*.backup "$scratch/n1/root"
}

# n2 first gets its old bundle by mistake, and waits to bootstrap.
restores() {
    backs_up && each "$nodes" on 'systemctl stop batond; find /var/lib/baton -mindepth 1 -delete' &&
        prints 'n2 is up; waiting' set_up n2 &&
        on n1 'cat baton-*.backup | runuser -u batond -- batond restore --from - --data-dir /var/lib/baton --node n1 --cluster n1=10.0.0.1' &&
        set_up n1 && on admin 'baton bundle replace-node cluster n2' && prints 'has joined as a voter' set_up n2 &&
        prints succeeded on h1 'baton runs by-member'
}

step 'five clean hosts boot, without backports' hosts_boot
step 'the same packages install on each' packages_install
step 'init makes the bundles, and each host gets one' bundles_are_made
step 'each node says which others it waits for' nodes_start
step 'job hosts and the admin connect' clients_connect
step 'the agents run a job' job_runs
step 'a notification is delivered' within 90 prints 'Job broken is failing' journals "$nodes" '-t baton-alert'
step 'status shows the failing job' status_shows_failure
step 'that took at most 15 commands' few_commands
step 'only the group baton can use the token' group_reads_token
step 'the load starts' load_starts
step 'certificates are renewed, and served' renews
step 'a token is rotated' rotates
step 'a node is added' adds_node
step 'the CA is replaced' replaces_ca
step 'no request failed, and no node or agent restarted' no_request_failed
step 'no job was lost, killed or repeated' no_job_suffered
step 'a job runs with lower priorities, on one CPU' job_is_limited
step 'the nightly job takes a backup' job_backs_up
step 'a running agent gets a bound token and a new name' binds_host
step 'a node moves to another address' moves_node
step 'a backup is restored' restores
[ "$failed" -eq 0 ] || journals "$nodes $job_hosts" '-n 15 -u "baton*"'
halt_hosts
summary
