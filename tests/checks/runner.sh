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
    step base - - 'notes each of its runs' sh -c 'echo ran >>base-runs; echo "note: of the base"'
    step counted - base '' echo '3 passed, 0 failed, 2 skipped'
    step ctest - base '' sh -c 'echo "80% tests passed, 1 tests failed out of 5"; echo more; exit 8'
    step ctest-4.4 - - '' echo '100% tests passed out of 5'
    step habits - - '' sh -c 'echo "note: \$LC_ALL \${LANGUAGE:-none} \$(umask) \$http_proxy \$no_proxy"'
    step skipped - - '' sh -c 'echo needs root; exit 77'
    step late - - 'fails after its tests' sh -c 'echo "1 passed, 0 failed"; exit 1'
    step isolated - - '' sh -c '! printenv BATON_TEST_RESULTS'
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

resets_habits() (
    umask 077
    export LC_ALL=POSIX LANGUAGE=de http_proxy=http://127.0.0.1:9 no_proxy=example.com
    fresh ends 0 '2 passed, 0 failed' base habits && grep -F "| C.UTF-8 none 0022 $http_proxy localhost,127.0.0.1,::1,example.com" out
)

resumes() {
    touch mend && ends 0 '3 passed, 0 failed' base mended dependent && base_ran_once
}

# tests/full.sh itself, in a repository of its own. The steps coverage and planted only record their runs, and planted fails
# until it is mended. On request it kills the whole run, or hangs. The other steps fail, because their programs are missing.
make_repository() {
    mkdir -p repository/tests/planted repository/tests/upgrade repository/deploy repository/server || return
    cp "$root/tests/full.sh" "$root/tests/steps.sh" "$root/tests/due.sh" repository/tests || return
    printf 'coverage: server\nplanted: tests/planted\nplanted: client/*.c\n' >repository/tests/folders.txt
    touch repository/tests/passed.txt repository/.git-blame-ignore-revs
    printf '#!/bin/sh\n' >repository/tests/deps.sh
    printf '#!/bin/sh\nprintenv PATH\n' >repository/deploy/toolchain.sh
    printf '#!/bin/sh\necho coverage >>../runs\ntest ! -e ../skip || exit 77\n' >repository/tests/coverage.sh
    cat >repository/tests/planted/run.sh <<'END'
#!/bin/sh
echo planted >>../runs
echo "$BATON_PLANTED_ROUNDS" >../rounds
[ ! -e ../interrupt ] || kill -s KILL 0
[ ! -e ../hang ] || exec flock ../hang sh -c 'touch ../hanging; exec sleep 600'
test -e ../planted-mended
END
    chmod -R +x repository/tests repository/deploy
    echo build >repository/.gitignore
    git -C repository init -q && commit && echo "1.0.0 $(git -C repository rev-parse HEAD)" >repository/tests/upgrade/releases && commit
}

commit() {
    git -C repository add . && git -C repository -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm test "$@"
}

# full_runs STATUS STEPS_THAT_RUN ARGUMENT...
full_runs() {
    status=$1
    expected=$2
    shift 2
    : >runs
    setsid -w repository/tests/full.sh "$@"
    [ $? -eq "$status" ] && [ "$(xargs <runs)" = "$expected" ]
}

# is_due STEPS [REPOSITORY]
is_due() {
    [ "$("${2:-repository}/tests/full.sh" --list | awk '$2 == "due" { print $1 }' | xargs)" = "$1" ]
}

full_ignores_other_changes() {
    make_repository && touch repository/other.c && commit && full_runs 0 '' &&
        touch repository/server/a.c && commit && is_due coverage &&
        git -C repository rev-parse HEAD >repository/.git-blame-ignore-revs && is_due ''
}

full_records_a_pass() {
    echo change >repository/server/a.c && full_runs 0 coverage 1 && is_due coverage &&
        touch skip && full_runs 0 coverage && is_due coverage && rm skip && full_runs 0 coverage && is_due ''
}

full_knows_passes_in_a_clone() {
    commit && commit --amend -m rebased && git clone -q repository clone && is_due '' clone &&
        git clone -q --depth 1 "file://$mine/repository" shallow && is_due planted shallow
}

full_repeats_changed_and_failed_steps() {
    mkdir -p repository/client/deep && touch repository/client/deep/new.c && rm repository/server/a.c && is_due 'coverage planted' &&
        touch planted-mended && full_runs 0 planted planted && is_due coverage &&
        rm planted-mended && full_runs 1 planted --restart planted && is_due 'coverage planted'
}

full_resumes() {
    full_runs 1 'coverage planted' coverage planted &&
        touch planted-mended && full_runs 0 planted coverage planted && full_runs 0 '' coverage planted
}

full_restarts() {
    full_runs 0 planted --restart planted && full_runs 0 '' coverage planted
}

# The step kubernetes comes after containers, which needs other packages.
installs_for_earlier_steps() {
    cp "$root/tests/run.sh" repository/tests && printf '#!/bin/sh\necho "$@" >../groups\nexit 1\n' >repository/tests/deps.sh &&
        ! repository/tests/run.sh kubernetes && grep -x 'containers kubernetes' groups
}

