#!/bin/sh
# Runs the long and the randomly seeded tests that a release needs. They take hours, and need root and about 10 GiB of memory.
#
#   tests/full.sh [--restart] [MINUTES]            the steps that are due
#   tests/full.sh [--restart] [MINUTES] STEP...    these steps, due or not; --all for all of them
#   tests/full.sh --list                           each step, whether it is due, and its folders
#
# A step is due if its folders in tests/folders.txt have changed since the last release, and it has not passed since. A run with
# MINUTES of 60 or more records the passes in tests/passed.txt: commit that file.
#
# MINUTES (default 60) is the time for each of the two simulators, and for fuzzing with all targets together. Below 60 it also reduces the numbers
# of rounds that --list shows, except those of fleet, rounds, disk-faults and sim-coverage. `tests/full.sh 1` is a short run,
# which leaves out checks that need a large sample, such as the failover time. Named steps run one at a time.
#
# A run can be resumed: it skips the steps that have passed with the same sources and MINUTES, and skipped no test. --restart runs the
# chosen steps again. The last line is `N passed, N failed[, N skipped]`, and the exit code is 0 if none failed.
# Logs: build/tests/STEP.log.
set -u
cd "$(dirname "$0")/.." || exit 1
script=$PWD/tests/full.sh
. tests/steps.sh
. tests/due.sh

export BATON_WERROR=ON # for the release preset
batond=build/release/bin/batond

steps() {
    #    name packages after description command
    step build unit - 'the release preset' build release
    step slow - build 'the tier of tests/run.sh that CI leaves out' with_layers tests/run.sh slow
    step e2e-long e2e build 'the end-to-end tests that are marked long' \
        tests/e2e/run.sh "$batond" --long -test_capacity -test_million -test_monitoring -test_10000_firings -test_1000_rounds \
        -test_a_real_ldap
    step rounds e2e build '1,000 rounds of rolling jobs on five hosts under faults' tests/e2e/run.sh "$batond" test_1000_rounds
    step languages-long languages build 'the tests of the client libraries that are marked long' tests/conformance/run.sh "$batond" --long
    step compat-all compat build "the last release's client, API and conformance tests" tests/compat/run.sh --all
    step cluster-fresh e2e build 'the cluster scenarios, from a fresh seed' tests/cluster/run.sh
    step disk-faults e2e build 'each call to the disk fails once' env BATON_FAULTS=all tests/e2e/run.sh "$batond" test_faults
    step bit-flips e2e build '200 flipped bits' repeat BATON_FLIPS=200 tests/e2e/run.sh "$batond" test_flips
    step power-loss e2e build '50 power cuts' repeat BATON_POWER_ROUNDS=50 tests/e2e/run.sh "$batond" test_power
    step random-requests e2e build '100,000 generated requests' \
        repeat BATON_ROUNDS=1000 env BATON_SEED=fresh tests/e2e/run.sh "$batond" requests_made_by_chance
    step frozen-jobs e2e build '500 jobs whose baton run is stopped beyond its lease' \
        repeat BATON_FROZEN_ROUNDS=500 tests/e2e/run.sh "$batond" frozen_processes
    step debian-13 systems - "the README's two commands, as a user with sudo and micromamba on a fresh Debian 13" tests/deploy/systems/run.sh debian-13
    step ubuntu-stand-in systems - 'the same on a stand-in for Ubuntu, with another libraft, cmocka 2 and Rust coreutils' tests/deploy/systems/run.sh ubuntu-stand-in
    step image containers - 'the container image' with_layers tests/deploy/containers/run.sh --build
    step docker docker - "the README's commands on a real Docker engine, as on a system that deps.sh cannot serve" tests/deploy/docker/run.sh
    step kubernetes-dns kubernetes image 'the Kubernetes scenarios where DNS caches all responses for 30 s' \
        env DNS_CACHE=30 tests/deploy/kubernetes/scenarios.sh install upgrade scale rollback manifests recovery
    step kubernetes-jobs kubernetes image 'the DaemonSet, the sidecar and restarts of the CronJob, with TLS' \
        tests/deploy/kubernetes/scenarios.sh agents sidecar cronjob
    step release release - 'deploy/release.sh, and each of its files in use' tests/deploy/release/downloads.sh
    step ldap packages build "the archive's programs with slapd, and with the CAs and time zones of other distributions" tests/e2e/ldap.sh
    step mail packages build 'mail through Exim and Postfix, sudo and a backup, as jobs of the sandboxed agent' tests/deploy/packages/mail.sh
    step archive packages build 'the archive in an empty root, and its RPMs in Debian 11' tests/deploy/archive/run.sh
    step archive-container containers - 'the archive, built in a Debian container' tests/deploy/containers/run.sh --archive
    step archive-setup packages - 'setup from the archive, and its upgrade, on Debian 11 under systemd' tests/deploy/packages/setup.sh
    step arm64 release release "a cluster of that release's amd64 and arm64 archives, the foreign one under qemu" tests/deploy/arm64/run.sh
    step reboots packages - 'three hosts under systemd are patched and rebooted in turn, with failures' tests/deploy/packages/reboots.sh
    step recipes packages - "the manual's recipes with apt, dnf, haproxy, etcd, PostgreSQL, restic, par2 and nginx" tests/deploy/packages/recipes.sh
    step fleet e2e build '10,000 firings under faults and edits, with equal clocks and with skewed ones' \
        tests/e2e/run.sh "$batond" --jobs 1 test_10000_firings
    step tsan-build unit - 'the tsan preset: ThreadSanitizer' build tsan
    step asan-build unit - 'the asan preset' build asan
    step tsan-unit unit tsan-build 'the fast unit tests of the modules that have threads, with ThreadSanitizer' \
        with_tsan run_ctest tsan -LE '^(codec|contract|cron|fuzz|planted|replica|sim|slow)$'
    # The default of three workers per CPU is for tests that mostly wait. With ThreadSanitizer they mostly compute.
    step tsan-e2e e2e tsan-build 'end-to-end tests with ThreadSanitizer' \
        with_tsan tests/e2e/run.sh build/tsan/bin/batond --sanitized --jobs "$((jobs < 16 ? jobs + 1 : 16))"
    step asan-slow unit asan-build 'the unit tests, model tests and scenarios that CI runs only without sanitizers' \
        run_ctest asan -L '^(slow|contract|core|replica|fleet)$'
    step asan-e2e-all e2e asan-build 'end-to-end tests, sanitized' tests/e2e/run.sh build/asan/bin/batond --sanitized
    step coverage e2e - 'line coverage, and a report of the unreached branches of server/core' tests/coverage.sh
    step sim-coverage unit - 'reports the branches that the simulator does not reach' tests/sim/coverage.sh
    step planted unit - 'each planted bug is found: 20 times, or by the fixed seeds of the fleet simulator' repeat BATON_PLANTED_ROUNDS=20 tests/planted/run.sh
    step tidy-all analysis build "clang-tidy, with the static analyzer on the tests too" tests/checks/tidy.sh --all
    step valgrind bench - "core's unit tests under valgrind, on a build that does not zero variables" tests/checks/valgrind.sh
    step model-fresh unit build 'the reference model, from fresh seeds' \
        build/release/tests/contract/contract --fresh --seeds "$((100 + $(scaled 400)))" --steps 20000 # rare events need 100
    step model-rolling unit build 'the reference model with rolling jobs, from fresh seeds' \
        build/release/tests/contract/contract --rolling --fresh --seeds "$((50 + $(scaled 200)))" --steps 10000
    step asan-sim-fresh unit asan-build 'the simulator, sanitized, from fresh seeds' \
        build/asan/tests/sim/sim --seeds "$(scaled 500)" --fresh --steps 25000 --jobs "$jobs"
    step full-state e2e build 'three nodes with the largest state' tests/e2e/run.sh "$batond" test_capacity
    step failover e2e build '500 killed leaders' repeat BATON_FAILOVER_ROUNDS=500 tests/e2e/run.sh test_failover
    step sim-fresh unit build 'the simulator, from fresh seeds' fresh_simulation
    step fleet-sim-fresh unit build 'the fleet simulator, from fresh seeds' fresh_fleets
    step fuzz-fresh fuzz - 'each fuzz target, from a fresh seed' fresh_fuzzing
    step million e2e build 'a million held locks, and ten minutes of full load' \
        repeat BATON_LOAD_SECONDS=600 tests/e2e/run.sh test_million
    step benchmark bench build 'throughput and latency beside other systems' tests/bench/run.sh --rounds "$(scaled 5)"
}

