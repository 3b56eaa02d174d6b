# shellcheck shell=sh disable=SC2154 # `root` is the caller's
# Sourced by the tests of this folder.
export GIT_AUTHOR_NAME=test GIT_AUTHOR_EMAIL=test@example.org GIT_COMMITTER_NAME=test GIT_COMMITTER_EMAIL=test@example.org

# plain_clone FOLDER: a repository without tags. Its one commit is the working tree, so uncommitted changes are tested too.
plain_clone() {
    git init -q -b main "$1" &&
        git -C "$root" ls-files -z --cached --others --exclude-standard | tar -C "$root" --null --ignore-failed-read -T - -c |
        tar -C "$1" --no-same-owner -x &&
        git -C "$1" add --force . && git -C "$1" -c commit.gpgsign=false commit -qm baton
}
