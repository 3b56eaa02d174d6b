#!/bin/sh
# Runs the tests. CONTRIBUTING.md describes the tiers.
#
#   tests/run.sh          install packages, build, and test every module and command; needs root only to install
#   tests/run.sh quick    the fast tests only: needs no root, and installs no package
#   tests/run.sh extra    what .ci/run adds: slow tests, root, upgrades, other languages, the browser, sanitizers, analysis, packages, docs
#   tests/run.sh slow     what tests/full.sh adds from here: fresh seeds, fuzzing, other builds, containers, Kubernetes
#   tests/run.sh STEP...  only these steps, after installing and building what they need
#   tests/run.sh --list   list the steps
#
# With --no-install as the first argument, it does not call tests/deps.sh. Tests that need root are skipped without it.
# The compiler and CMake come from deploy/toolchain.sh. On a system that it or deploy/deps.sh cannot serve, the tests run
# in a container (deploy/container.sh), except with quick or --no-install.
# The last line is `N passed, N failed[, N skipped]`, and the exit code is 0 if none failed. Logs: build/tests/STEP.log.
set -u
cd "$(dirname "$0")/.." || exit 1
script=$PWD/tests/run.sh
case ${1:-} in
quick | --no-install | --list | -h | --help | --background) ;;
*)
    if deploy/container.sh --available && ! { tests/deps.sh --check unit ordinary && deploy/toolchain.sh --check; }; then
        exec deploy/container.sh tests "$@"
    fi
    ;;
esac
. tests/steps.sh

# Fixed seeds, so that CI never fails by chance. tests/full.sh uses fresh ones.
export BATON_CLUSTER_SEED="${BATON_CLUSTER_SEED:-1}" BATON_FLIPS_SEED="${BATON_FLIPS_SEED:-1}"

batond=build/release/bin/batond
baton=build/release/bin/baton

