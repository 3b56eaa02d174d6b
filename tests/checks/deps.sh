#!/bin/sh
# Which systems deploy/deps.sh supports, and what it asks of apt. A mount namespace gives each system its /etc, and dpkg and apt are mocks.
# The steps debian-13 and ubuntu-stand-in of tests/full.sh use the real ones. Ends with a line `N passed, N failed`.
# shellcheck disable=SC2016 # expanded by other shells
set -u
root=$(cd "$(dirname "$0")/../.." && pwd)
unshare -rm true || { echo 'needs a mount namespace' && exit 77; }
mine=$(mktemp -d) || exit 1
trap 'rm -rf "$mine"' EXIT
. "$root/tests/checks.sh"
export mine
backports=$mine/etc/apt/sources.list.d/baton-bookworm-backports.sources

mkdir "$mine/bin" "$mine/checkout" && cp -r "$root/deploy" "$mine/checkout" && cd "$mine/checkout" || exit 1
for tool in awk cat dirname env grep id rm sed tee touch uname; do
    ln -s "$(realpath "$(command -v "$tool")")" "$mine/bin/$tool"
done

# mock NAME: standard input is its script. $mine/installed has a file for each installed package, which holds its version.
mock() {
    { echo '#!/bin/sh' && cat; } >"$mine/bin/$1" && chmod +x "$mine/bin/$1"
}
echo 'echo amd64' | mock dpkg
echo 'echo cmake >>"$mine/calls"; exit 1' | mock cmake
mock dpkg-query <<'END'
format=$2
shift 2
for package; do
    package=${package%:amd64}
    [ -e "$mine/installed/$package" ] || continue
    case $format in
    *Version*) echo "installed $(cat "$mine/installed/$package")" ;;
    *) echo "installed $package:amd64" ;;
    esac
done
END
mock apt-cache <<'END'
echo "libraft-dev | $(cat "$mine/raft-in-main") | main"
[ ! -e "$mine/backports-read" ] || echo 'libraft-dev | 0.22.1-1~bpo12+1 | backports'
END
mock apt-get <<'END'
[ "$1" = indextargets ] || echo "$*" >>"$mine/calls"
case " $* " in
*" --no-release-info "*) ! grep -rqs bookworm-backports /etc/apt/sources.list.d || echo 'bookworm-backports main Packages mirror' ;;
*" indextargets "*) [ ! -e "$mine/backports-read" ] || echo 'bookworm-backports main Packages mirror' ;;
*" update "*)
    rm -f "$mine/backports-read"
    grep -rqs bookworm-backports /etc/apt/sources.list.d || exit 0
    [ ! -e "$mine/backports-signal" ] || kill -s "$(cat "$mine/backports-signal")" "$PPID"
    [ ! -e "$mine/backports-gone" ] || exit 100
    touch "$mine/backports-read"
    ;;
*" install "*)
    case " $* " in *" --no-remove "*) ;; *) exit 100 ;; esac
    case $* in *bpo*) [ ! -e "$mine/backports-broken" ] || exit 100 ;; esac
    for word; do
        case $word in [a-z]*) word=${word%:amd64} && echo "${word#*=}" >"$mine/installed/${word%=*}" ;; esac
    done
    ;;
esac
END

# system LIBRAFT FIELD=VALUE…: a fresh system with this os-release, whose main suite has this version of libraft.
system() {
    rm -rf "${mine:?}/etc" "$mine/installed" "$mine/calls" "$mine"/backports-* && mkdir -p "${backports%/*}" "$mine/installed" &&
        echo "$1" >"$mine/raft-in-main" && shift && printf '%s\n' "$@" >"$mine/etc/os-release"
}

debian_12() {
    system 0.15.0-1 ID=debian VERSION_ID=12 VERSION_CODENAME=bookworm
}

ubuntu_24() {
    system 0.22.0-1 ID=ubuntu ID_LIKE=debian VERSION_ID=24.04 VERSION_CODENAME=noble
}

# The test may have been started with signals ignored, and a shell can't trap those.
on_system() {
    env --default-signal unshare -rm sh -c 'mount --bind "$mine/etc" /etc && PATH=$mine/bin exec "$@"' sh "$@"
}

has() {
    [ -e "$mine/installed/$1" ]
}

# The second call must find nothing to do, or tests/run.sh would need root again.
supports() {
    system 0.22.0-1 "$@" && on_system deploy/deps.sh --check && [ ! -e "$mine/calls" ] &&
        on_system deploy/deps.sh && has libcurl4-gnutls-dev && ! has libraft-dev && [ ! -e "$backports" ] &&
        rm "$mine/calls" && on_system deploy/deps.sh && [ ! -e "$mine/calls" ]
}

refuses() {
    system 0.22.0-1 "$@" && ! on_system deploy/deps.sh --check && ! on_system deploy/deps.sh && [ ! -e "$mine/calls" ]
}

packaged_raft_is_preferred() {
    system 0.22.1-1 "$@" && on_system deploy/deps.sh && grep -x 0.22.1-1 "$mine/installed/libraft-dev" && [ ! -e "$backports" ]
}

debian_12_gets_backports() {
    debian_12 && on_system deploy/deps.sh && grep '^0.22.1-1~bpo' "$mine/installed/libraft-dev" && [ ! -e "$backports" ] &&
        rm "$mine/calls" && on_system deploy/deps.sh && [ ! -e "$mine/calls" ]
}

