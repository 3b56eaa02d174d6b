# shellcheck shell=sh disable=SC2154,SC2016 # `root` and `mine` are cluster.sh's; scripts for other shells
# Sourced by production.sh: container hosts on one bridge, where the test itself is 10.0.0.254. Each has its own network, processes,
# host name, /etc, /run and container storage. Its disk is a folder, which outlasts a power cut.

disks=$root/build/containers/hosts

hosts_prepare() {
    rm -rf "$disks" && mkdir -p "$disks/bin" || return 1
    # Unlike Docker, Podman adds a tmpfs to --read-only.
    cat >"$disks/bin/docker" <<'END'
#!/bin/sh
[ "$1" != run ] || { shift && set -- run --read-only-tmpfs=false "$@"; }
exec podman "$@"
END
    chmod +x "$disks/bin/docker" && ip link add hosts type bridge && ip address add 10.0.0.254/24 dev hosts && ip link set hosts up
}

# The first process of a host, as this shell sees it.
host_init() {
    pgrep -P "$(cat "$disks/$1.pid")"
}

# on HOST SCRIPT: as root, in the host's home folder. The script ends at the first command that fails.
on() {
    nsenter --all --target "$(host_init "$1")" env -C "$disks/$1/home" PATH="$disks/bin:$PATH" sh -ec "$2"
}

# host_boot HOST NUMBER: at 10.0.0.NUMBER.
host_boot() {
    disk=$disks/$1
    mkdir -p "$disk/home" "$disk/etc" "$disk/etc-work" "$disk/storage" && rm -f "$disk/booted" || return 1
    unshare --net --uts --pid --fork --kill-child --mount-proc sh -ec '
        hostname "$1"
        mount -t tmpfs tmpfs /run
        mount -t overlay -o "lowerdir=/etc,upperdir=$2/etc,workdir=$2/etc-work" overlay /etc
        mount --bind "$2/storage" "$3"
        touch "$2/booted"
        exec catatonit -P' sh "$1" "$disk" "$root/build/containers/storage" &
    echo $! >"$disks/$1.pid"
    poll test -e "$disk/booted" &&
        ip link add "to-$1" type veth peer name eth0 address "02:00:00:00:00:$(printf %02x "$2")" netns "$(host_init "$1")" &&
        ip link set "to-$1" master hosts up &&
        on "$1" "ip link set lo up; ip address add 10.0.0.$2/24 dev eth0; ip link set eth0 up"
}

host_cut_power() {
    ip link delete "to-$1" && kill -9 "$(host_init "$1")" || return 1
    wait "$(cat "$disks/$1.pid")"
    rm "$disks/$1.pid"
}

# The others hear nothing more from it. Podman removes the containers, since their cgroups would outlast the namespaces.
host_destroy() {
    ip link set "to-$1" down && on "$1" 'docker rm --all --force --time 0' && host_cut_power "$1" && rm -rf "${disks:?}/$1"
}

hosts_remove() {
    for file in "$disks"/*.pid; do
        host_destroy "$(basename "$file" .pid)" || return 1
    done
    ip link delete hosts && rm -r "$disks"
}
