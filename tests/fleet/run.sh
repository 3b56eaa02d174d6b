#!/bin/sh
# Simulates the fixed seeds, the first BATON_FLEET_SEEDS of them (default 16), and checks that a seed always gives the same run.
#
#   tests/fleet/run.sh FLEET_SIM [OPTION...]    the options are those of FLEET_SIM --help
set -u
program=$1
shift

# The line has a hash of the time and kind of every event. Logging must not change the run either.
summary() {
    "$program" --from 1000 --hours 2 --hosts 3 --jobs 6 --nodes 3 "$@" | grep '^seed '
}

first=$(summary)
if [ -z "$first" ] || [ "$first" != "$(summary --verbose)" ]; then
    echo "FAILED: two runs of one seed differ. The first: $first"
    exit 1
fi
# Among the other events, a command rarely hangs for long enough to overrun.
"$program" --from 17 --seeds 2 --hours 24 --hosts 2 --jobs 8 --nodes 1 --event 'command hangs' "$@" || exit
# Likewise, an outage rarely covers the start of a firing that stays open.
"$program" --from 1 --hours 8 --hosts 2 --jobs 8 --nodes 1 --event 'nodes killed' "$@" || exit
# The first seeds have few reboots of hosts with nodes.
"$program" --from 4 --patching "$@" || exit
# They may never draw the commands that only read.
"$program" --from 2 --hours 4 --hosts 2 --jobs 6 --nodes 1 --event read "$@" || exit
# Nor may they ever make skip_if skip, because few jobs have one.
"$program" --from 1 --hours 6 --hosts 2 --jobs 8 --nodes 1 --event 'skip_if skips' "$@" || exit
# They have no planned pauses, and no policies.
"$program" --from 2 --hours 12 --hosts 3 --jobs 8 --nodes 1 --event policy "$@" || exit
"$program" --from 2 --seeds 3 --hours 12 --hosts 3 --jobs 8 --nodes 1 --event 'planned pause' "$@" || exit
# They have no blackouts.
"$program" --from 6 --hours 6 --hosts 2 --jobs 8 --nodes 1 --event blackout "$@" || exit
"$program" --from 22 --hours 4 --hosts 3 --jobs 8 --nodes 3 --event blackout "$@" || exit
exec "$program" --from 1 --seeds "${BATON_FLEET_SEEDS:-16}" --workers "$(nproc)" "$@"
