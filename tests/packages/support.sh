# Sourced by run.sh and nodes.sh, which say where: `scratch`.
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
within() {
    end=$(($(date +%s) + $1))
    shift
    until "$@" >"$scratch/try" 2>&1; do
        if [ "$(date +%s)" -ge "$end" ]; then
            cat "$scratch/try"
            return 1
        fi
        sleep 0.2
    done
    cat "$scratch/try"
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
