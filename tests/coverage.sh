#!/bin/sh
# Which lines of the programs do the unit tests, the contract test, the simulation and those end-to-end tests run that are about what
# no other test reaches, the command line and the node as a whole?
#
#   tests/coverage.sh
#
# Fails when a module is below its floor (tests/coverage.py), or when a test fails. Reports the branches of server/core that
# were never taken.
set -eu
cd "$(dirname "$0")/.."
build=build/coverage
jobs=$(nproc)
status=0

PATH=$(deploy/toolchain.sh) || exit
cmake --preset coverage >/dev/null
cmake --build --preset coverage -j "$jobs" >/dev/null
tests/coverage.py "$build" clear
# The simulator runs below, with longer seeds than ctest's.
ctest --test-dir "$build" --no-tests=error --output-on-failure -j "$jobs" -E '^sim_short$' || status=1
"$build/tests/sim/sim" --seeds 60 --from 1 --jobs "$jobs" || status=1
# Without what measures time, or calls of the system, of which writing the counts makes some.
BATON_E2E_POLITE=1 tests/e2e/run.sh "$build/bin/batond" test_client test_process test_tls test_tokens test_backup test_wrong_input \
    test_members test_reload test_pages test_timetables test_ledger test_crontab test_acquire_batch test_quotas \
    test_status test_host_api test_constraints_api test_adopt test_agent_detach test_setup test_bundle test_foreign_hosts \
    test_environment_file test_planned_pauses test_reboot_api test_report -frozen -reaches_the_disk || status=1
tests/coverage.py "$build" lines || status=1
tests/coverage.py "$build" branches server/core || status=1
exit "$status"
