# shellcheck shell=sh disable=SC2154 # `image` and `mine` are cluster.sh's
# Sourced by cluster.sh: the image's static baton in an image that holds nothing else. It runs as PID 1, as a user without an
# account, on a read-only root, and reaches a node over HTTPS by a name that only DNS knows.

bare=localhost/bare
LARGEST_STATIC_BYTES=10000000

bare_image_is_built() {
    mkdir "$mine/bare" && cat >"$mine/bare/Dockerfile" <<END || return 1
FROM scratch
COPY --from=localhost/baton /usr/local/bin/baton /usr/local/bin/baton
END
    buildah bud --quiet --pull-never --isolation chroot --tag "$bare" "$mine/bare" || return 1
    bytes=$(podman image inspect --format '{{.Size}}' "$bare")
    echo "$bytes bytes, at most $LARGEST_STATIC_BYTES"
    [ "$bytes" -lt "$LARGEST_STATIC_BYTES" ]
}

notices_name_the_libraries() {
    podman run --rm --network none --entrypoint /bin/sh "$image" -c \
        'test -s /etc/ssl/certs/ca-certificates.crt && cat /usr/local/share/doc/baton/NOTICES' >"$mine/notices" || return 1
    sed -n 's/^    \([a-z][a-z]*\)[-0-9]*=.*/\1/p' "$mine/notices" >"$mine/sources"
    grep -q 'GNU LESSER GENERAL PUBLIC LICENSE' "$mine/notices" && grep -x glibc "$mine/sources" || return 1
    while read -r source; do
        grep -F "| \`$source\` |" docs/reference/licenses.md || { echo "docs/reference/licenses.md lacks $source" && return 1; }
    done <"$mine/sources"
}

# in_bare 'PODMAN OPTIONS' ARGUMENT...
in_bare() {
    options=$1
    shift
    # shellcheck disable=SC2086 # a list of words
    docker run --network static --no-hosts --passwd=false --read-only --cap-drop all --user 54321:54321 \
        -e BATON_ENDPOINT=https://locks:7420 $options "$bare" /usr/local/bin/baton "$@"
}

with_ca="-v $mine/tls/ca.pem:/ca.pem:ro -e BATON_CA_FILE=/ca.pem"

tls_node_starts() {
    deploy/make-certs.sh "$mine/tls" n1,locks && chmod -R a+rX "$mine/tls" && podman network create static &&
        podman run --detach --name locks --network static -v "$mine/tls:/tls:ro" -e BATON_INSECURE=1 "$image" --node n1 \
            --tls-cert /tls/n1.pem --tls-key /tls/n1.key --tls-ca /tls/ca.pem &&
        poll podman healthcheck run locks
}

# says TEXT COMMAND...
says() {
    text=$1
    shift
    "$@" >"$mine/said" 2>&1
    cat "$mine/said"
    grep -qF -- "$text" "$mine/said"
}

bare_job_runs() {
    says '"held":true' in_bare "--rm $with_ca" run bare --ttl 1m -- /usr/local/bin/baton show bare --json &&
        says 'succeeded' in_bare "--rm $with_ca" runs bare
}

bare_agent_runs() {
    cat >"$mine/agent.yaml" <<END
listen: ":7480"
jobs:
  - schedule: tick
    every: 1s
    command: [/usr/local/bin/baton, --version]
END
    chmod a+r "$mine/agent.yaml"
    in_bare "--detach --name agent -p 127.0.0.1:7480:7480 -v $mine/agent.yaml:/agent.yaml:ro $with_ca" agent --config /agent.yaml &&
        poll says succeeded podman exec agent /usr/local/bin/baton runs tick && curl -s -f -m 10 http://127.0.0.1:7480/metrics &&
        podman stop agent && [ "$(podman inspect --format '{{.State.ExitCode}}' agent)" = 0 ]
    status=$?
    podman logs agent
    return "$status"
}

# The file names a module that only Red Hat's glibc could load.
finds_bundle() {
    printf 'hosts: sss [!UNAVAIL=return] myhostname\n' >"$mine/nsswitch.conf" && chmod a+r "$mine/nsswitch.conf" &&
        in_bare "--rm -v $mine/tls/ca.pem:$1:ro -v $mine/nsswitch.conf:/etc/nsswitch.conf:ro" health
}

check 'the static baton is small, and can be copied into an empty image' bare_image_is_built
check 'the image has public CAs, and notices for each library in it' notices_name_the_libraries
check 'a node serves HTTPS' tls_node_starts
check 'the static baton runs a job' bare_job_runs
check 'it runs an agent, which stops with 0' bare_agent_runs
for bundle in /etc/ssl/certs/ca-certificates.crt /etc/ssl/cert.pem /etc/pki/tls/certs/ca-bundle.crt; do
    check "it finds $bundle, and ignores nsswitch.conf" finds_bundle "$bundle"
done
check 'it asks for a CA file' says 'no CA bundle; give the CA file' in_bare --rm health
check 'it asks for zone data' says 'install the package tzdata, or set TZDIR' \
    in_bare --rm run zoned --cron '0 3 * * *' --timezone Europe/Berlin -- true
check 'it says how to do without a shell' says 'Without a shell' in_bare "--rm $with_ca" run shell --ttl 1m -c true
podman rm --force --volumes --time 0 --ignore agent locks >/dev/null