steps() {
    unseen=${results:-}/.unseen.json
    #    name packages after description command
    step build unit - 'the release preset: programs and tests' build release
    step includes - - 'third-party headers stay in their modules' tests/checks/includes.py
    step modules - build 'includes and calls follow the module table' tests/checks/modules.py build/release
    step limits - - 'each limit is documented and tested' tests/checks/limits.py
    step unit-quick unit build 'the ctest tests without the label slow' run_ctest release -LE '^(slow|long)$'
    step e2e-quick ordinary build 'end-to-end smoke tests' tests/e2e/run.sh "$batond" --quick

    step unit unit build 'unit tests and the short scenarios' run_ctest release -LE '^(contract|sim|slow|long)$'
    step model unit build 'the lock table against a reference model, briefly, and against recordings of older feature versions' run_ctest release -L '^contract$' -LE '^long$'
    step sim unit build 'simulated clusters under faults, briefly' run_ctest release -L '^sim$' -LE '^long$'
    step e2e ordinary build 'the ordinary end-to-end tests of real processes' tests/e2e/run.sh "$batond" --ordinary --unseen "$unseen"

    step unit-long unit build 'the slow unit tests and scenarios, and the long runs of model and simulator' run_ctest release -L '^(slow|long)$'
    step releases releases build 'builds the last release, which the upgrade tests run' build_release
    step e2e-extra compat releases 'the other end-to-end tests, clusters under faults, libbaton, ThemisDB, Python, Node and Go' \
        tests/e2e/run.sh "$batond" --extra --unseen "$unseen"
    step languages languages build 'libbaton, ThemisDB and the Python, Node and Go packages' tests/conformance/run.sh "$batond"
    step cluster e2e build 'real clusters under faults, with checked histories (root)' tests/cluster/run.sh "$batond"
    step web web build 'the dashboard in Chromium' tests/web/run.sh "$batond"
    step fleet-sim unit build 'a simulated fleet keeps the six promises, from 4 fixed seeds' \
        env BATON_FLEET_SEEDS=4 tests/fleet/run.sh build/release/tests/fleet/fleet_sim
    step fleet-sim-all unit build 'the same from all 16 fixed seeds' tests/fleet/run.sh build/release/tests/fleet/fleet_sim
    step fresh-seeds unit build 'the model, the rolling model and the fleet simulator, from fresh seeds for 6 minutes' fresh_seeds
    step format analysis - 'clang-format' tests/checks/format.sh
    step shell analysis - 'shellcheck' tests/checks/shell.sh
    step spelling analysis - 'codespell' tests/checks/spelling.sh
    step lint lint - 'linters for new Python, JavaScript and Go' tests/lint/run.sh
    step lint-self-test lint lint 'each linter rejects a bad file' tests/lint/run.sh --self-test
    step runner - - 'the step runner of this script' tests/checks/runner.sh
    step deps - - 'which systems deploy/deps.sh supports, and what it installs' tests/checks/deps.sh
    step toolchain - - 'which compiler and CMake deploy/toolchain.sh chooses or installs' tests/checks/toolchain.sh
    step old-tools old-tools - "Debian's own gcc and cmake build libbaton as a subproject, and are refused for the rest" tests/checks/old-tools.sh
    step other-systems - - 'on other systems, the quickstart and this script use a container, or say what to do' tests/checks/other-systems.sh
    step workflow analysis - 'actionlint on the GitHub workflow' tests/deploy/release/workflow.sh
    step release-scripts languages - "the checks of release.sh, set-address.sh, and the READMEs' install commands" tests/deploy/release/scripts.sh
    step openapi node - 'lints openapi/baton.yaml' tests/openapi/lint.sh
    step openapi-types node - 'type-checks requests against generated TypeScript types' tests/openapi/types.sh
    step clients-fetch clients build 'a client from openapi-typescript and openapi-fetch, against a real node' \
        tests/openapi/clients/run.sh "$batond" openapi-fetch
    step clients-typescript clients build 'clients from @hey-api/openapi-ts and orval, against a real node' \
        tests/openapi/clients/run.sh "$batond" hey-api orval
    step clients-generator clients build "the same with OpenAPI Generator's Java and Python, if BATON_OPENAPI_GENERATOR names it" \
        tests/openapi/clients/openapi-generator.sh "$batond"
    step licenses unit build 'docs/reference/licenses.md lists the linked libraries' tests/checks/licenses.sh "$batond" "$baton"
    step tidy analysis build "clang-tidy, and clang's warnings" tests/checks/tidy.sh
    step install install - "builds and installs without presets, with a packager's flags" tests/checks/install.sh
    step libraft unit - 'the build downloads libraft where the system has another version' tests/checks/libraft.sh
    step client-only client-only build 'the client builds alone, with libcurl 7.76 and with musl' tests/checks/client-only.sh "$batond"
    step 32-bit install build 'the programs compile for a 32-bit target' tests/checks/32-bit.py
    step asan-build unit - 'the asan preset: AddressSanitizer and UBSan' build_sanitized
    step asan-unit unit asan-build 'fast unit tests of what the simulators do not cover, sanitized' \
        run_ctest asan -LE '^(sim|slow|contract|core|replica|fleet)$'
    step asan-sim unit asan-build 'the simulator, sanitized' run_ctest asan -L '^sim$'
    step asan-fleet-sim unit asan-build 'the fleet simulator, sanitized' \
        build/asan/tests/fleet/fleet_sim --from 1001 --hours 4 --hosts 3 --jobs 8 --nodes 1
    step asan-e2e e2e asan-build 'a third of the end-to-end tests, chosen by the commit, sanitized' sanitized_third
    step fuzz fuzz - 'each fuzz target, briefly and from a fixed seed' tests/fuzz/run.sh --fixed 5
    step cost bench build 'instructions and system calls per request' tests/bench/run.sh --quick
    step alerts monitoring - 'alert rules and the Grafana dashboard' tests/deploy/monitoring/run.sh
    step monitoring monitoring build 'a real Prometheus watches a real cluster' tests/deploy/monitoring/run.sh "$batond"
    step packages packages build 'Debian packages under real systemds (root)' tests/deploy/packages/run.sh
    step containers containers - 'the image and compose.yaml (root)' tests/deploy/containers/run.sh
    step chart node - 'the Helm chart and the manifests' tests/deploy/kubernetes/run.sh
    step kubernetes kubernetes containers 'the chart, the manifests and the CronJob on a real Kubernetes (root)' tests/deploy/kubernetes/scenarios.sh
    step docs docs build 'the commands in the documentation (root)' tests/docs/run.sh
    step quickstart docs build 'the commands that the quickstart prints (root)' tests/docs/quickstart.sh
}

# Each test would build the release itself, but then the compiler would starve the tests beside it.
build_release() {
    tests/upgrade/build.sh "$(awk 'END { print $1 }' tests/upgrade/releases)"
}

# Only what CI runs with sanitizers. tests/full.sh builds and runs the rest.
build_sanitized() {
    folders=$(find tests/unit tests/e2e tests/faults tests/fuzz tests/openapi tests/rules tests/sim -name CMakeLists.txt |
        grep -vE '/(core|replica|installed)/' | sed 's/CMakeLists.txt$/all/')
    # shellcheck disable=SC2086 # a list of words
    build asan batond client/all fleet_sim test_themisdb_handler $folders
}

# The commit's hash chooses the third, because a shallow clone cannot count commits.
sanitized_third() {
    commit=$(git rev-parse --short=7 HEAD) || commit=0
    third=${BATON_ASAN_THIRD:-$((0x$commit % 3 + 1))}
    echo "note: third $third of 3; repeat it with: BATON_ASAN_THIRD=$third tests/run.sh asan-e2e"
    tests/e2e/run.sh build/asan/bin/batond --sanitized --part "$third/3"
}

