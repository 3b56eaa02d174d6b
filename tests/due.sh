# shellcheck shell=sh
# Decides which steps of tests/full.sh a release needs. A step is due if its folders (tests/folders.txt) have changed since the
# last release, and it has not passed with their present contents.
#
# tests/passed.txt records the passes. It is committed and names contents instead of commits, so it stays valid in a new clone and
# after a rebase.

PASSED=tests/passed.txt

# folders STEP: one path on each line. A build has none, and runs only for the steps that come after it.
folders() {
    awk -F ': ' -v step="$1" '!/^#/ && index(" " $1 " ", " " step " ") { gsub(/ /, "\n", $2); print $2 }' tests/folders.txt
}

# git_on_folders STEP ARGUMENT...
git_on_folders() {
    paths=$(folders "$1")
    shift
    echo "$paths" | xargs git "$@" -- ":!$PASSED"
}

# folders_digest STEP: covers uncommitted files too.
folders_digest() {
    git_on_folders "$1" ls-files -z --cached --others --exclude-standard | sort -z | xargs -0r sha256sum 2>/dev/null |
        sha256sum | cut -c 1-16
}

# has_changed STEP: also true if git cannot tell, as in a shallow clone.
has_changed() {
    release=$(awk 'END { print $2 }' tests/upgrade/releases)
    commits=$(git_on_folders "$1" rev-list "$release..HEAD" 2>/dev/null) || return 0
    printf %s "$commits" | grep -qvxFf .git-blame-ignore-revs || [ -n "$(git_on_folders "$1" status --porcelain --untracked-files)" ]
}

# step_state STEP: prints `due`, or why the step is not: `passed`, `unchanged` or `build`.
step_state() {
    if [ -z "$(folders "$1")" ]; then
        echo build
    elif ! has_changed "$1"; then
        echo unchanged
    elif grep -q "^$1 $(folders_digest "$1") " "$PASSED"; then
        echo passed
    else
        echo due
    fi
}

# record_pass STEP [DIGEST]: replaces the step's line. Without a digest it only deletes the line. Steps may end at the same time.
record_pass() (
    exec 8<"$PASSED"
    flock 8
    lines=$(grep -v "^$1 " "$PASSED"; [ -z "${2:-}" ] || echo "$1 $2 $(date -u +%F)")
    echo "$lines" | sort >"$PASSED"
)
