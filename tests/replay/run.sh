#!/bin/sh
# Replays all recordings of an archive.
#
#   run.sh CMAKE REPLAY ARCHIVE
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
"$1" -E tar xf "$3" # unlike tar, it needs no xz
"$2" ./*
