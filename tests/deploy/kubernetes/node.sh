#!/bin/bash
# The first process in the namespaces of cluster.sh: starts Kubernetes, and then runs its arguments as a command.
#
# The node has the taint `dedicated`, the label disk=ssd, and local volumes. Its only image, docker.io/library/busybox:1, is made here.
# CoreDNS caches the addresses of baton-1 and baton-2 in the namespace stale-dns for an hour; with DNS_CACHE=N, all responses for N s.
set -eu
root=$(cd "$(dirname "$0")/../../.." && pwd)
tools=$root/build/kubernetes-tools
logs=$root/build/kubernetes/logs
state=/run/node
NODE_IP=10.77.0.1
PODS=10.77.0.0/24
SERVICES=10.78.0.0/24
VOLUMES=60 # a deleted claim uses one up
export HOME=$state KUBECONFIG=$state/kubeconfig CONTAINERD_ADDRESS=$state/containerd.sock CONTAINERD_NAMESPACE=k8s.io
export GOGC=400 # less CPU for more memory
export PATH=$tools/conda/bin:$tools/dns/bin:$tools/debian/usr/bin:/usr/sbin:/usr/bin:/sbin:/bin

[ $$ -eq 1 ] || {
    echo "node.sh changes mounts and the network: run tests/deploy/kubernetes/cluster.sh" >&2
    exit 64
}

start() {
    "$@" >"$logs/$1.log" 2>&1 </dev/null &
}

await() {
    local deadline=$((SECONDS + 180))
    until "$@" >"$logs/await.log" 2>&1; do
        if [ "$SECONDS" -ge "$deadline" ]; then
            echo "Kubernetes did not start: $*"
            tail -n 5 "$logs"/*.log
            exit 1
        fi
        sleep 0.5
    done
}

mount_cgroups() {
    if [ "$1" = cgroup2fs ]; then
        mount -t cgroup2 cgroup2 /sys/fs/cgroup
        mkdir /sys/fs/cgroup/node
        echo $$ >/sys/fs/cgroup/node/cgroup.procs
        sed 's/[^ ]*/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
        return
    fi
    mount -t tmpfs tmpfs /sys/fs/cgroup
    while IFS=: read -r _ controllers _; do
        [ -n "$controllers" ] || continue
        mkdir "/sys/fs/cgroup/${controllers#name=}"
        mount -t cgroup -o "${controllers/#name=/none,name=}" cgroup "/sys/fs/cgroup/${controllers#name=}"
    done </proc/self/cgroup
}

make_mounts() {
    local cgroup_type folder
    cgroup_type=$(stat -f -c %T /sys/fs/cgroup)
    umount --recursive --lazy /sys
    mount -t sysfs sysfs /sys
    mount_cgroups "$cgroup_type"
    for folder in /run /var/lib /var/log; do
        mount -t tmpfs -o mode=755 tmpfs "$folder"
    done
    mkdir "$state"
    mount --make-rshared /
}

# A kubelet sets these for the whole machine. It is shown files that have the values it wants, and told not to write.
hide_sysctls() {
    local setting file
    for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        file=$(mktemp -p "$state")
        echo "${setting#*=}" >"$file"
        mount --bind "$file" "/proc/sys/${setting%=*}"
    done
}

make_network() {
    hostname node
    ip link set lo up
    ip link add cni0 address 02:00:00:00:77:01 type bridge
    ip address add "$NODE_IP/24" dev cni0
    ip link set cni0 up
    ip route add "$SERVICES" dev cni0
    echo 1 >/proc/sys/net/ipv4/ip_forward
    echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
    mkdir cni
    cat >cni/bridge.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "hairpinMode": true,
 "ipam": {"type": "host-local", "ranges": [[{"subnet": "$PODS", "gateway": "$NODE_IP"}]], "routes": [{"dst": "$SERVICES", "gw": "$NODE_IP"}]}}]}
END
}

# One certificate and one administrator's token serve all components.
make_credentials() {
    local token
    token=$(openssl rand -hex 16)
    openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out certificate -days 2 -subj /CN=kubernetes \
        -addext "subjectAltName=IP:$NODE_IP,IP:${SERVICES%.*}.1" 2>/dev/null
    echo "$token,admin,admin,system:masters" >tokens
    cat >kubeconfig <<END
apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
clusters: [{name: test, cluster: {server: "https://$NODE_IP:6443", certificate-authority: $state/certificate}}]
users: [{name: admin, user: {token: "$token"}}]
END
    chmod 600 kubeconfig
}

start_containerd() {
    cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs",
    "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.devmapper"]
