#!/bin/sh
# Do the tests find mistakes that they know nothing of?
#
#   tests/planted/run.sh [NAME…]    all of NAME.edit unless given
#
# Each mistake is built in, alone. Then the simulator and the contract test, as tests/run.sh has them, run one fresh seed after
# the other until either fails, or needs ten minutes of CPU for one seed. What isn't found within BATON_PLANTED_SEEDS
# seeds (1,000) has gone unnoticed, and fails here, as does a build without mistakes that fails the last seed too.
# BATON_PLANTED_ROUNDS says how often each is looked for (1).
#
# The mistakes named fleet-* are for the fleet simulator instead, whose fixed seeds must show a breach that the build without mistakes
# does not show. An explanation counts too, although it does not fail the simulator. Those named scenario-* must fail a scenario.
# The last line is `N passed, N failed`.
set -u
cd "$(dirname "$0")/../.." || exit 1
most=${BATON_PLANTED_SEEDS:-1000}
rounds=${BATON_PLANTED_ROUNDS:-1}
jobs=${BATON_PLANTED_JOBS:-$(nproc)}
home=$PWD/build/planted

# passes FOLDER PROGRAM ARGUMENT...: prints PROGRAM if it fails. Limits the CPU time, which other load does not change.
passes() {
    folder=$1 program=$2
    shift 2
    [ "$program" = "$unaffected" ] || prlimit --cpu=600 "$folder/$program" --no-shrink "$@" >/dev/null 2>&1 || { echo "$program" && return 1; }
}

# seed FOLDER SEED: runs both programs, except $unaffected, and prints the one that failed. Given several seeds, they would also fail if
# an event is too rare.
seed() {
    passes "$1" contract --seed "$2" --seeds 1 &&
        passes "$1" sim --from "$2" --seeds 1 &&
        passes "$1" contract --rolling --seed "$2" --steps 5000 &&
        passes "$1" sim --rolling --from "$2" --seeds 1 --steps 50000
}

# One search: how many seeds it took, who found it, and the first seed.
if [ "${1:-}" = --round ]; then
    first=$(od -An -N5 -tu8 /dev/urandom | tr -d ' ')
    # The contract test links only the core, so it cannot find a bug in another module.
    unaffected=$(cmp -s "$home/clean/contract" "$home/mistaken/contract" && echo contract)
    n=0
    finder=
    while [ -z "$finder" ] && [ "$n" -lt "$most" ]; do
        finder=$(seed "$home/mistaken" $((first + n)))
        n=$((n + 1))
    done
    wrong=$(seed "$home/clean" $((first + n - 1))) || finder="UNCLEAN:$wrong"
    echo "$n ${finder:-NOBODY} $first"
    exit
fi

PATH=$(deploy/toolchain.sh) || exit
TMPDIR=$(mktemp -d) && export TMPDIR || exit # a fleet simulator that is ended early leaves its directories
trap 'rm -rf "$TMPDIR"' EXIT

# build_with NAME TARGET...: with this mistake, or with none if NAME is empty.
build_with() {
    cmake --preset release -B "$home" -DBATON_PLANT="$1" && shift && cmake --build "$home" -j "$jobs" --target "$@"
} >"$home/build.log" 2>&1

# build FOLDER NAME
build() {
    build_with "$2" sim contract && mkdir -p "$home/$1" && cp "$home/tests/sim/sim" "$home/tests/contract/contract" "$home/$1"
}

simulate_fleet() {
    tests/fleet/run.sh "$home/tests/fleet/fleet_sim" --fail-fast
}

# Prints the first breach in its input that the clean build doesn't show. Breaches are compared by rule and circumstances, without
# the seed, because a mistake also changes what else happens in a seed. Returning at once ends the simulation at its next output.
first_new_breach() {
    sed -n 's/^BREACH seed [0-9]* //p' "$home/clean.txt" >"$home/clean-breaches"
    while read -r line; do
        case $line in
        BREACH*) printf '%s\n' "$line" | grep -vFf "$home/clean-breaches" && return ;;
        esac
    done
    return 1
}

# look_in_fleet NAME: a crash of the simulator does not count as a catch.
look_in_fleet() {
    [ -n "$clean_fleet" ] || { build_with '' fleet_sim && simulate_fleet >"$home/clean.txt" && clean_fleet=passes || clean_fleet=fails; }
    [ "$clean_fleet" = passes ] || { echo "FAILED  $1: the fixed seeds fail without it too, $home/build.log and clean.txt" && return 1; }
    build_with "$1" fleet_sim || { echo "FAILED  $1: it isn't built, $home/build.log" && return 1; }
    breach=$(simulate_fleet | first_new_breach) || { echo "FAILED  $1: the fixed seeds find no new breach" && return 1; }
    echo "ok      $1: ${breach#BREACH }"
}

# look_in_scenarios NAME
look_in_scenarios() {
    build_with "$1" test_fleet_scenarios || { echo "FAILED  $1: it isn't built, $home/build.log" && return 1; }
    "$home/tests/fleet/scenarios/test_fleet_scenarios" >"$home/$1.txt" 2>&1
    failure=$(grep -m 1 '^FAILED' "$home/$1.txt") || { echo "FAILED  $1: all scenarios pass" && return 1; }
    echo "ok      $1: ${failure#FAILED }"
}

# look_for NAME: fails unless it is found each time.
look_for() {
    case $1 in
    fleet-*) look_in_fleet "$1"; return ;;
    scenario-*) look_in_scenarios "$1"; return ;;
    esac
    if ! build mistaken "$1"; then
        echo "FAILED  $1: it isn't built, $home/build.log"
        return 1
    fi
    found=$home/$1.txt
    seq "$rounds" | xargs -P "$jobs" -I '{}' tests/planted/run.sh --round '{}' | sort -n >"$found"
    verdict=ok
    [ "$(grep -cE '^[0-9]+ (sim|contract) ' "$found")" -eq "$rounds" ] || verdict=FAILED
    printf '%-7s %s: seeds to the catch: median %s, worst %s, of %s; by the simulator %s, by the contract test %s\n' \
        "$verdict" "$1" "$(sed -n "$(((rounds + 1) / 2))s/ .*//p" "$found")" "$(sed -n '$s/ .*//p' "$found")" "$rounds" \
        "$(grep -c ' sim ' "$found")" "$(grep -c ' contract ' "$found")"
    while read -r n finder first; do
        case $finder in
        NOBODY) echo "        | not found in $n seeds from $first" ;;
        UNCLEAN:*) echo "        | ${finder#*:} also fails without the planted bug, at seed $((first + n - 1))" ;;
        esac
    done <"$found"
    [ "$verdict" = ok ]
}

if [ $# -eq 0 ]; then
    for edit in tests/planted/*.edit; do
        set -- "$@" "$(basename "$edit" .edit)"
    done
fi
mkdir -p "$home"
build clean '' || { cat "$home/build.log" && exit 1; }
clean_fleet=
passed=0
failed=0
for name in "$@"; do
    if look_for "$name"; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
    fi
done
printf '\n%d passed, %d failed\n' "$passed" "$failed"
[ "$failed" -eq 0 ]
