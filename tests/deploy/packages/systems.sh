# Clean Debian systems in containers. Sourced after support.sh, in a mount namespace, with these folders set: `root` (the checkout),
# `scratch` (a tmpfs, since dpkg waits for the disk at each file) and `debs`.
# shellcheck shell=sh disable=SC2154,SC2016
cache=$root/build/packages-test

# systemd-nspawn's own files go to memory too, so that none is left on this machine.
mount_scratch() {
    mount -t tmpfs tmpfs "$scratch" && mkdir -p /run/systemd/nspawn && mount -t tmpfs tmpfs /run/systemd/nspawn
}

# Where this machine gets Debian's packages.
mirror() {
    apt-get indextargets --format '$(REPO_URI)' 'Identifier: Packages' 'Label: Debian' | head -n 1
}

# stock_system SUITE: a minimal Debian with systemd in $scratch/SUITE. Its apt asks no questions.
stock_system() {
    archive=$cache/stock-$1.tar
    if [ ! -f "$archive" ]; then
        [ -n "$(mirror)" ] || flock "$cache" apt-get -q update # a new machine has no lists
        TMPDIR=$scratch mmdebstrap --quiet --variant=minbase --include=systemd-sysv --skip=cleanup/apt/lists \
            --aptopt='APT::Get::Assume-Yes "true"' "$1" "$archive.part.tar" "$(mirror)" && mv "$archive.part.tar" "$archive" || return 1
    fi
    mkdir "$scratch/$1" && tar -C "$scratch/$1" -xf "$archive"
}

# in_system NAME SCRIPT: with the network of this machine, but without a running systemd.
in_system() {
    systemd-nspawn -q -D "$scratch/$1" -M "$1" --register=no --keep-unit --pipe --bind-ro="$debs:/packages" \
        --setenv=DEBIAN_FRONTEND=noninteractive sh -euc "$2" </dev/null
}

# download SUITE [PACKAGE…]: fills apt's cache with what baton's packages need, since booted hosts reach only each other.
# ca-certificates, which a standard system has, would take most of the time of each host's installation.
download() (
    system=$1
    shift
    in_system "$system" "apt-get -q update; apt-get -q install ca-certificates
        apt-get -q install --download-only /packages/batond_*.deb /packages/baton_*.deb $*"
)

# newer_packages DIR: the next version of batond and baton, for upgrades.
newer_packages() {
    mkdir -p "$1"
    for package in batond baton; do
        dpkg-deb -R "$debs/${package}"_*.deb "$scratch/$package" && sed -i 's/^Version: .*/&.1/' "$scratch/$package/DEBIAN/control" &&
            dpkg-deb -Znone -b "$scratch/$package" "$1/${package}_newer.deb" || return 1
    done
}

# publish_deb REPOSITORY NAME VERSION [FIELD…]: packs the files in $scratch/deb/NAME, if any, and replaces the previous version.
publish_deb() (
    repository=$1 name=$2 version=$3
    shift 3
    printf '%s\n' "Package: $name" "Version: $version" 'Architecture: all' 'Maintainer: tests' "Description: $name" "$@" |
        install -D -m 644 /dev/stdin "$scratch/deb/$name/DEBIAN/control" && mkdir -p "$repository" && cd "$repository" &&
        dpkg-deb -Znone -b "$scratch/deb/$name" "$name.deb" && dpkg-scanpackages . >Packages
)

# In a network namespace of its own.
make_network() {
    ip link set lo up && ip link add hosts type bridge && ip link set hosts up
}

# The control groups of a host, since systemds can't share one. Their names are unique to this network.
control_groups() {
    for hierarchy in /sys/fs/cgroup /sys/fs/cgroup/unified /sys/fs/cgroup/systemd; do
        [ ! -e "$hierarchy/cgroup.procs" ] || echo "$hierarchy/baton-packages-$(stat -Lc %i /proc/self/ns/net)-$1"
    done
}

# create NAME ADDRESS LOWER…: a host on top of these folders. Its files are in $scratch/NAME, with the packages in /root.
create() (
    host=$1 address=$2
    shift 2
    layer "$host" "$@" && cp "$debs"/*.deb "$layer/root" || return 1
    echo "$address" >"$layer.address"
    echo "$host" >"$layer/etc/hostname"
)

# remove_control_groups HOST
remove_control_groups() {
    for group in $(control_groups "$1"); do
        [ ! -d "$group" ] || within 5 find "$group" -depth -type d -exec rmdir {} + >/dev/null
    done
}

# power_on HOST: leaves systemd-nspawn in $!. It exits with 133 when the host reboots.
power_on() {
    remove_control_groups "$1"
    (
        for group in $(control_groups "$1"); do
            mkdir -p "$group" && echo 0 >"$group/cgroup.procs"
        done
        # Hosts of one name in two networks would share their files in /run.
        SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 exec systemd-nspawn -q -D "$scratch/$1" -M "$1-$(stat -Lc %i /proc/self/ns/net)" \
            --boot --register=no --keep-unit --private-network
    ) >"$scratch/$1.console" 2>&1 </dev/null &
    within 60 pgrep -P $! -x systemd >"$scratch/$1.leader" || { cat "$scratch/$1.console" && return 1; }
    connect "$1"
}

# The MAC address is the same at each boot, as the other hosts' ARP caches expect.
connect() (
    leader=$(cat "$scratch/$1.leader") address=$(cat "$scratch/$1.address")
    ip link delete dev "$1" 2>/dev/null || :
    ip link add name "$1" type veth peer name eth0 address "$(printf 02:00:00:00:00:%02x "${address##*.}")" netns "$leader" &&
        ip link set dev "$1" master hosts up && nsenter -n -t "$leader" ip link set eth0 up &&
        nsenter -n -t "$leader" ip address add "$address/24" dev eth0
)

has_booted() {
    within 60 enter "$1" systemctl is-system-running
}

# boot NAME ADDRESS LOWER…
boot() (
    create "$@" && power_on "$1" && has_booted "$1"
)

# enter HOST [VARIABLE=VALUE…] COMMAND…: as root, in /root.
enter() (
    leader=$(cat "$scratch/$1.leader") || return 1
    shift
    exec nsenter -a -t "$leader" env -i -C /root HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive "$@"
)

# copy HOST FILE HOST: into the second host's /root, as scp would.
copy() {
    enter "$1" tar -C "$(dirname "$2")" -c "$(basename "$2")" | enter "$3" tar -x
}

# use_repository HOST FOLDER: as apt's only source.
use_repository() {
    enter "$1" sh -euc "rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] copy:$2 ./' >/etc/apt/sources.list; apt-get -q update"
}

# hold_lock HOST FILE: as apt does, until the unit other-apt is stopped.
hold_lock() {
    enter "$1" systemd-run --unit other-apt perl -MFcntl -e \
        'open(F, ">>", shift) && fcntl(F, F_SETLKW, my $lock = pack("sx30", F_WRLCK)) && sleep' "$2" &&
        within 30 prints '^perl' enter "$1" lslocks
}

# property HOST UNIT NAME
property() {
    enter "$1" systemctl show -P "$3" "$2"
}

# Ends all hosts, with all that runs there.
halt_hosts() {
    cat "$scratch"/*.leader | xargs -r kill -KILL
    remove_control_groups '*'
}
