# Turns the Debian 13 of system.sh into a stand-in for Ubuntu, since tests pull no image. It combines what is hard about two releases:
# the libraft of 24.04, and the cmocka, string functions and Rust coreutils of 26.04. Sourced by run.sh.
# shellcheck shell=sh disable=SC2154,SC2016

install_cmocka() {
    prefix=$work/tools/cmocka
    [ -e "$prefix/lib/pkgconfig/cmocka.pc" ] ||
        micromamba create --yes --quiet --prefix "$prefix" --relocate-prefix /opt/cmocka --override-channels --channel conda-forge cmocka=2.0 ||
        return 1
    mkdir -p "$system/usr/local/lib/pkgconfig" && ln -s /opt/cmocka/lib/pkgconfig/cmocka.pc "$system/usr/local/lib/pkgconfig"
}

# The compiler looks into this folder before /usr/include.
install_headers() {
    cp "$here"/glibc-2.43/*.h "$system/usr/local/include"
}

# Installs Debian's libraft with the version numbers of 0.22.0, and hides the real one from apt.
install_wrong_raft() {
    as_root sh -ec '
        cd "$(mktemp -d)"
        apt-get -q -o APT::Sandbox::User=root download libraft0 libraft-dev
        for package in libraft0 libraft-dev; do dpkg-deb --raw-extract "$package"_*.deb "$package"; done
        sed -i "s/0\.22\.1/0.22.0/g" ./*/DEBIAN/control libraft-dev/usr/lib/*/pkgconfig/raft.pc
        sed -i "/define RAFT_VERSION_RELEASE /s/1/0/" libraft-dev/usr/include/raft.h
        for package in libraft0 libraft-dev; do dpkg-deb -Znone --build "$package"; done
        apt-get -q -y install --no-install-recommends ./libraft0.deb ./libraft-dev.deb' || return 1
    cat >"$system/etc/apt/apt.conf.d/50hide-libraft" <<'END'
APT::Update::Post-Invoke { "sed -i '/^Package: libraft/,/^$/d' /var/lib/apt/lists/*_Packages"; };
END
}

# Ubuntu keeps GNU's cp, mv and rm. Debian's Rust coreutils lack a few other programs, which also stay GNU's.
install_rust_coreutils() {
    apt_install rust-coreutils && as_root sh -ec '
        for program in /usr/lib/cargo/bin/coreutils/*; do
            name=${program##*/}
            case $name in cp | mv | rm) continue ;; esac
            [ ! -e "/usr/bin/$name" ] || cp --remove-destination --symbolic-link "$program" "/usr/bin/$name"
        done'
}

write_os_release() {
    rm "$system/etc/os-release" && cat >"$system/etc/os-release" <<'END'
PRETTY_NAME="Ubuntu 26.04 LTS"
NAME="Ubuntu"
VERSION_ID="26.04"
VERSION_CODENAME=resolute
ID=ubuntu
ID_LIKE=debian
UBUNTU_CODENAME=resolute
END
}

make_ubuntu() {
    as_root apt-get -q update && apt_install libcurl4-openssl-dev && install_wrong_raft && install_rust_coreutils && install_cmocka &&
        install_headers && write_os_release && as_root apt-get -q distclean
}

# ---- checks ----

uses_new_libraries() {
    grep '^CMOCKA_VERSION:INTERNAL=2\.' "$system$checkout/build/release/CMakeCache.txt" &&
        as_user 'ninja -C build/release -t deps' | grep -m 1 /usr/local/include/string.h
}

links_raft_statically() {
    as_user 'nm build/release/bin/batond' | grep -i ' t raft_step$' && ! uses_packaged_raft
}

# has_package NAME [VERSION]
has_package() {
    as_root dpkg-query -W -f='${db:Status-Status} ${Version}\n' "$1" | grep "^installed ${2:-}"
}

packages_are_kept() {
    has_package libcurl4-openssl-dev && has_package libraft-dev 0.22.0 && ! grep -r backports "$system"/etc/apt/sources.list*
}

check_ubuntu() {
    check 'the build has used cmocka 2 and the string functions of glibc 2.43' uses_new_libraries
    check 'batond has the downloaded libraft linked in' links_raft_statically
    check "OpenSSL's libcurl and the wrong libraft are still installed, and apt has no backports" packages_are_kept
}
