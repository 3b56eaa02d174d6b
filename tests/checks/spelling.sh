#!/bin/sh
# codespell over sources, scripts and documentation.
set -eu
cd "$(dirname "$0")/../.."
# doas: a program; inflight: how libraft spells it; te: a header of HTTP
codespell --quiet-level 3 --skip '*.hex,*/package-lock.json,./build,./.git,./tests/fuzz/corpus,./tests/fuzz/found' --ignore-words-list doas,inflight,te
