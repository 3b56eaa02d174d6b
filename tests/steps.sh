# shellcheck shell=sh
# The step runner of tests/run.sh and tests/full.sh. The script that sources it defines
#
#   steps      a function with one call per step: step NAME PACKAGES AFTER DESCRIPTION COMMAND...
#              PACKAGES is a group of tests/deps.sh, AFTER a step that must pass first; either may be `-`
#   $script    its own absolute path
#   $results   a folder with one file per finished step: its numbers of passed, failed and skipped tests
#   $on_result optional: a function that is called with the name of each step that has run
#
# A step runs at most once per results folder. It counts as one test, unless it is ctest or its last line is `N passed, N failed`.
# A step that exits with 77 is skipped, and its last line says why. Its output goes to build/tests/NAME.log; lines that
# begin with `note: ` are also printed.
# shellcheck disable=SC2154 # $script and $results are the caller's

logs=$PWD/build/tests
jobs=$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN) # macOS has no nproc
background_steps=
mkdir -p "$logs" || exit 1

# Tests compare other programs' messages, numbers and file modes, and send requests to loopback addresses. Downloads keep the user's proxy.
export LC_ALL=C.UTF-8
unset LANGUAGE
umask 022
if [ -n "${http_proxy:-}${https_proxy:-}${HTTPS_PROXY:-}${all_proxy:-}${ALL_PROXY:-}" ]; then
    export no_proxy="localhost,127.0.0.1,::1,${no_proxy:-${NO_PROXY:-}}"
fi

# ---- commands for steps ----

# build PRESET [TARGET...]
build() {
    preset=$1
    shift
    cmake --preset "$preset" && cmake --build --preset "$preset" -j "$jobs" -- -k 0 "$@"
}

# run_ctest PRESET OPTION...: one job more than there are CPUs, because some tests mostly wait. No test downloads anything.
run_ctest() {
    preset=$1
    shift
    unset http_proxy https_proxy HTTPS_PROXY all_proxy ALL_PROXY no_proxy NO_PROXY
    ctest --test-dir "build/$preset" --no-tests=error --output-on-failure -j "$((jobs + 1))" "$@"
}

# Prints the comment at the top of the script.
usage() {
    sed -n '2,/^set /s/^# \{0,1\}//p' "$script"
}

# ---- the table ----

step() {
    if [ -z "$selected" ] || [ "$selected" = "$1" ]; then
        "$action" "$@"
    fi
}

# with_step NAME ACTION: calls ACTION with the row of this step, or with each row if NAME is empty.
with_step() (
    selected=$1
    action=$2
    steps
)

print_name() { echo "$1"; }
print_description() { printf '  %-18s %s\n' "$1" "$4"; }

print_packages() {
    [ "$2" = - ] || echo "$2"
    [ "$3" = - ] || with_step "$3" print_packages
}

# list_steps NAME...
list_steps() {
    for name in "$@"; do
        with_step "$name" print_description
    done
}

# require_steps NAME...: exits if one is not a step.
require_steps() {
    for name in "$@"; do
        if [ -z "$name" ] || [ -z "$(with_step "$name" print_name)" ]; then
            echo "$0: unknown step or option '$name'; '$0 --list' lists the steps" >&2
            exit 64
        fi
    done
}

# ---- results ----

# counts LOG STATUS: prints the numbers of passed, failed and skipped tests. From version 4.4 on, ctest omits "0 tests failed".
counts() {
    awk -v status="$2" '
        /^[0-9]+% tests passed, [0-9]+ tests failed out of [0-9]+$/ { counted = 1; passed = $9 - $4; failed = $4 }
        /^100% tests passed out of [0-9]+$/ { counted = 1; passed = $6; failed = 0 }
        { last = $0 }
        END {
            if (last ~ /^[0-9]+ passed, [0-9]+ failed(, [0-9]+ skipped)?$/) {
                split(last, word, " ")
                passed = word[1]; failed = word[3]; skipped = word[5]
            } else if (!counted) {
                passed = (status == 0)
            }
            if (status != 0 && failed == 0) failed = 1
            print passed + 0, failed + 0, skipped + 0
        }' "$1"
}

has_passed() {
    [ -f "$results/$1" ] && read -r _ failures _ <"$results/$1" && [ "$failures" -eq 0 ]
}

