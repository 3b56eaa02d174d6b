#!/bin/sh
# Makes a root file system of Debian 13 for run.sh. Like debian:trixie-slim it has no manuals and the like, and a dpkg that doesn't
# wait for the disk after each file. They are removed at the end, since filtering each package takes longer.
#
#   debian.sh base FILE.tar [MIRROR]       a stand-in for debian:trixie-slim
#   debian.sh runtime FILE.tar [MIRROR]    the Dockerfile's stage `runtime`, for $ARCH and with $PACKAGES
#
# `runtime` needs no binfmt_misc: the packages' scripts run with this system's programs, and may change this system. So run it only
# in a container of the base, with qemu at /emulator.
# shellcheck disable=SC2016 # the hooks' $1
set -eu
kind=$1 archive=$2
shift 2
# mmdebstrap passes a descriptor to dash, which knows none above 9. Inherited ones, such as release.sh's lock, push it beyond that.
exec 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&-
slim=$(mktemp -d)/slim
trap 'rm -r "${slim%/*}"' EXIT
cat >"$slim" <<END
force-unsafe-io
path-exclude=/usr/share/man/*
path-exclude=/usr/share/locale/*
path-exclude=/usr/share/doc/*
path-include=/usr/share/doc/*/copyright
END
set -- trixie "$archive.part.tar" "$@"

if [ "$kind" = runtime ]; then
    [ -x /emulator ] || { echo 'debian.sh: `runtime` is only for the container that run.sh starts' >&2 && exit 64; }
    apt-get -qq update
    DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends mmdebstrap ca-certificates
    # The script of ca-certificates knows no other root than /. What it makes is the same on each architecture.
    set -- --mode=chrootless --skip=check/chrootless --architectures="$ARCH" --include="$PACKAGES" \
        --customize-hook='cp -a --parents /etc/ca-certificates.conf /etc/ssl/certs /usr/local/share/ca-certificates "$1"' \
        --customize-hook='/emulator "$1/usr/sbin/ldconfig" -r "$1"' \
        --customize-hook='groupadd --prefix "$1" --gid 7420 baton' \
        --customize-hook='useradd --prefix "$1" --uid 7420 --gid 7420 --home-dir /var/lib/baton --shell /usr/sbin/nologin --no-log-init baton' \
        --customize-hook='groupadd --prefix "$1" --gid 7421 batond' \
        --customize-hook='groupadd --prefix "$1" --gid 7422 baton-notify' \
        --customize-hook='install -d -o 7420 -g 0 -m 770 "$1/var/lib/baton"' \
        --customize-hook='install -d -o 7420 -g 7420 -m 700 "$1/var/lib/baton-agent" "$1/var/lib/baton-notify"' "$@"
fi

mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io \
    --customize-hook="cp '$slim' \"\$1/etc/dpkg/dpkg.cfg.d\"" \
    --customize-hook='rm -rf "$1"/usr/share/man/* "$1"/usr/share/locale/*' \
    --customize-hook='find "$1/usr/share/doc" ! -type d ! -name copyright -delete' \
    --customize-hook='truncate --size 0 "$1/etc/hostname" "$1/etc/resolv.conf"' "$@"
mv "$archive.part.tar" "$archive"
