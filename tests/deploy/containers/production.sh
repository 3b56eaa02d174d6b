# shellcheck shell=sh disable=SC2154,SC2016 # `root`, `mine` and others are cluster.sh's; scripts for other shells
# Sourced by cluster.sh: "Three hosts with TLS" of docs/operations/containers.md, with the page's own commands.
# n1 to n3 are the nodes' hosts, and web runs jobs.

. "$root/tests/deploy/containers/hosts.sh"
admin=$mine/admin

# On the admin's machine.
baton() {
    env -u BATON_CLIENT_CONFIG -C "$admin" XDG_CONFIG_HOME="$admin/.config" "$root/build/containers/baton" "$@"
}

# copy_images FROM TO: between two container storages. Layers never change, so they are linked.
copy_images() {
    mkdir -p "$2" && cp -al "$1/overlay" "$2" && cp -a "$1/overlay-images" "$1/overlay-layers" "$2"
}

# host_provide HOST NUMBER: a new host with the image. Loading it is slow, so only the first host does that.
host_provide() {
    if [ -d "$disks/images" ]; then
        copy_images "$disks/images" "$disks/$1/storage" && host_boot "$1" "$2"
    else
        host_boot "$1" "$2" && on "$1" "docker load --quiet --input '$root/build/containers/image.tar'" &&
            copy_images "$disks/$1/storage" "$disks/images"
    fi
}

# ---- the page's steps ----

bundles_are_created() {
    mkdir "$admin" && hosts_prepare || return 1
    "$here/webhook.py" 7491 >"$admin/messages" &
    webhook=$!
    echo http://10.0.0.254:7491/secret-path >"$admin/slack.url" &&
        baton init cluster n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --webhook-file slack.url
}

# node_set_up HOST [OPTIONS]
node_set_up() {
    script='mkdir -p /etc/baton
        docker run --rm -i --user 0 --network host -v /etc/baton:/etc/baton:z -v batond:/var/lib/baton \
            localhost/baton setup /dev/stdin <n1.bundle'
    cp "$admin/cluster/$1.bundle" "$disks/$1/home" && on "$1" "${script%n1.bundle}$1.bundle ${2:-}; rm $1.bundle"
}

node_start() {
    on "$1" '
        docker run -d --name batond --restart always --network host --read-only --cap-drop all --security-opt no-new-privileges \
            --group-add batond -v /etc/baton:/etc/baton:ro,z -v batond:/var/lib/baton localhost/baton service
        docker run -d --name baton-notify --restart always --network host --read-only --cap-drop all --security-opt no-new-privileges \
            --group-add baton-notify -v /etc/baton:/etc/baton:ro,z --no-healthcheck --entrypoint baton localhost/baton service notify'
}

node_install() {
    host_provide "$1" "${1#n}" && node_set_up "$1" && node_start "$1"
}

node_is_healthy() {
    poll on "$1" 'docker exec batond healthcheck.sh' && on "$1" 'docker healthcheck run batond' && return
    on "$1" 'docker logs --tail 30 batond'
    return 1
}

lone_node_is_unhealthy() {
    node_install n1 && poll says '"role":"founding"' on n1 'docker exec batond healthcheck.sh' && ! on n1 'docker healthcheck run batond'
}

cluster_forms() {
    node_install n2 && node_install n3 && node_is_healthy n1 && node_is_healthy n2 && node_is_healthy n3 &&
        baton setup cluster/admin.bundle && poll says 'cluster ok' baton status
}

sample_arrives() {
    on n1 'docker exec baton-notify baton service notify --test' && grep . "$admin/messages"
}

# ---- secrets ----

strangers_are_refused() {
    says 401 curl -s -m 10 -o /dev/null -w '%{http_code}' --cacert "$admin/.config/baton/ca.pem" https://10.0.0.1:7420/locks &&
        ! curl -s -f -m 10 http://10.0.0.1:7420/health
}

secrets_are_private() {
    on n1 'docker exec batond sh -ec "test \$(id -u) = 7420; ! test -r /etc/baton/webhook && ! test -w /etc/baton/tokens"
        docker exec baton-notify sh -ec "test \$(id -u) = 7420; ! test -r /etc/baton/node.key && ! test -r /etc/baton/cluster-key"
        cd /etc/baton
        test -z "$(find node.key cluster-key tokens client-token webhook -perm /027 -o ! -user root)"' &&
        on n1 'cd /etc/baton; cat node.key cluster-key client-token webhook' | grep -v -e '^-----' -e '^.\{0,15\}$' >"$mine/secrets" &&
        on n1 'docker inspect batond baton-notify; docker logs batond; docker logs baton-notify; ps -eww -o args' >"$mine/shown" 2>&1 &&
        [ -s "$mine/secrets" ] && ! grep -F -f "$mine/secrets" "$mine/shown"
}

# ---- clients ----

