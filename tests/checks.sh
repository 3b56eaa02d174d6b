# shellcheck shell=sh
# For tests in shell, to be sourced: a line for each check, and at the end `N passed, N failed`. `mine` is a directory for what the
# test itself writes.

passed=0
failed=0
PATIENCE_SECONDS=60

# check NAME COMMAND…: shows what COMMAND said when it fails. In this shell, so that it may set variables.
check() {
    check_name=$1
    shift
    check_began=$(date +%s)
    # shellcheck disable=SC2154 # the caller's
    if "$@" >"$mine/log" 2>&1 </dev/null; then
        passed=$((passed + 1))
        printf 'ok     %s (%d s)\n' "$check_name" $(($(date +%s) - check_began))
    else
        failed=$((failed + 1))
        printf 'FAILED %s: %s\n' "$check_name" "$*"
        sed 's/^/       | /' "$mine/log"
    fi
}

# poll COMMAND…: until it succeeds.
poll() {
    until=$(($(date +%s) + PATIENCE_SECONDS))
    until "$@"; do
        if [ "$(date +%s)" -ge "$until" ]; then
            echo "not within $PATIENCE_SECONDS s: $*"
            return 1
        fi
        sleep 0.1
    done
}

# lacks PATTERN FILE: fails on an empty file too.
lacks() {
    [ -s "$2" ] && ! grep -E -m 5 -- "$1" "$2"
}

# The last line, and the status to leave with.
checks_end() {
    printf '%d passed, %d failed\n' "$passed" "$failed"
    [ "$failed" -eq 0 ]
}