# existing_source_is_kept FILE [OPTION]
existing_source_is_kept() {
    file=$1
    shift
    debian_12 && echo 'Suites: bookworm-backports' | tee "$mine/original" >"$file" && on_system deploy/deps.sh "$@" && has libraft-dev &&
        cmp "$mine/original" "$file" && [ "$(find "${backports%/*}" -type f)" = "$file" ]
}

failed_installation_removes_backports() {
    debian_12 && touch "$mine/backports-broken" && on_system deploy/deps.sh && ! has libraft-dev && [ ! -e "$backports" ] &&
        ! on_system deploy/deps.sh --release && [ ! -e "$backports" ]
}

# release_keeps_backports PREPARATION [OPTION]
release_keeps_backports() {
    "$1" && shift && on_system deploy/deps.sh --release "$@" >"$mine/message" && grep -F "keeping ${backports#"$mine"}" "$mine/message" &&
        rm "$mine/calls" && on_system deploy/deps.sh --release "$@" && [ ! -e "$mine/calls" ] && on_system deploy/deps.sh && [ -e "$backports" ]
}

release_removes_lost_backports() {
    debian_12_gets_backports && touch "$mine/backports-gone" && on_system deploy/deps.sh --release && [ ! -e "$backports" ]
}

lost_backports_are_removed() {
    debian_12 && touch "$mine/backports-gone" && on_system deploy/deps.sh && ! has libraft-dev && [ ! -e "$backports" ]
}

backports_are_not_tried_again() {
    lost_backports_are_removed && rm "$mine/calls" && mkdir -p build/release && touch build/release/raft_0.22.1.orig.tar.gz &&
        on_system deploy/deps.sh && rm -r build && [ ! -e "$mine/calls" ]
}

interrupt_removes_backports() {
    for signal in HUP INT QUIT PIPE TERM; do
        debian_12 && echo "$signal" >"$mine/backports-signal" && ! on_system deploy/deps.sh "$@" && [ ! -e "$backports" ] || return 1
    done
}

libcurl_is_kept() {
    debian_12 && touch "$mine/installed/libcurl4-openssl-dev" && on_system deploy/deps.sh && ! has libcurl4-gnutls-dev
}

# stops_before_build TEXT COMMAND…
stops_before_build() {
    text=$1
    shift
    ! on_system "$@" 2>"$mine/message" && grep -F "$text" "$mine/message" && ! grep -s cmake "$mine/calls"
}

release_needs_debian() {
    ubuntu_24 && stops_before_build 'built on Debian 12 or 13' "$@"
}

release_needs_gnutls() {
    debian_12 && touch "$mine/installed/libcurl4-openssl-dev" && stops_before_build 'replace your libcurl4-openssl-dev' "$@"
}

release_needs_packaged_raft() {
    debian_12 && touch "$mine/backports-gone" && ! on_system deploy/deps.sh --release 2>"$mine/message" &&
        grep "Debian's libraft-dev" "$mine/message"
}

check 'Ubuntu 24.04' supports ID=ubuntu ID_LIKE=debian VERSION_ID=24.04 VERSION_CODENAME=noble
check 'a future Ubuntu' supports ID=ubuntu ID_LIKE=debian VERSION_ID=30.04
check 'Linux Mint 22' supports ID=linuxmint 'ID_LIKE="ubuntu debian"' VERSION_ID=22 UBUNTU_CODENAME=noble
check 'elementary OS 8' supports ID=elementary ID_LIKE=ubuntu VERSION_ID=8 UBUNTU_CODENAME=noble
check 'Raspbian 12, which gets no backports' supports ID=raspbian ID_LIKE=debian VERSION_ID=12 VERSION_CODENAME=bookworm
check 'not Ubuntu 22.04' refuses ID=ubuntu ID_LIKE=debian VERSION_ID=22.04
check 'not Linux Mint 21' refuses ID=linuxmint 'ID_LIKE="ubuntu debian"' VERSION_ID=21.3 UBUNTU_CODENAME=jammy
check 'not LMDE 5' refuses ID=linuxmint ID_LIKE=debian VERSION_ID=5 DEBIAN_CODENAME=bullseye
check 'not Debian 11' refuses ID=debian VERSION_ID=11
check 'not Fedora, even with dpkg' refuses ID=fedora VERSION_ID=43
check "Debian's testing suite gets its packaged libraft" packaged_raft_is_preferred ID=debian VERSION_CODENAME=forky
check 'so does an Ubuntu that has 0.22.1' packaged_raft_is_preferred ID=ubuntu ID_LIKE=debian VERSION_ID=26.04
check 'Debian 12 gets it from its backports, which are then removed' debian_12_gets_backports
check 'backports that apt cannot read are removed again' lost_backports_are_removed
check 'also if the script is interrupted' interrupt_removes_backports
check 'also with --release' interrupt_removes_backports --release
check 'also if the installation fails' failed_installation_removes_backports
check 'a file that already existed is left alone' existing_source_is_kept "$backports"
check "the user's own backports are not added twice" existing_source_is_kept "${backports%/*}/own.sources" --release
check '--release keeps the backports, and says so' release_keeps_backports debian_12
check '--release adds them if libraft is already installed' release_keeps_backports debian_12_gets_backports
check 'so does --release --client' release_keeps_backports debian_12 --client
check '--release removes them if apt cannot read them' release_removes_lost_backports
check 'lost backports are not tried again once the build has downloaded libraft' backports_are_not_tried_again
check 'another libcurl is kept' libcurl_is_kept
for script in deploy/archive.sh deploy/packages.sh deploy/static.sh; do
    check "$script needs Debian" release_needs_debian "$script"
done
for script in deploy/archive.sh deploy/packages.sh; do
    check "$script needs GnuTLS's libcurl" release_needs_gnutls "$script"
done
check 'the release files need the packaged libraft' release_needs_packaged_raft
checks_end
