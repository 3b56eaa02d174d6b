#!/bin/sh
# Sets up hosts from the release archive, on Debian 11 with its glibc 2.31 and systemd 247: a node, a job host and an admin as
# docs/operations/install.md has them, then upgrades, and hosts without systemd. Ends with a line `N passed, N failed`.
#
#   tests/deploy/packages/setup.sh [FOLDER]    an unpacked archive; by default, deploy/archive.sh makes one
#
# Needs root, and the network to make the system. All else happens in namespaces of its own.
# shellcheck disable=SC2016 # much is expanded on the hosts
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
scratch=$root/build/packages-test/setup
debs=$scratch/debs
DEADLINE_SECONDS=900
# shellcheck source=tests/deploy/packages/support.sh
. "$here/support.sh"
# shellcheck source=tests/deploy/packages/systems.sh
. "$here/systems.sh"

# on HOST SCRIPT: as root. The HOST `admin` is an ordinary user on h1.
on() {
    case $1 in
    admin) enter h1 runuser -l admin -c "set -eu; $2" ;;
    *) enter "$1" PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin sh -euc "$2" ;;
    esac </dev/null
}

# ends CODE TEXT COMMAND…
ends() (
    code=$1 text=$2
    shift 2
    output=$("$@" 2>&1)
    status=$?
    printf '%s\n' "$output"
    [ "$status" = "$code" ] && printf '%s\n' "$output" | grep -qF -- "$text"
)

# In /srv: the archive, one whose programs have other bytes, and one whose server does not start. An ordinary user has unpacked them
# under umask 077.
prepare() {
    srv=$scratch/bullseye/srv
    stock_system bullseye && mkdir "$debs" || return 1
    for copy in old new broken; do
        cp -a "$1" "$srv/$copy" || return 1
    done
    for file in bin/baton lib/baton/server/batond; do
        echo >>"$srv/new/$file"
    done
    sed -i 's/^ExecStart=.*/& --no-such-flag/' "$srv/broken/lib/systemd/system/batond.service" &&
        chown -R 1000:1000 "$srv" && chmod -R go= "$srv"/* && touch "$debs/none.deb"
}

boot_hosts() {
    make_network && boot n1 10.0.0.1 "$scratch/bullseye" && boot h1 10.0.0.2 "$scratch/bullseye" &&
        on h1 'useradd -m -u 1000 admin' && on admin '/srv/old/baton init cluster n1=10.0.0.1 --notify-command "logger -t baton-alert"' &&
        copy h1 /home/admin/cluster/n1.bundle n1 && copy h1 /home/admin/cluster/hosts.bundle h1
}

admin_first() {
    ends 125 'baton itself is not installed' on admin '/srv/old/baton setup cluster/admin.bundle --wait 0' &&
        ends 77 'needs root' on admin '/srv/old/baton setup' && on h1 '[ ! -e /usr/local/bin/baton ]'
}

node() {
    on n1 'umask 077; tar -C /srv --transform="s/^old/baton-0-linux-any/" -I "gzip -1" -cf baton-0-linux-any.tar.gz old
        tar -xzf baton-*-linux-*.tar.gz && cd baton-*-linux-*/
        ./batond setup
        rm -r ../baton-*' && prints 'the cluster is ready' on n1 'batond setup n1.bundle' &&
        on n1 'systemctl is-enabled batond baton-notify
            [ -z "$(find /usr/local -path "*baton*" \( ! -user root -o ! -group root -o ! -perm -004 -o -perm /022 \))" ]'
}

job_host() {
    prints 'the agent of h1.* is up' on h1 'cp -a /srv/old unpacked; cd unpacked; ./baton setup ../hosts.bundle; rm -r ../unpacked' &&
        on h1 '[ -z "$(find /usr/local -name "batond*" -o -name server)" ] && ! id batond' &&
        ends 64 'usage: guard.sh' on admin /usr/local/bin/guard.sh &&
        prints 'accepts the token' on admin 'baton setup cluster/admin.bundle' &&
        on h1 'env -i PATH=/usr/bin:/bin sh -c "baton run as-in-cron --ttl 1m -- true"'
}