# list_failures [NAME...]: repeats what failed at the end of a run, where a truncated CI log still shows it.
list_failures() (
    cd "$results" || exit
    [ $# -gt 0 ] || set -- *
    for name in "$@"; do
        if [ ! -f "$name" ] || has_passed "$name"; then continue; fi
        echo "failed: $name"
        grep -sE '^FAILED |^[[:space:]]+[0-9]+ - .* \(.*\)$' "$logs/$name.log" | head -n 20 | cut -c 1-300 | sed 's/^/        | /'
    done
)

# summary [NAME...]: prints the last line of a run, for these steps or for all that ran. Fails if a test failed.
summary() {
    list_failures "$@"
    (cd "$results" && if [ $# -gt 0 ]; then cat -- "$@"; else cat -- *; fi) | awk '
        { passed += $1; failed += $2; skipped += $3 }
        END {
            printf "\n%d passed, %d failed%s\n", passed, failed, skipped ? ", " skipped " skipped" : ""
            exit failed > 0
        }'
}

# resume NAME...: keeps the results of the steps that passed without skipping anything, so that only the others run again.
resume() {
    for name in "$@"; do
        if grep -qs ' 0 0$' "$results/$name"; then
            printf 'ok      %s (passed earlier)\n' "$name"
        else
            rm -f "$results/$name"
        fi
    done
}

# ---- running ----

# The end of a log, without the lines of what went well.
excerpt() {
    grep -vE '^\[[0-9]+/[0-9]+\] |^ok  |^note: |[0-9]+ Test +#.* Passed |^ +Start +[0-9]+: ' "$1" | tail -n 200 | sed 's/^/        | /'
}

# cpu_seconds FILE: the children's user and system time in the output of `times`.
cpu_seconds() {
    awk -F '[ms ]+' 'NR == 2 { printf "%.0f", 60 * ($1 + $3) + $2 + $4 }' "$1"
}

# execute NAME COMMAND...
execute() {
    name=$1
    shift
    log=$logs/$name.log
    began=$(date +%s)
    (
        ("$@") >"$log" 2>&1 </dev/null 9>&-
        status=$?
        times >"$results/.$name.times"
        exit "$status"
    )
    status=$?
    took="$(($(date +%s) - began)) s, $(cpu_seconds "$results/.$name.times") s CPU"
    if [ "$status" -eq 77 ]; then
        echo 0 0 1 >"$results/$name"
        printf 'skip    %s: %s\n' "$name" "$(tail -n 1 "$log")"
        return
    fi
    result=$(counts "$log" "$status")
    echo "$result" >"$results/$name"
    if has_passed "$name"; then
        printf 'ok      %s (%s)\n' "$name" "$took"
        grep '^skip' "$log" | sed 's/^/        | /'
    else
        printf 'FAILED  %s (%s), %s:\n%s\n' "$name" "$took" "${log#"$PWD"/}" "$(excerpt "$log")"
    fi
    sed -n 's/^note: /        | /p' "$log"
}

# The lock makes a foreground and a background step share the step that both come after.
execute_row() {
    name=$1
    after=$3
    shift 4
    [ "$after" = - ] || run "$after"
    exec 9>"$results/.$name.lock"
    flock -n 9 || { printf 'wait    %s is already running\n' "$name" && flock 9; }
    if [ -f "$results/$name" ]; then
        return
    elif [ "$after" = - ] || has_passed "$after"; then
        execute "$name" "$@"
        "${on_result:-true}" "$name"
    else
        echo 0 1 0 >"$results/$name"
        rm -f "$logs/$name.log"
        printf 'FAILED  %s: not run, because %s failed\n' "$name" "$after"
    fi
}

# run NAME...
run() {
    for next in "$@"; do
        with_step "$next" execute_row
    done
}

# install_packages NAME...: installs what these steps need, or ends the run.
install_packages() {
    groups=$(for name in "$@"; do with_step "$name" print_packages; done | sort -u)
    # shellcheck disable=SC2086 # a list of words
    execute dependencies tests/deps.sh ${groups:-unit}
    has_passed dependencies || summary dependencies || exit
}

# start_background NICENESS [NAME...]: runs these steps, one after another, beside the ones that follow. It may be called more than
# once. The script calls run_background with the arguments that follow --background, in a session of its own. That session ends as a
# whole when the script does, even by SIGKILL.
start_background() {
    [ $# -gt 1 ] || return 0
    BATON_TEST_RESULTS=$results setsid setpriv --pdeathsig TERM nice -n "$1" "$script" --background "$@" &
    shift
    background_steps="$background_steps $*"
}

run_background() {
    unset BATON_TEST_RESULTS # a step that runs tests/run.sh itself must not write into this run's results
    echo "$1" 2>/dev/null >/proc/self/autogroup # Linux shares the CPUs among sessions first
    shift
    trap 'trap - TERM; kill -s TERM 0' TERM
    run "$@" & # the shell would run no trap before a foreground command ends
    wait
}

# Runs in the foreground whatever has no result because a background process was killed.
finish_background() {
    wait
    # shellcheck disable=SC2086 # a list of words
    run $background_steps
}
