# shellcheck shell=sh disable=SC2154,SC2016 # `mine` and `user` are readme.sh's; scripts for other shells
# Sourced by readme.sh: "Three containers", and the commands of docs/operations/containers.md that a user without Linux needs.

# tests/deploy/containers runs a real Prometheus.
make_idle_prometheus() {
    printf 'FROM debian:trixie-slim\nSTOPSIGNAL SIGKILL\nENTRYPOINT ["sh", "-c", "exec sleep infinity"]\n' |
        as_user docker build --quiet --tag "$(sed -n 's/^ *image: \(.*prometheus.*\)/\1/p' deploy/compose.yaml)" -
}

nodes_are_healthy() {
    for port in 7420 7421 7422; do
        poll curl -fs "localhost:$port/health" || return 1
    done
}

# Nothing polls here: the cluster must serve as soon as the command returns.
cluster_comes_up() {
    make_idle_prometheus && timed docker compose -f deploy/compose.yaml up -d --wait && requests_work &&
        curl -fsS localhost:7421/locks/report && curl -fsS localhost:7422/locks/report
}

quickstart_names_the_ports() {
    exits 1 deploy/quickstart.sh && printed 'If port 7420' && ! docker container inspect baton-quickstart
}

# holds_the_lock [CURL_OPTION...]: the one that the README's first request got.
holds_the_lock() {
    nodes_are_healthy && curl -fsS "$@" localhost:7420/locks/report | grep '"holder":"host-a"'
}

key_comes_and_goes() {
    head -c 32 /dev/urandom >deploy/cluster-key && chmod 400 deploy/cluster-key && chown 7420 deploy/cluster-key &&
        as_user docker compose -f deploy/compose.yaml -f deploy/compose.key.yaml up -d --wait && holds_the_lock &&
        docker exec baton-n3-1 sh -c 'cat "$BATON_CLUSTER_KEY_FILE"' | cmp - deploy/cluster-key && rm deploy/cluster-key &&
        as_user docker compose -f deploy/compose.yaml up -d && holds_the_lock
}

cluster_is_secured() {
    secret=$(as_user sh -c "$(sed -n 's/^#   //; /^docker run/,/cat admin.secret/p' deploy/compose.secure.yaml)") &&
        as_user docker compose -f deploy/compose.yaml -f deploy/compose.secure.yaml up -d --wait &&
        echo "Authorization: Bearer $secret" >"$mine/header" && holds_the_lock -H "@$mine/header" &&
        curl -s localhost:7420/locks/report | grep '"status":401'
}

cluster_goes_down() {
    as_user docker compose -f deploy/compose.yaml down -v && no_container_is_left
}

init_runs_in_the_image() (
    script='docker run --rm --user "$(id -u):$(id -g)" --security-opt label=disable -v "$PWD:/work" -w /work -e HOME=/work \
        --entrypoint baton localhost/baton init cluster n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --webhook-file slack.url'
    cd "$mine/home" && as_user sh -c 'echo https://chat.example/hook >slack.url' && exits 0 sh -c "$script" && [ -s cluster/n1.bundle ] &&
        all_files_are_the_users
)

check "compose up needs no step before it, and the README's requests work straight after it" cluster_comes_up
check 'docker build works too' as_user docker build -f deploy/Dockerfile -t localhost/baton .
check 'the quickstart says that its ports are taken' quickstart_names_the_ports
check 'the volumes work with a cluster key, and again without it' key_comes_and_goes
check 'compose.secure.yaml keeps the data, and requires an API token' cluster_is_secured
check 'down removes the containers' cluster_goes_down
check 'baton init runs through docker run' init_runs_in_the_image
