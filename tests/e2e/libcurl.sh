#!/bin/sh
# Installs a recent libcurl with the OpenSSL back end from conda-forge into build/tools/libcurl. The client tests preload it in
# addition to running with the system's libcurl, and skip that part when it is missing.
set -eu

LIBCURL_VERSION=8.23
prefix=$(cd "$(dirname "$0")/../.." && pwd)/build/tools/libcurl

[ ! -e "$prefix/lib/libcurl.so.4" ] || exit 0
if ! command -v micromamba >/dev/null ||
    ! micromamba create --yes --quiet --prefix "$prefix" --channel conda-forge "libcurl=$LIBCURL_VERSION"; then
    echo "libcurl.sh: micromamba is missing or failed, so the tests with libcurl $LIBCURL_VERSION will be skipped" >&2
fi