first_job() {
    on h1 'cat >>/etc/baton/agent.yaml <<END
  - job: hello
    every: 2s
    shell: echo hello
  - job: long
    cron: "@manual"
    shell: touch begun; until [ -e go ]; do sleep 0.1; done; rm begun go; echo done >>ends
END' && within 60 on admin 'baton history hello | grep succeeded'
}

start_long_job() {
    within 60 on admin 'baton trigger long' && within 60 on h1 '[ -e /var/lib/baton-agent/begun ]'
}

# end_long_job NUMBER: which is its run of that number.
end_long_job() {
    on h1 'touch /var/lib/baton-agent/go' && within 60 on h1 "[ \$(wc -l </var/lib/baton-agent/ends) = $1 ]" &&
        within 60 on admin 'baton history long | grep -c succeeded | grep -x '"$1"
}

runs() {
    echo "$(property n1 batond InvocationID) $(property n1 baton-notify InvocationID) $(property h1 baton-agent InvocationID)"
}

repeat() {
    before=$(runs)
    prints 'local: unchanged' on n1 '/srv/old/batond setup n1.bundle' && prints 'local: unchanged' on h1 '/srv/old/baton setup' &&
        on n1 'batond setup n1.bundle' && on h1 'baton setup hosts.bundle' && [ "$(runs)" = "$before" ]
}

# runs_installed HOST UNIT
runs_installed() {
    prints '^/usr/local/[^ ]*$' on "$1" "readlink /proc/$(property "$1" "$2" MainPID)/exe"
}

upgrade() {
    start_long_job && prints 'restarted batond' on n1 '/srv/new/baton setup' &&
        prints 'restarted baton-agent' on h1 '/srv/new/baton setup hosts.bundle' &&
        runs_installed n1 batond && runs_installed n1 baton-notify && runs_installed h1 baton-agent && end_long_job 1
}

# Setup is killed when the files are in place and nothing is restarted yet.
interrupted() {
    on n1 'mkdir mock; printf "#!/bin/sh\n[ \$1 != daemon-reload ] || kill -9 \$PPID\nexec /bin/systemctl \"\$@\"\n" >mock/systemctl
        chmod +x mock/systemctl' && ends 137 'installed baton' on n1 'PATH=/root/mock:$PATH /srv/old/batond setup || exit' &&
        prints 'restarted batond' on n1 '/srv/old/batond setup' && runs_installed n1 batond
}

failed_upgrade() {
    ends 1 'batond failed to restart' on n1 '/srv/broken/batond setup' && prints 'restarted batond' on n1 '/srv/new/batond setup' &&
        within 60 on admin 'baton health'
}

# As before systemd 244.
restart_would_end_jobs() {
    on h1 'mkdir /etc/systemd/system/baton-agent.service.d; cd /etc/systemd/system/baton-agent.service.d
        printf "[Service]\nRestartKillSignal=SIGTERM\n" >term.conf; systemctl daemon-reload' &&
        start_long_job && prints 'has jobs running' on h1 '/srv/old/baton setup' && end_long_job 2 &&
        within 60 prints 'restarted baton-agent' on h1 '/srv/old/baton setup'
}

# A copy of the package's unit names /usr/bin/baton. It stays for the uninstall.
own_unit() {
    on n1 'sed "s|/usr/local/bin|/usr/bin|" /usr/local/lib/systemd/system/baton-notify.service >/etc/systemd/system/baton-notify.service
        systemctl disable baton-notify; systemctl enable baton-notify' && prints 'restarted baton-notify' on n1 '/srv/old/baton setup'
}

adopt() {
    on h1 'mkdir -p /etc/cron.d; echo "0 3 * * * root echo nightly" >/etc/cron.d/nightly' &&
        ends 1 'would depend on the unpacked archive' on h1 '/srv/old/baton adopt --apply --force /etc/cron.d/nightly:1' &&
        on h1 'baton adopt --apply --force /etc/cron.d/nightly:1' && prints 'restarted baton-cron' on h1 '/srv/new/baton setup' &&
        runs_installed h1 baton-cron && ends 1 'adopt --undo' on h1 'baton setup --uninstall' && on h1 'baton adopt --undo'
}

