#!/bin/sh
# The dashboard in a real Chromium, against real clusters. Ends with a line `N passed, N failed`, and with 0 when none failed.
#
#   tests/web/run.sh BATOND [NAME…]    only tests whose names contain one of NAME
#   tests/web/run.sh --install         only see to it that the packages are there
#
# Without root it skips the test of a full disk, and the last line ends with `, 1 skipped`.
# Wants Debian's chromium and node. The packages that drive the browser and look for what keeps people out are npm's, at the versions,
# and with the checksums, of package-lock.json; they are installed below build/. build/tests/web gets screenshots of failures,
# and with BATON_WEB_SCREENSHOTS=1 of every view.
set -eu
here=$(cd "$(dirname "$0")" && pwd)

"$here/../npm.sh" "$here" "$here/../../build/web"
[ "$1" = --install ] || exec /usr/bin/python3 -B "$here/main.py" "$@"
