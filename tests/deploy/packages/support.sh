# Sourced by the scripts of this folder, which set `scratch` and `root`.
# shellcheck shell=sh disable=SC2154
passed=0
failed=0

# check NAME COMMAND…
check() {
    name=$1
    shift
    if "$@" >"$scratch/log" 2>&1; then
        passed=$((passed + 1))
        printf 'ok     %s\n' "$name"
    else
        failed=$((failed + 1))
        printf 'FAILED %s\n' "$name"
        tail -n 40 "$scratch/log" | sed 's/^/       | /'
    fi
}

# within SECONDS COMMAND…: until it succeeds; its last output is shown in any case.
within() (
    end=$(($(date +%s) + $1))
    shift
    output=$(mktemp "$scratch/try.XXXXXX")
    trap 'cat "$output"' EXIT
    until "$@" >"$output" 2>&1; do
        [ "$(date +%s)" -lt "$end" ] || return 1
        sleep 0.2
    done
)

# each HOSTS FUNCTION [ARGUMENT]: calls it for one host after the other.
each() (
    for host in $1; do
        "$2" "$host" ${3:+"$3"} || return 1
    done
)

# prints PATTERN COMMAND…: which also has to succeed.
prints() (
    pattern=$1
    shift
    output=$("$@" 2>&1)
    status=$?
    printf '%s\n' "$output"
    [ "$status" = 0 ] && printf '%s\n' "$output" | grep -qE "$pattern"
)

# Each step needs those before it.
step() {
    [ "$failed" -gt 0 ] || check "$@"
}

# begin NAME COMMAND…: beside what follows, until `end NAME`.
begin() {
    part=$1
    shift
    (
        ("$@") >"$scratch/$part.log" 2>&1 && touch "$scratch/$part.right"
        touch "$scratch/$part.over"
    ) &
}

end() {
    until [ -e "$scratch/$1.over" ]; do sleep 0.1; done
    cat "$scratch/$1.log"
    [ -e "$scratch/$1.right" ]
}

# layer NAME LOWER…: mounts these folders at NAME, with what is written there in NAME.upper.
layer() {
    layer=$scratch/$1
    shift
    mkdir -p "$layer" "$layer.upper" "$layer.work"
    mount -t overlay overlay -o "lowerdir=$(IFS=: && echo "$*"),upperdir=$layer.upper,workdir=$layer.work" "$layer"
}

summary() {
    printf '%d passed, %d failed\n' "$passed" "$failed"
    [ "$failed" -eq 0 ]
}

# saved_block PAGE FILE: the code block that the page marks as this file.
saved_block() {
    sed -n "/^<!-- saved as $2 -->\$/,/^\`\`\`\$/p" "$root/$1" | sed '1,2d; $d' | grep .
}

# recipe FILE [OLD NEW]…: the jobs of that file of deploy/recipes, or of that block of the manual's recipes, to append to an agent.yaml.
# Each text OLD has to occur there.
recipe() (
    file=$root/deploy/recipes/$1
    text=$(if [ -f "$file" ]; then cat "$file"; else saved_block docs/guides/recipes.md "$1"; fi | grep '^  ') || return 1
    shift
    while [ $# -gt 0 ]; do
        case $text in
        *"$1"*) text=${text%%"$1"*}$2${text#*"$1"} ;;
        *) echo "the recipe no longer has: $1" >&2 && return 1 ;;
        esac
        shift 2
    done
    printf '%s\n' "$text"
)