full_sees_changes() {
    touch repository/new.c && full_runs 0 'coverage planted' coverage planted
}

full_resumes_after_a_kill() {
    touch interrupt && ! setsid -w repository/tests/full.sh --restart coverage planted &&
        rm interrupt && full_runs 0 planted coverage planted
}

full_goes_on_after_a_failure() {
    rm planted-mended && full_runs 1 'planted coverage' --restart planted coverage
}

# planted_rounds EXPECTED ARGUMENT...
planted_rounds() {
    expected=$1
    shift
    repository/tests/full.sh --restart "$@"
    [ "$(cat rounds)" = "$expected" ]
}

full_scales_loops() {
    planted_rounds 20 planted && planted_rounds 20 600 planted && planted_rounds 10 30 planted && planted_rounds 1 1 planted &&
        planted_rounds 1 0 planted
}

full_reports_each_step_once() {
    repository/tests/full.sh --list | awk '/^  [^ ]/ { print $1 } END { print "dependencies" }' | sort >listed
    planted_rounds 2 6 --all >out && sed -nE 's/^(ok|FAILED) +([a-z0-9.-]+).*/\2/p' out | sort | diff - listed
}

# full_stops_its_background SIGNAL
full_stops_its_background() {
    rm -f hanging && touch hang
    repository/tests/full.sh --restart 1 --all &
    timeout 120 sh -c 'until [ -e hanging ]; do sleep 0.1; done' && kill -s "$1" $! && ! wait $! && flock -w 120 hang rm hang
}

tiers_have_every_step() {
    "$root/tests/run.sh" --list | awk '/^  / { print $1 }' | sort -u >listed
    awk '$1 == "step" { print $2 }' "$root/tests/run.sh" | sort | diff - listed
}

# A misspelled step or a moved folder would keep a step from ever being due.
folders_are_complete() (
    cd "$root" && set -f || exit
    sed -n 's/^\([^#]*\): .*/\1/p' tests/folders.txt | xargs -n 1 | sort -u >"$mine/listed"
    awk '$1 == "step" && $2 !~ /build$/ { print $2 }' tests/full.sh | sort | diff - "$mine/listed" &&
        sed -n 's/^[^#]*: //p' tests/folders.txt | xargs git ls-files --error-unmatch -- >/dev/null
)

check 'counts are added up, and a failure in the background fails the run' fresh ends 1 '8 passed, 1 failed, 2 skipped' ctest counted
check 'a step that two others need runs once' base_ran_once
check 'the failed steps are listed at the end' test "$(grep '^failed: ' out)" = 'failed: ctest'
check "ctest 4.4's summary is counted too" fresh ends 0 '6 passed, 0 failed' base ctest-4.4
check "a step has neither the user's language nor umask, and no proxy for loopback" resets_habits
check 'a skipped step says why' fresh ends 0 '1 passed, 0 failed, 1 skipped' base skipped
check 'its reason is shown' grep -x 'skip    skipped: needs root' out
check 'so is a note' grep -x '        | of the base' out
check 'a background step does not inherit the results folder' fresh ends 0 '2 passed, 0 failed' isolated base
check 'a bad exit code counts as a failure' fresh ends 1 '2 passed, 1 failed' base late
check 'a step fails if the one it needs has failed' fresh ends 1 '1 passed, 2 failed' base mended dependent
check 'a resumed run repeats only what has not passed' resumes
check 'an unknown step is an error' ends 64 "./script: unknown step or option 'nope'; './script --list' lists the steps" nope
check 'every step of tests/run.sh is in a tier' tiers_have_every_step
check 'every step of tests/full.sh has folders, and they exist' folders_are_complete
check 'a change in other folders, or a mechanical one, makes no step due' full_ignores_other_changes
check 'a due step runs, and is no longer due once it has passed, but not by a short run or a skip' full_records_a_pass
check 'a clone knows the passes, and a shallow one takes all folders as changed' full_knows_passes_in_a_clone
check 'a new or deleted file makes a step due again, and so does a failure' full_repeats_changed_and_failed_steps
check 'tests/full.sh resumes after a failure' full_resumes
check 'tests/full.sh --restart STEP keeps the results of other steps' full_restarts
check 'tests/full.sh starts over when the sources change' full_sees_changes
check 'tests/full.sh resumes after it was killed' full_resumes_after_a_kill
check 'tests/full.sh runs the steps behind one that fails' full_goes_on_after_a_failure
check 'tests/full.sh MINUTES shortens the loops' full_scales_loops
check 'tests/full.sh --all runs each step once, and passes MINUTES to the background' full_reports_each_step_once
check 'a stopped tests/full.sh leaves no background step running' full_stops_its_background TERM
check 'neither does a killed one' full_stops_its_background KILL
check 'a step gets the packages of the steps that it needs' installs_for_earlier_steps
checks_end