# The header of /bin/sh names another machine, as it would under an emulator.
other_architecture() {
    ends 1 'another architecture' on h1 'cp /bin/sh sh; printf "\363" | dd of=sh bs=1 seek=18 conv=notrunc
        unshare -m sh -c "mount --bind sh /bin/sh; exec /srv/old/baton setup"'
}

uninstall() {
    on "$1" 'baton setup --uninstall; [ -z "$(find /usr/local /usr/bin /usr/sbin /etc/systemd/system/*.wants -name "*baton*")" ]; [ -e /etc/baton/ca.pem ]
        ! systemctl list-units --state=active "baton*" | grep baton'
}

# Debian builds BusyBox without these two applets, so mocks take its options.
BUSYBOX='cd /usr/sbin; rm -f /bin/systemd-sysusers adduser addgroup; mv useradd groupadd usermod /opt
cat >addgroup <<\END
#!/bin/sh
[ "$1" != -S ] || exec /opt/groupadd -r "$2"
exec /opt/usermod -aG "$2" "$1"
END
cat >adduser <<\END
#!/bin/sh
[ "$1 $2 $3 $5 $6 $8" = "-S -D -G -H -h -s" ] && exec /opt/useradd -r -g "$4" -d "$7" -s "$9" "${10}"
END
chmod +x adduser addgroup'

# without_systemd NAME SCRIPT: the script removes tools that create users.
without_systemd() {
    layer "$1" "$scratch/bullseye" && systemd-nspawn -q -D "$scratch/$1" --register=no --keep-unit --private-network --pipe sh -euc "$2"'
        cd /root; /srv/old/baton init cluster n1=127.0.0.1; mv /srv/old unpacked
        PATH=/usr/bin:/bin unpacked/batond setup cluster/n1.bundle | grep "Start it with: /usr/local/sbin/batond service$"
        rm -r unpacked
        id -nG baton-agent | grep -w "baton$"; id -nG baton-notify | grep -w "baton$"
        /usr/local/sbin/batond service 2>log &
        batond setup cluster/n1.bundle --wait 60s
        [ "$(stat -c %U /var/lib/baton/identity)" = batond ]; kill $!' </dev/null
}

case ${1:-} in
--prepare)
    mount_scratch || exit 1
    check 'Debian 11 is made' prepare "$2"
    [ "$failed" -eq 0 ] && exec unshare --net "$here/setup.sh" --hosts
    ;;
--hosts)
    trap halt_hosts EXIT
    step 'two hosts boot, and a user makes the bundles' boot_hosts
    step 'a user installs no programs, and is told so' admin_first
    step 'a node is set up, and runs without the unpacked folder' node
    step 'a job host gets no server, and the admin connects' job_host
    step 'a first job runs' first_job
    step 'a repeat restarts nothing' repeat
    step 'an upgrade restarts all units and leaves a job running' upgrade
    step 'a repeat completes an interrupted upgrade' interrupted
    step 'another archive mends a failed upgrade' failed_upgrade
    step 'an agent whose restart would end its jobs is restarted once idle' restart_would_end_jobs
    step "a unit that names the package's path is upgraded too" own_unit
    step "adopt's unit runs the installed program, and is upgraded" adopt
    step 'an archive of another architecture is refused' other_architecture
    step 'uninstall stops and removes all' each 'h1 n1' uninstall
    check 'without systemd, useradd creates the users' without_systemd shadow 'rm /bin/systemd-sysusers'
    check "without useradd, a mock of BusyBox's adduser does" without_systemd busybox "$BUSYBOX"
    ;;
*)
    [ "$(id -u)" -eq 0 ] || { echo 'setup from the archive is tested as root only' && exit 77; }
    folder=${1:-$("$root/deploy/archive.sh" | tail -n 1)}
    mkdir -p "$scratch"
    exec timeout -k 5 "$DEADLINE_SECONDS" unshare --mount --pid --fork --kill-child --mount-proc "$here/setup.sh" --prepare "$folder"
    ;;
esac
summary
