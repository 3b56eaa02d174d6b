#!/bin/sh
# Tests the step runner (tests/steps.sh) with a small table of its own. Ends with a line `N passed, N failed`.
set -u
root=$(cd "$(dirname "$0")/../.." && pwd)
mine=$(mktemp -d) || exit 1
trap 'rm -rf "$mine"' EXIT
. "$root/tests/checks.sh"
cd "$mine" || exit 1

cat >script <<END
#!/bin/sh
script=$mine/script results=$mine/results
. "$root/tests/steps.sh"
steps() {
    step base - - 'notes each of its runs' sh -c 'echo ran >>base-runs'
    step counted - base '' echo '3 passed, 0 failed, 2 skipped'
    step ctest - base '' sh -c 'echo "80% tests passed, 1 tests failed out of 5"; echo more; exit 8'
    step skipped - - '' sh -c 'echo needs root; exit 77'
    step late - - 'fails after its tests' sh -c 'echo "1 passed, 0 failed"; exit 1'
    step mended - - '' test -e mend
    step dependent - mended '' true
}
[ "\$1" != --background ] || { shift && run_background "\$@" && exit; }
mkdir -p "\$results"
require_steps "\$@"
resume "\$@"
start_background 1 "\$1"
shift
run "\$@"
finish_background
summary
END
chmod +x script

# ends STATUS LAST_LINE STEP...: the first step runs in the background.
ends() {
    status=$1
    line=$2
    shift 2
    ./script "$@" >out 2>&1
    actual=$?
    cat out
    [ "$actual" -eq "$status" ] && [ "$(tail -n 1 out)" = "$line" ]
}

fresh() {
    rm -rf results base-runs && "$@"
}

base_ran_once() {
    [ "$(wc -l <base-runs)" -eq 1 ]
}

resumes() {
    touch mend && ends 0 '3 passed, 0 failed' base mended dependent && base_ran_once
}

tiers_have_every_step() {
    "$root/tests/run.sh" --list | awk '/^  / { print $1 }' | sort -u >listed
    awk '$1 == "step" { print $2 }' "$root/tests/run.sh" | sort | diff - listed
}

check 'counts are added up, and a failure in the background fails the run' fresh ends 1 '8 passed, 1 failed, 2 skipped' ctest counted
check 'a step that two others need runs once' base_ran_once
check 'a skipped step says why' fresh ends 0 '1 passed, 0 failed, 1 skipped' base skipped
check 'its reason is shown' grep -x 'skip    skipped: needs root' out
check 'a bad exit code counts as a failure' fresh ends 1 '2 passed, 1 failed' base late
check 'a step fails if the one it needs has failed' fresh ends 1 '1 passed, 2 failed' base mended dependent
check 'a resumed run repeats only what has not passed' resumes
check 'an unknown step is an error' ends 64 "./script: unknown step or option 'nope'; './script --list' lists the steps" nope
check 'every step of tests/run.sh is in a tier' tiers_have_every_step
checks_end
