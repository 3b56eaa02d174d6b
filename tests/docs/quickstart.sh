#!/bin/sh
# Runs deploy/quickstart.sh, and then the commands that it prints at its end. Ends with a line `N passed, N failed`.
# Needs what run.sh needs, and uses the same sandbox.
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)

if [ "${1:-}" != --inside ]; then
    [ "$(id -u)" -eq 0 ] || {
        echo "the quickstart is tested as root only"
        exit 77
    }
    exec "$here/sandbox.sh" "$here/quickstart.sh" --inside
fi
mine=$(mktemp -d) || exit 1 # ends with the sandbox
. "$root/tests/checks.sh"

starts() {
    deploy/quickstart.sh >"$mine/output"
}

# commands_of STEP: the commands that the quickstart has printed under that number.
commands_of() {
    awk -v step="$1." '/^[0-9]/ { inside = $1 == step } inside && sub(/^      /, "")' "$mine/output"
}

repair_works() {
    commands_of 8 | sh >"$mine/repair" 2>&1
    cat "$mine/repair"
    grep -q 'export-orders.*failing' "$mine/repair" && baton status
}

ends_with_the_readmes_requests() {
    sed -n 's/^\$ \(curl .*\/locks\/.*\)/\1/p' README.md >"$mine/requests"
    commands_of 9 | diff - "$mine/requests" && [ "$(commands_of 9 | sh | grep -c '"code":"lock_held".*peer host-a')" -eq 1 ]
}

stop_leaves_nothing() {
    deploy/quickstart.sh --stop && ! pgrep -af "$root/build/quickstart" && [ ! -e build/quickstart ]
}

check 'the quickstart starts' starts
check 'its commands show the failing job and repair it' repair_works
check "it ends with the README's requests, of which the first gets the lock" ends_with_the_readmes_requests
check '--stop leaves nothing' stop_leaves_nothing
checks_end
