# A Debian 13 in the folder $system, with a network of its own. Sourced by run.sh, in its mount and process namespaces.
# shellcheck shell=sh disable=SC2154

# The system has its own ports. slirp4netns lets it reach package mirrors, but not this machine's loopback addresses.
start_network() {
    touch "$mine/network"
    unshare --net="$mine/network" true
    mkfifo "$mine/ready"
    slirp4netns --configure --mtu=65520 --disable-host-loopback --ready-fd=3 --netns-type=path "$mine/network" tap0 \
        3>"$mine/ready" >"$mine/network.log" 2>&1 &
    [ -n "$(head -c 1 "$mine/ready")" ] || { cat "$mine/network.log" && return 1; }
}

# /opt has what ubuntu.sh takes from conda-forge, which is kept between runs.
mount_system() {
    mount --bind "$system" "$system" && mount -t proc proc "$system/proc" && mount --rbind /sys "$system/sys" &&
        mount --rbind /dev "$system/dev" && mount -t tmpfs tmpfs "$system/dev/shm" && mount -t tmpfs tmpfs "$system/tmp" &&
        mkdir -p "$work/tools" && mount --bind -o ro "$work/tools" "$system/opt"
}

remove_system() {
    umount --lazy "$system" && rm -rf --one-file-system "$system"
}

# as_root COMMAND…: in the system, with none of this machine's environment. Linux refuses user namespaces inside a chroot, so a
# test that needs one fails here, as it does under Ubuntu's AppArmor rules.
as_root() {
    nsenter --net="$mine/network" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive chroot "$system" "$@"
}

# as_user SCRIPT: in a login shell, in the copy of the checkout.
as_user() {
    as_root setpriv --reuid="$USER_ID" --regid="$USER_ID" --init-groups --reset-env bash -lc "$user_settings && cd '$checkout' && $1"
}

apt_install() {
    as_root apt-get -q -y install --no-install-recommends "$@"
}

unpack_debian() {
    # shellcheck disable=SC2016 # apt's field
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Identifier: Packages' 'Label: Debian' | head -n 1)
    [ -f "$work/trixie.tar" ] || TMPDIR=$mine "$root/tests/deploy/containers/debian.sh" base "$work/trixie.tar" ${mirror:+"$mirror"} || return 1
    rm -rf --one-file-system "$system" && mkdir "$system" && tar -C "$system" -xf "$work/trixie.tar" &&
        echo 'nameserver 10.0.2.3' >"$system/etc/resolv.conf" &&
        printf '127.0.0.1 localhost\n::1 localhost\n127.0.1.1 %s\n' "$(uname -n)" >"$system/etc/hosts"
}

add_user() {
    as_root apt-get -q update && apt_install sudo && as_root useradd --create-home --shell /bin/bash --uid "$USER_ID" user &&
        echo 'user ALL=(ALL) NOPASSWD: ALL' >"$system/etc/sudoers.d/user"
}

# This machine may reach conda-forge through a proxy, whose certificate is then in that folder. It takes effect when deploy/deps.sh
# installs the package ca-certificates.
add_micromamba() {
    install "$(command -v micromamba)" "$system/usr/local/bin" && cp -RL --parents /usr/local/share/ca-certificates "$system"
}

# With uncommitted changes, and without anything that git ignores.
copy_checkout() {
    mkdir -p "$system$checkout" && git -C "$root" ls-files -z --cached --others --exclude-standard |
        tar -C "$root" -c --null --ignore-failed-read --files-from - | tar -C "$system$checkout" -x &&
        chown -R "$USER_ID:$USER_ID" "$system/home/user"
}

make_system() {
    unpack_debian && mount_system && add_user && add_micromamba && copy_checkout && as_root apt-get -q distclean
}
