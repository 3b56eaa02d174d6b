#!/bin/sh
# A host for test_crontab_differential.py, in namespaces of its own: no jobs, the user `shop`, and DIRECTORY as /run/shop.
# DIRECTORY has the `crontab`, and the `sendmail` that replaces the machine's.
#
#   cron_host.sh DIRECTORY cron CRON
#   cron_host.sh DIRECTORY baton BATON BATOND
set -eu
if [ "$1" != --inside ]; then
    exec unshare --mount --net --pid --fork --mount-proc --kill-child -- "$0" --inside "$@"
fi
shift
PATH=/usr/sbin:/usr/bin:/sbin:/bin
umask 022

mount -t tmpfs tmpfs /run
for folder in /etc /usr/sbin /var/spool; do
    mkdir -p "/run/upper$folder" "/run/work$folder"
    mount -t overlay overlay -o "lowerdir=$folder,upperdir=/run/upper$folder,workdir=/run/work$folder" "$folder"
done
mkdir -m 755 /run/shop
mount --bind "$1" /run/shop
unset BATON_CLIENT_CONFIG # the agent would pass it on, unlike cron
rm -rf /etc/baton /etc/crontab /etc/cron.d /var/spool/cron /usr/sbin/sendmail
mkdir -p /etc/cron.d /var/spool/cron/crontabs /run/shop/home
install /run/shop/sendmail /usr/sbin/sendmail
useradd --no-log-init --home-dir /run/shop/home --groups users shop
printf 'SITE="the shop"\n' >/etc/environment
printf 'LANG=C.UTF-8\n' >/etc/default/locale

if [ "$2" = cron ]; then
    # The package's PAM service, also if the package is only unpacked. A container may forbid pam_loginuid.
    service=$(grep -v pam_loginuid "${3%/usr/sbin/cron}/etc/pam.d/cron")
    echo "$service" >/etc/pam.d/cron
    install -m 644 /run/shop/crontab /etc/cron.d/shop
    exec "$3" -f
fi
ip link set lo up
export BATON_ENDPOINT=http://127.0.0.1:7420
"$4" --data-dir /run/baton --http 127.0.0.1:7420 --raft 127.0.0.1:7421 &
until "$3" health; do sleep 0.2; done
exec "$3" agent --crontab /run/shop/crontab --system