# agent_runs_job HOST
agent_runs_job() {
    cp "$admin/cluster/hosts.bundle" "$disks/$1/home" && on "$1" '
        mkdir -p /etc/baton
        docker run --rm -i --user 0 --network host -v /etc/baton:/etc/baton:z --entrypoint baton localhost/baton setup /dev/stdin <hosts.bundle
        docker run -d --name baton-agent --restart always --network host --cap-drop all --security-opt no-new-privileges --stop-timeout 660 \
            -v /etc/baton:/etc/baton:ro,z -v baton-agent:/var/lib/baton-agent --no-healthcheck --entrypoint baton localhost/baton service agent
        echo "  - {job: on-$(hostname), every: 2s, shell: echo hello}" >>/etc/baton/agent.yaml' &&
        poll says succeeded baton runs "on-$1" && baton hosts | grep -w "^$1" &&
        poll says hello on "$1" "docker exec baton-agent baton logs on-$1" && return
    on "$1" 'docker logs --tail 30 baton-agent'
    return 1
}

job_host_works() {
    host_provide web 11 && agent_runs_job web
}

# As a user that the image doesn't know, and on the default network.
application_connects() {
    cat >"$disks/web/home/Dockerfile" <<END
FROM scratch
COPY --from=localhost/baton /usr/local/bin/baton /baton
USER 54321:54321
CMD ["/baton", "acquire", "kept", "--ttl", "1h"]
END
    on web 'buildah bud --quiet --pull-never --isolation chroot --tag my-app .
        docker run --rm --group-add 7420 -v /etc/baton:/etc/baton:ro,z --env-file /etc/baton/client.env my-app' && lock_is_kept
}

lock_is_kept() {
    poll says '"held":true' baton show kept --json
}

# ---- operation ----

node_process() {
    on "$1" 'docker inspect --format "{{.State.Pid}}" batond'
}

certificate_is_renewed() {
    before=$(node_process n1) && baton bundle renew cluster && says 'serves the new certificate' node_set_up n1 &&
        [ "$(node_process n1)" = "$before" ]
}

node_was_restarted() {
    now=$(node_process "$1") && [ "$now" != 0 ] && [ "$now" != "$2" ]
}

crashed_node_restarts() {
    before=$(node_process n2) && on n2 "kill -9 $before" && poll node_was_restarted n2 "$before" && node_is_healthy n2
}

# The command is that of podman-restart.service.
host_reboots() {
    host_cut_power n2 && host_boot n2 2 && on n2 'docker start --all --filter restart-policy=always' && node_is_healthy n2 &&
        on n2 'docker exec baton-notify true'
}

next_image_is_made() {
    container=$(buildah from --pull-never "$image") && buildah config --label release=next "$container" &&
        buildah commit --quiet --rm --format docker "$container" "docker-archive:$disks/next.tar:$image:latest"
}

node_is_upgraded() {
    ln "$disks/next.tar" "$disks/$1/home/baton-image-next.tar" && on "$1" '
        docker load --input baton-image-*.tar
        docker stop baton-notify batond && docker rm baton-notify batond' &&
        node_start "$1" && node_is_healthy "$1" && says next on "$1" 'docker inspect --format "{{.Config.Labels.release}}" batond' && lock_is_kept
}

others_go_on() {
    host_destroy n3 && poll baton run beside --ttl 1m -- true && lock_is_kept && poll says n3 baton status
}

# The bundle comes from `replace-node`.
node_joins() {
    node_install "$1" && says 'has joined as a voter' node_set_up "$1" '--wait 2m' &&
        on "$1" 'test ! -e /etc/baton/join-token; docker restart batond' && node_is_healthy "$1" && lock_is_kept
}

host_is_replaced() {
    baton bundle replace-node cluster n3 && node_joins n3 && poll says 'cluster ok' baton status
}

survivor_recovers() {
    host_destroy n2 && host_destroy n3 && on n1 '
        docker stop batond
        docker run --rm -v batond:/var/lib/baton localhost/baton recover --data-dir /var/lib/baton
        docker start batond' && node_is_healthy n1 &&
        baton bundle replace-node cluster n2 && node_joins n2 && baton bundle replace-node cluster n3 && node_joins n3 &&
        baton unfreeze '*' && baton run afterwards --ttl 1m -- true
}

# With an init, the health check sees the arguments of `batond service`, and not its variables.
healthy_behind_init() {
    on n1 'docker rm --force batond
        docker run -d --init --name batond --network host --group-add batond -v /etc/baton:/etc/baton:ro -v batond:/var/lib/baton \
            localhost/baton service' && node_is_healthy n1
}

check 'three hosts: the bundles are created' bundles_are_created
check 'the first node waits, and is not healthy' lone_node_is_unhealthy
check 'three nodes form a healthy cluster' cluster_forms
check 'a sample notification arrives' sample_arrives
check 'requests without TLS or a token are refused' strangers_are_refused
check 'secrets are private, and not in inspect, logs or arguments' secrets_are_private
check 'an agent in a container runs a job' job_host_works
check "so does one on a node's host" agent_runs_job n1
check 'another container takes a lock' application_connects
check 'a certificate is renewed without a restart' certificate_is_renewed
check 'a node that crashes is restarted' crashed_node_restarts
check 'a host comes back after a power cut' host_reboots
check 'a newer image is made' next_image_is_made
for node in $nodes; do
    check "$node is upgraded, and the lock is kept" node_is_upgraded "$node"
done
check 'a host is lost, and the others go on' others_go_on
check 'a new host replaces it' host_is_replaced
check 'two hosts are lost, and the survivor recovers' survivor_recovers
check 'the health check works behind an init' healthy_behind_init
kill "$webhook"
check 'the hosts are removed' hosts_remove
