#!/bin/sh
# The manual's jobs that need more than the sandbox of baton-agent.service gives: mail through Exim and Postfix, sudo, and a backup
# to /srv. Each is tried under systemd, with the manual's remedy.
#
#   tests/deploy/packages/mail.sh        ends with a line `N passed, N failed`
#
# Needs what run.sh needs.
# shellcheck disable=SC2016 # much is expanded on the hosts
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
scratch=$root/build/packages-test/mail
debs=$root/build/packages
suite=$(. /etc/os-release && printf %s "$VERSION_CODENAME")
DEADLINE_SECONDS=900
# shellcheck source=tests/deploy/packages/support.sh
. "$here/support.sh"
# shellcheck source=tests/deploy/packages/systems.sh
. "$here/systems.sh"

# The fetching of systems needs this machine's network, and the hosts get one of their own.
case ${1:-} in
--hosts) make_network || exit 1 ;;
--systems)
    mount_scratch && "$root/deploy/packages.sh" >/dev/null && stock_system "$suite" || exit 1
    in_system "$suite" 'apt-get -q update; apt-get -q install --no-install-recommends sudo /packages/batond_*.deb /packages/baton_*.deb
        for server in exim4-daemon-light postfix; do apt-get -q install --no-install-recommends --download-only $server bsd-mailx; done' \
        >"$scratch/log" 2>&1 || { tail "$scratch/log" && exit 1; }
    exec unshare --net "$here/mail.sh" --hosts
    ;;
*)
    [ "$(id -u)" -eq 0 ] || { echo "packages are tested as root only" && exit 77; }
    mkdir -p "$scratch"
    exec timeout -k 5 "$DEADLINE_SECONDS" unshare --mount --pid --fork --kill-child --mount-proc "$here/mail.sh" --systems
    ;;
esac

# on SCRIPT: as root on $machine.
on() {
    enter "$machine" sh -euc "$1" </dev/null
}

# set_up ADDRESS PACKAGE
set_up() {
    boot "$machine" "$1" "$scratch/$suite" || return 1
    cat >"$scratch/$machine/etc/baton/agent.yaml" <<'END'
defaults: {report_output: true}
jobs:
  - job: export
    cron: "@manual"
    shell: echo disk full; exit 1
    on_failure: mail -s "$BATON_SCHEDULE failed" ops
  - {job: privileged, cron: "@manual", command: [sudo, touch, /srv/by-root]}
  - {job: cluster-backup, cron: "@manual", shell: /usr/share/doc/batond/examples/backup.sh /srv/backup 14}
END
    printf 'MAILTO=ops\n@every 5s echo from the crontab\n' >"$scratch/$machine/etc/baton/crontab"
    on "echo 127.0.0.1 $machine.test $machine localhost >/etc/hosts; apt-get -q install --no-install-recommends $2 bsd-mailx" && on '
        useradd -m ops
        echo "baton-agent ALL=NOPASSWD: /usr/bin/touch" >/etc/sudoers.d/baton
        install -d -o baton-agent /srv/backup
        mkdir -p /etc/systemd/system/baton-agent.service.d
        printf "[Service]\nReadWritePaths=/srv/backup\n" >/etc/systemd/system/baton-agent.service.d/override.conf
        echo "BATON_CLUSTER=$(hostname)=127.0.0.1" >>/etc/baton/batond.env
        systemctl daemon-reload; systemctl restart batond baton-agent' && within 60 on 'baton schedule get cluster-backup'
}

logs() {
    within 90 on "journalctl -u baton-agent | grep '$1.*allow-setuid.conf'"
}

check_warns() {
    on 'baton agent --config /etc/baton/agent.yaml --check 2>/tmp/warnings; cat /tmp/warnings
        grep "agent.yaml:6: .*on_failure: mail .*allow-setuid.conf" /tmp/warnings
        grep "agent.yaml:7: .*command: sudo .*allow-setuid.conf" /tmp/warnings'
}

failures_are_explained() {
    on 'baton trigger export; baton trigger privileged' && logs 'on_failure failed' && logs 'job ended.*privileged' &&
        on '[ ! -s /var/mail/ops ] && [ ! -e /srv/by-root ]'
}

backs_up() {
    on 'baton trigger cluster-backup --wait; batond inspect /srv/backup/baton-*.backup'
}

drop_in_is_installed() {
    on 'install -D -m 644 -t /etc/systemd/system/baton-agent.service.d /usr/share/doc/baton/examples/allow-setuid.conf
        systemctl daemon-reload && systemctl restart baton-agent
        baton agent --config /etc/baton/agent.yaml --check 2>/tmp/warnings; ! grep setuid /tmp/warnings'
}

mail_and_sudo_work() {
    on 'baton trigger export; baton trigger privileged --wait; [ "$(stat -c %U /srv/by-root)" = root ]' &&
        within 60 on 'grep -x "Subject: export failed" /var/mail/ops; grep -x "disk full" /var/mail/ops'
}

mailto_works() {
    on 'printf "[Service]\nExecStart=\nExecStart=/usr/bin/baton agent --crontab /etc/baton/crontab\n" >/etc/systemd/system/baton-agent.service.d/tab.conf
        systemctl daemon-reload && systemctl restart baton-agent' && within 60 on 'grep -x "from the crontab" /var/mail/ops'
}

mailto_is_explained() {
    on 'rm /etc/systemd/system/baton-agent.service.d/allow-setuid.conf; systemctl daemon-reload && systemctl restart baton-agent' && logs MAILTO
}

number=0
for server in exim4-daemon-light postfix; do
    machine=${server%%-*} number=$((number + 1))
    step "$machine: a host has a node, a sandboxed agent and a mail server" set_up "10.0.0.$number" "$server"
    step "$machine: --check names the drop-in for mail and sudo" check_warns
    step "$machine: both fail, and the log names the drop-in" failures_are_explained
    step "$machine: a job takes a backup, with ReadWritePaths" backs_up
    step "$machine: with the drop-in, --check has no warning" drop_in_is_installed
    step "$machine: on_failure delivers its mail, and sudo works" mail_and_sudo_work
    step "$machine: MAILTO delivers too" mailto_works
    step "$machine: without the drop-in, the log names it for MAILTO" mailto_is_explained
    [ "$failed" -eq 0 ] || { on 'journalctl -n 40 --no-pager'; break; }
done
halt_hosts
summary
