# The checks of the README's commands, for each system. Sourced by run.sh.
# shellcheck shell=sh disable=SC2154

# timed COMMAND: as the user. Adds its duration to $mine/times.
timed() {
    timed_status=0
    as_user "$command_settings && TIMEFORMAT='$1: %0R s (CPU: %0U s user, %0S s system)' &&
        { time $1 >&3 2>&3; } 3>&1 2>/tmp/time" || timed_status=$?
    sed 's/^/note: /' "$system/tmp/time" >>"$mine/times"
    return "$timed_status"
}

readme_requests_work() {
    as_user "$(sed -n 's/^\$ \(curl .*\)/\1 \&\&/p' "$root/README.md") true" | tee "$mine/responses"
    for expected in '"holder":"host-a","token":' '"code":"lock_held"' '"status":"ok"' 'baton_raft_has_leader 1'; do
        grep -qF "$expected" "$mine/responses" || { echo "no response has $expected" && return 1; }
    done
}

user_has_no_process() {
    ! pgrep -a -u "$USER_ID"
}

stop_leaves_nothing() {
    as_user 'deploy/quickstart.sh --stop' && poll user_has_no_process && [ ! -e "$system$checkout/build/quickstart" ]
}

# Prints each object file and program with the time of its last change.
list_built() {
    find "$system$checkout/build/release" -type f \( -name '*.o' -o -path '*/release/bin/*' \) -printf '%P %T@\n' | sort
}

nothing_was_rebuilt() {
    grep -q '^bin/batond ' "$mine/built" && ! list_built | comm -13 - "$mine/built" | grep .
}

has_no_warnings() (
    cd "$system$checkout/build" && cat quickstart-build.log tests/build.log >"$mine/build.log" &&
        ! grep -A 4 -E 'warning: |Warnung: |^CMake (Deprecation )?Warning' "$mine/build.log"
)

user_owns_checkout() {
    ! find "$system$checkout" ! -uid "$USER_ID" | grep .
}

uses_packaged_raft() {
    as_user 'ldd build/release/bin/batond' | grep libraft
}

has_no_compiler() {
    ! as_user 'command -v cc gcc c++ clang cmake'
}

programs_have_no_rpath() {
    as_user 'readelf -d build/release/bin/baton build/release/bin/batond build/release/client/lib/libbaton.so' >"$mine/dynamic" &&
        lacks 'RPATH|RUNPATH|libgcc' "$mine/dynamic"
}

# program_runs OPTION…: an empty program, built with the installed compiler.
program_runs() {
    as_user "PATH=\$(deploy/toolchain.sh) && echo 'int main() {}' | cc $* -x c -o /tmp/program - && /tmp/program"
}

check_toolchain() {
    check "the compiler links with -static-pie, like the archive's launcher" program_runs -static-pie
    check 'and with the sanitizers' program_runs -fsanitize=address,undefined
}

check_readme() {
    check 'deploy/quickstart.sh succeeds' timed deploy/quickstart.sh
    check "the README's requests get their responses" readme_requests_work
    check '--stop leaves nothing' stop_leaves_nothing
    list_built >"$mine/built"
    check 'tests/run.sh succeeds' timed tests/run.sh
    check 'tests/run.sh rebuilds nothing that the quickstart has built' nothing_was_rebuilt
    check 'tests/run.sh leaves no process' poll user_has_no_process
    check 'the builds print no warning' has_no_warnings
    check 'the system still has no compiler or CMake of its own' has_no_compiler
    check 'the programs load nothing from the toolchain' programs_have_no_rpath
    check 'all files of the checkout belong to the user' user_owns_checkout
    cat "$mine/times"
}