# A whole run overlaps the steps that mostly wait with those that only compute. The others run in the order of the table.
WAITING='rounds' # not fleet: it needs a whole CPU, and misses firings beside another suite
COMPUTING='tsan-build asan-build sim-coverage tidy-all valgrind asan-sim-fresh'
SINGLE_CPU='planted model-fresh model-rolling' # they also only compute, but would leave the other CPUs idle
ALONE='full-state failover sim-fresh fleet-sim-fresh fuzz-fresh million benchmark' # they need the memory, run for a fixed time, or measure time

# scaled COUNT: all of it from 60 minutes on, and never 0.
scaled() {
    count=$((minutes < 60 ? ($1 * minutes + 59) / 60 : $1))
    echo $((count > 0 ? count : 1))
}

# repeat VARIABLE=COUNT COMMAND...: the command reads the number of its rounds from VARIABLE.
repeat() {
    export "${1%=*}=$(scaled "${1#*=}")"
    shift
    "$@"
}

# Buildah keeps the layers of the container image, so the steps `slow` and `image` compile it only once.
with_layers() {
    BUILDAH_LAYERS=true "$@"
}

# By default ThreadSanitizer keeps a process for a second after its end, which tests of restarts would notice.
with_tsan() {
    export TSAN_OPTIONS=atexit_sleep_ms=0
    "$@"
}

# Long runs reach rare states; short ones try more starts. Each call prints its seeds.
# The long runs are one call, because rare events come in bursts, and a few hundred seeds can miss a minimum count by chance.
fresh_simulation() {
    deadline=$(($(date +%s) + minutes * 60))
    build/release/tests/sim/sim --seeds "$(scaled 2000)" --fresh --jobs "$jobs" || return
    while :; do
        build/release/tests/sim/sim --seeds "$(scaled 2000)" --fresh --steps 25000 --jobs "$jobs" || return
        build/release/tests/sim/sim --rolling --seeds "$(scaled 500)" --fresh --steps 50000 --jobs "$jobs" || return
        [ "$(date +%s)" -lt "$deadline" ] || return 0
    done
}

# A seed takes 10 to 20 seconds of one CPU, so this can take twice as long as MINUTES.
fresh_fleets() {
    build/release/tests/fleet/fleet_sim --fresh --seeds "$((6 * minutes * jobs))" --workers "$jobs"
}

fresh_fuzzing() {
    targets=$(grep -c '^fuzz_target(' tests/fuzz/CMakeLists.txt)
    tests/fuzz/run.sh "$((minutes * 60 * jobs / targets + 1))"
}

# Names the sources: the commit, and a checksum of what is not committed.
sources() {
    commit=$(git rev-parse --short=12 HEAD 2>/dev/null) || {
        echo "$0: git cannot read this checkout, so this run cannot be resumed" >&2
        commit=unknown-$$
    }
    changes=$({ git diff HEAD -- ":!$PASSED" && git ls-files -z --others --exclude-standard | xargs -0r cksum; } 2>/dev/null | cksum)
    echo "$commit-${changes%% *}"
}

print_plan() {
    printf '  %-18s %-10s %s\n' "$1" "$(step_state "$1")" "$4"
    folders "$1" | xargs -r echo "$(printf '%31s' '')"
}

print_with_earlier_steps() {
    [ "$3" = - ] || with_step "$3" print_with_earlier_steps
    echo "$1"
}

print_if_due() {
    [ "$(step_state "$1")" != due ] || print_with_earlier_steps "$@"
}

# A short run proves less than a release needs, but its failure counts. Some tests are skipped even for root, because they need an
# optional program; they must not keep their step due for ever.
note_result() {
    read -r passes failures skips <"$results/$1"
    if [ "$failures" -gt 0 ]; then
        record_pass "$1"
    elif [ "$skips" -gt 0 ] && [ "$(id -u)" -ne 0 ]; then
        return
    elif [ "$passes" -gt 0 ] && [ "$minutes" -ge 60 ] && [ -f "$results/.$1.digest" ]; then
        record_pass "$1" "$(cat "$results/.$1.digest")"
    fi
}

# chosen_of NAME...: prints those that belong to this run.
chosen_of() {
    printf '%s\n' "$@" | grep -xF "$chosen"
}

# shellcheck disable=SC2046,SC2086 # lists of words
run_overlapped() {
    export BATON_TEST_MINUTES="$minutes"
    run $(chosen_of build)
    start_background 0 $(chosen_of $WAITING)
    start_background 19 $(chosen_of $COMPUTING)
    start_background 19 $(chosen_of $SINGLE_CPU)
    run $(echo "$chosen" | grep -vxF "$(printf '%s\n' $WAITING $COMPUTING $SINGLE_CPU $ALONE)")
    finish_background
    run $(chosen_of $ALONE)
}

on_result=note_result
restarts=false
minutes=60
case ${1:-} in
--list) with_step '' print_plan; exit ;;
-h | --help) usage; exit ;;
--background) results=$BATON_TEST_RESULTS minutes=$BATON_TEST_MINUTES; shift; run_background "$@"; exit ;;
--restart) restarts=true && shift ;;
esac
case ${1:-x} in
*[!0-9]*) ;;
*) minutes=$1 && shift ;;
esac
runner=run_overlapped
case $* in
'') chosen=$(with_step '' print_if_due | awk '!seen[$0]++') ;;
--all) chosen=$(with_step '' print_name) ;;
*) require_steps "$@" && runner=run chosen=$* ;;
esac
[ -n "$chosen" ] || { printf 'No step is due.\n\n0 passed, 0 failed\n' && exit; }
# shellcheck disable=SC2086 # a list of words
set -- $chosen

results=$logs/full/$(sources)-$minutes
mkdir -p "$results" || exit 1
! "$restarts" || (cd "$results" && rm -f -- "$@")
echo "$(git log -1 --format=%h 2>/dev/null) on $(uname -srm) with $jobs CPUs, $(date -u +%Y-%m-%dT%H:%M:%SZ)"
echo "steps: $*"
# The digests are taken now, so that a file which is edited during the run makes its steps due again.
for name in "$@"; do
    [ -z "$(folders "$name")" ] || folders_digest "$name" >"$results/.$name.digest"
done
rm -f "$results"/*build # the build trees may have changed since
resume "$@"
install_packages "$@"
PATH=$(deploy/toolchain.sh) || exit
"$runner" "$@"
summary dependencies "$@"