[grpc]
address = "$CONTAINERD_ADDRESS"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/busybox:1"
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "$tools/debian/usr/lib/cni"
conf_dir = "$state/cni"
END
    start containerd --config containerd.toml
    await test -S "$CONTAINERD_ADDRESS"
}

# One static program and no C library. It is also each pod's sandbox, which only sleeps.
import_busybox() {
    local applet
    mkdir -p image/root/bin
    cp "$(find "$tools/debian" -type f -path '*/bin/busybox')" image/root/bin
    for applet in env sh sleep; do
        ln -s busybox "image/root/bin/$applet"
    done
    tar -C image/root -cf image/layer.tar .
    cat >image/config.json <<END
{"architecture": "$(dpkg --print-architecture)", "os": "linux", "config": {"Env": ["PATH=/bin"], "User": "65535", "Cmd": ["sleep", "86400"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <image/layer.tar | cut -c -64)"]}}
END
    echo '[{"Config": "config.json", "RepoTags": ["docker.io/library/busybox:1"], "Layers": ["layer.tar"]}]' >image/manifest.json
    tar -C image -c config.json manifest.json layer.tar | ctr images import - >/dev/null
}

start_api() {
    start etcd --data-dir etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 \
        --listen-peer-urls http://127.0.0.1:2380
    start kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address "$NODE_IP" --advertise-address "$NODE_IP" \
        --service-cluster-ip-range "$SERVICES" --tls-cert-file certificate --tls-private-key-file key --token-auth-file tokens \
        --authorization-mode RBAC --enable-admission-plugins PodTolerationRestriction --kubelet-preferred-address-types InternalIP \
        --kubelet-client-certificate certificate --kubelet-client-key key --service-account-issuer https://kubernetes.invalid \
        --service-account-key-file key --service-account-signing-key-file key --allow-privileged
}

start_controllers() {
    start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file certificate \
        --service-account-private-key-file key --flex-volume-plugin-dir "$state/plugins" --kube-api-qps 200 --kube-api-burst 400 \
        --pvclaimbinder-sync-period 2s --controllers '*,-node-lifecycle-controller'
    start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
    # Without these zeros it would change the machine's conntrack settings.
    start kube-proxy --kubeconfig kubeconfig --proxy-mode iptables --cluster-cidr "$PODS" --oom-score-adj 0 \
        --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
}

start_kubelet() {
    cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: $NODE_IP
authentication: {x509: {clientCAFile: $state/certificate}, anonymous: {enabled: false}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
containerRuntimeEndpoint: unix://$CONTAINERD_ADDRESS
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
protectKernelDefaults: true
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
clusterDNS: [$NODE_IP]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: $state/plugins
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
localStorageCapacityIsolation: false
syncFrequency: 15s # how soon a changed Secret reaches a pod
END
    start kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip "$NODE_IP" --node-labels disk=ssd
}

start_dns() {
    local cache='cache 3600 baton-1.baton-peers.stale-dns.svc.cluster.local baton-2.baton-peers.stale-dns.svc.cluster.local {
        success 1024 3600 3600
        denial 1024 1 1
    }'
    [ -z "$DNS_CACHE" ] || cache="cache $DNS_CACHE"
    cat >Corefile <<END
.:53 {
    bind $NODE_IP
    errors
    kubernetes cluster.local {
        kubeconfig $KUBECONFIG test
        ttl 30
    }
    template ANY ANY . {
        match ^(.*\.)?svc\.$
        rcode NXDOMAIN
        fallthrough
    }
    $cache
}
END
    start coredns -conf Corefile
}

# Local volumes, since fsGroup does not apply to a hostPath.
print_volumes() {
    local number
    cat <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
END
    for number in $(seq "$VOLUMES"); do
        mkdir -p "/var/lib/volumes/$number"
        cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: local-$number}
spec:
  capacity: {storage: 5Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: local
  local: {path: /var/lib/volumes/$number}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: Exists}]}]}}
END
    done
}

rm -rf "$logs"
mkdir -p "$logs"
make_mounts
hide_sysctls
cd "$state"
make_network
make_credentials
start_api
start_containerd
import_busybox
await kubectl get --raw /readyz
start_kubelet
start_controllers
start_dns
print_volumes | kubectl create --validate=false -f - >/dev/null
await kubectl wait --for=condition=Ready node/node --timeout=5s
# The node controller, which would lift the first taint, is off: on a busy machine it would mark the pods as not ready.
kubectl patch node node --patch '{"spec": {"taints": [{"key": "dedicated", "effect": "NoSchedule"}]}}' >/dev/null
await kubectl get serviceaccount default
cd "$root"
"$@"