# seeds_for SECONDS COMMAND...: runs the command with one seed after another as its last argument, from a random one on.
# No seed starts after SECONDS.
seeds_for() {
    deadline=$(($(date +%s) + $1))
    shift
    first=$(od -An -N5 -tu8 /dev/urandom | tr -d ' ')
    seed=$first
    while "$@" "$seed"; do
        if [ "$(date +%s)" -ge "$deadline" ]; then
            echo "note: seeds $first to $seed: $* SEED"
            return
        fi
        seed=$((seed + 1))
    done
    echo "FAILED seed $seed; repeat it with: $* $seed"
    return 1
}

fresh_seeds() {
    seeds_for 90 build/release/tests/contract/contract --steps 20000 --seed &&
        seeds_for 90 build/release/tests/contract/contract --rolling --steps 10000 --seed &&
        seeds_for 180 build/release/tests/fleet/fleet_sim --from
}

# A tier is one to three lists of steps that run side by side. The background list only computes, and runs at a lower priority,
# so that it uses the time in which the others wait. The README's tier keeps the normal priority, so that both of its lists end together.
QUICK='build includes modules limits unit-quick e2e-quick'
DEFAULT='build e2e'
DEFAULT_BACKGROUND='model sim unit' # the many short unit tests come last, because they can use every CPU
EXTRA_ALONE='cost releases' # a busy CPU would change the counts of cost
EXTRA='e2e-extra asan-unit asan-e2e asan-sim asan-fleet-sim fleet-sim unit-long'
EXTRA_BESIDE='format shell spelling includes modules limits runner deps toolchain old-tools other-systems lint lint-self-test openapi
    openapi-types licenses alerts clients-fetch chart workflow release-scripts web monitoring packages docs quickstart'
EXTRA_BACKGROUND='asan-build tidy' # many small jobs, which also fill the CPU that a simulator's last seed leaves idle
PARTS='languages cluster'
SLOW='clients-typescript clients-generator containers kubernetes'
SLOW_BESIDE='fresh-seeds' # at the normal priority, or it would get few seeds done in its time
SLOW_BACKGROUND='fleet-sim-all fuzz install libraft client-only 32-bit'

# shellcheck disable=SC2086 # lists of words
list() {
    echo 'tests/run.sh quick' && list_steps $QUICK
    echo 'tests/run.sh' && list_steps $DEFAULT $DEFAULT_BACKGROUND
    echo 'tests/run.sh extra' && list_steps $EXTRA_ALONE $EXTRA $EXTRA_BESIDE $EXTRA_BACKGROUND
    echo 'tests/run.sh slow' && list_steps $SLOW $SLOW_BESIDE $SLOW_BACKGROUND
    echo 'parts of e2e-extra, to run by name' && list_steps $PARTS
}

installs=true
[ "${1:-}" != --no-install ] || { installs=false && shift; }
alone=
beside=
meanwhile=
niceness=0
case $* in
--list) list; exit ;;
-h | --help) usage; exit ;;
--background*) results=$BATON_TEST_RESULTS; shift; run_background "$@"; exit ;;
quick) chosen=$QUICK installs=false ;;
'') alone=build chosen=$DEFAULT meanwhile=$DEFAULT_BACKGROUND ;;
extra) alone=$EXTRA_ALONE chosen=$EXTRA beside=$EXTRA_BESIDE meanwhile=$EXTRA_BACKGROUND niceness=19 ;;
slow) alone=build chosen=$SLOW beside=$SLOW_BESIDE meanwhile=$SLOW_BACKGROUND niceness=19 ;;
*) require_steps "$@" && chosen=$* ;;
esac

# .ci/run sets BATON_TEST_RESULTS, so that its two calls build once and end with one total.
results=${BATON_TEST_RESULTS:-$(mktemp -d "$logs/results.XXXXXX")} || exit 1
own_results=$results
[ -z "${BATON_TEST_RESULTS:-}" ] || own_results=
unset BATON_TEST_RESULTS
export BATON_CLIENT_CONFIG=/dev/null # keeps tests away from the developer's own cluster
trap '[ -z "$own_results" ] || rm -rf "$own_results"' EXIT
trap 'exit 1' HUP INT TERM

# shellcheck disable=SC2086 # lists of words
{
    ! "$installs" || install_packages $alone $chosen $beside $meanwhile
    PATH=$(deploy/toolchain.sh) || exit
    run $alone
    start_background 0 $beside
    start_background "$niceness" $meanwhile
    run $chosen
    finish_background
}
summary
