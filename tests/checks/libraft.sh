#!/bin/sh
# How CMake gets libraft where the system has another version. A proxy on loopback plays Debian's servers; only the first check uses
# the real pool. The step ubuntu-stand-in of tests/full.sh runs the tests with such a build. Ends with a line `N passed, N failed`.
set -u
cd "$(dirname "$0")/../.." || exit 1
PATH=$(deploy/toolchain.sh) || exit
mine=$(mktemp -d) || exit 1
proxy=
trap '[ -z "$proxy" ] || kill "$proxy"; rm -rf "$mine"' EXIT
trap 'exit 1' HUP INT TERM
. tests/checks.sh
name=raft_0.22.1.orig.tar.gz
pool=$mine/served/deb.debian.org
archive=$mine/served/archive.debian.org

# pkg-config finds this file before the system's.
mkdir "$mine/old" "$mine/served"
printf '#define RAFT_VERSION_%s\n' 'MAJOR 0' 'MINOR 22' 'RELEASE 0' >"$mine/old/raft.h"
printf 'includedir=%s\nName: raft\nDescription: as on Ubuntu 24.04\nVersion: 0.22.0\n' "$mine/old" >"$mine/old/raft.pc"

configure() {
    PKG_CONFIG_PATH=$mine/old cmake -B "$mine/b" -G Ninja -DBATON_RAFT_DOWNLOAD=ON -DBATON_RAFT_TARBALL= "$@"
}

# fails_with TEXT OPTION…: the error also names the file and where to get it. CMake wraps its messages.
fails_with() {
    text=$1
    shift
    ! configure "$@" 2>"$mine/error" && cat "$mine/error" && tr -s '\n ' ' ' <"$mine/error" | grep -qF "$text" &&
        grep -q "http://.*/$name" "$mine/error"
}

downloads_and_compiles() {
    configure && ninja -C "$mine/b" libraft && configure && ninja -C "$mine/b" libraft | grep 'no work to do' &&
        mv "$mine/b/$name" "$mine/good"
}

# The proxy responds to any URL with the file that is named after the URL's host, or with 404.
start_proxy() {
    /usr/bin/python3 -B -u - "$mine/served" >"$mine/port" <<'END' &
import http.server, pathlib, sys, urllib.parse
class Handler(http.server.SimpleHTTPRequestHandler):
    def translate_path(self, path):
        return str(pathlib.Path(sys.argv[1], urllib.parse.urlsplit(path).hostname))
server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port)
server.serve_forever()
END
    proxy=$!
    poll test -s "$mine/port" && http_proxy=http://127.0.0.1:$(cat "$mine/port") && export http_proxy no_proxy=
}

failed_download_says_where_to_put_it() {
    start_proxy && fails_with "repeat the command: $mine/b/$name" && cp "$mine/good" "$mine/b/$name" && configure && rm "$mine/b/$name"
}

wrong_download_is_rejected() {
    echo 'a login page' >"$pool" && fails_with 'the wrong SHA-256' && [ -z "$(find "$mine/b" -name "$name*")" ]
}

archive_is_tried_next() {
    rm "$pool" && cp "$mine/good" "$archive" && configure && rm "$mine/b/$name"
}

check 'the source is downloaded, and compiled once' downloads_and_compiles
check 'without a download, the error says where to put the file' failed_download_says_where_to_put_it
check 'a download with another checksum is rejected' wrong_download_is_rejected
check "Debian's archive is tried after its pool" archive_is_tried_next
check 'a packager can forbid the download' fails_with 'downloads are turned off' -DBATON_RAFT_DOWNLOAD=OFF
check 'or supply the tarball' configure -DBATON_RAFT_DOWNLOAD=OFF -DBATON_RAFT_TARBALL="$mine/good"
check 'which must exist' fails_with "doesn't exist" -DBATON_RAFT_TARBALL="$mine/absent"
check 'and have the right checksum' fails_with 'has the SHA-256' -DBATON_RAFT_TARBALL="$mine/port"
checks_end
