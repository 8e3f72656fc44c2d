#!/usr/bin/env bash
# Sources a script in a temporary Kubernetes cluster with real kubelets: cluster.sh LOGS SCRIPT
#
# It needs root and the programs that .ci/packages installs. Everything runs in new network, mount and PID namespaces,
# so there is no route out, and no process is left when SCRIPT ends. proxy.py stands in for kube-proxy.
#
# SCRIPT can use add_machine, on_machine, add_volume, $here (this directory) and $STATE (a temporary directory).
set -u
here=$(dirname "$(realpath "$0")")
gateway=10.244.0.1

has_cgroup_v2() { [[ -e /sys/fs/cgroup/cgroup.controllers ]]; }

# Moves this shell into a new control group. Version 2 allows no child below a group with processes, so there the name
# is a path from the root. With version 1, the group is a child of the current group of each controller.
enter_cgroup() {
    local controller path base file
    if has_cgroup_v2; then
        mkdir -p "/sys/fs/cgroup/$CGROUP/$1"
        delegate_controllers "/sys/fs/cgroup/$CGROUP"
        echo 0 >"/sys/fs/cgroup/$CGROUP/$1/cgroup.procs"
        return
    fi

    while IFS=: read -r _ controller path; do
        base=/sys/fs/cgroup/${controller#name=}
        [[ -n $controller && -d $base ]] || continue
        path=$base${path%/"$CGROUP"/*}
        for child in "$CGROUP" "$1"; do
            mkdir -p "$path/$child"
            for file in cpuset.cpus cpuset.mems; do
                [[ $controller != cpuset ]] || cat "$path/$file" >"$path/$child/$file"
            done
            path=$path/$child
        done
        echo 0 >"$path/cgroup.procs"
    done <<<"$(cat /proc/self/cgroup)"
}

# By default, the whole cluster would get only as much CPU time as one busy process outside it. This makes it ten.
set_cpu_weight() {
    if has_cgroup_v2; then
        echo 1000 >"/sys/fs/cgroup/$CGROUP/cpu.weight"
    else
        echo 10240 >"$(find /sys/fs/cgroup -path "*/$CGROUP/cpu.shares")"
    fi
}

delegate_controllers() { sed 's/[^ ]\+/+&/g' "$1/cgroup.controllers" >"$1/cgroup.subtree_control"; }

# Makes the current control group the root of /sys/fs/cgroup.
mount_cgroups() {
    local controller directory
    if has_cgroup_v2; then
        umount --recursive /sys/fs/cgroup
        mount -t cgroup2 none /sys/fs/cgroup
        mkdir /sys/fs/cgroup/system
        echo 0 >/sys/fs/cgroup/system/cgroup.procs
        delegate_controllers /sys/fs/cgroup
        return
    fi

    umount --recursive /sys/fs/cgroup
    mount -t tmpfs none /sys/fs/cgroup
    while IFS=: read -r _ controller _; do
        [[ -n $controller ]] || continue
        directory=/sys/fs/cgroup/${controller#name=}
        mkdir "$directory"
        mount -t cgroup -o "${controller/name=/none,name=}" none "$directory"
    done </proc/self/cgroup
}

# Runs the namespaces, and cleans up after them.
supervise() {
    mkdir -p "$1"
    LOGS=$(realpath "$1") SCRIPT=$(realpath "$2") STATE=$(mktemp --directory /tmp/kubernetes.XXXX) CGROUP=sched-$$
    export LOGS SCRIPT STATE CGROUP
    (
        enter_cgroup control
        set_cpu_weight
        exec unshare --net --mount --pid --uts --ipc --fork --kill-child --mount-proc "$here/cluster.sh" --cluster
    ) &
    local child=$! code
    trap 'kill -KILL $child' TERM INT
    wait $child
    code=$?
    for _ in {1..20}; do
        find /sys/fs/cgroup -depth -type d \( -name "$CGROUP" -o -path "*/$CGROUP/*" \) -delete 2>/dev/null && break
        sleep 0.5
    done
    rm -rf "$STATE"
    return $code
}

# One machine: containerd and a kubelet, with their own control groups, /run, /var/lib and /var/log.
run_machine() {
    local directory=$STATE/machine$1
    hostname "machine$1"
    mount_cgroups
    mount -t tmpfs none /run
    mount --bind "$directory/lib" /var/lib
    mount --bind "$directory/log" /var/log
    mount --make-rshared /
    containerd --config "$STATE/containerd.toml" >"$LOGS/containerd$1.log" 2>&1 &
    until ctr --namespace k8s.io images import "$STATE/busybox.tar" 2>/dev/null; do sleep 0.3; done
    echo $$ >"$directory/pid"
    until kubectl get --raw /readyz >/dev/null 2>&1; do sleep 1; done
    sed "s/@PORT@/1025$1/" "$here/kubelet.yaml" >"$directory/kubelet.yaml"
    exec kubelet --config "$directory/kubelet.yaml" --kubeconfig "$STATE/kubelet.config" --node-ip $gateway \
        --node-labels "topology.kubernetes.io/zone=zone$(($1 % 3))"
}

add_machine() {
    mkdir -p "$STATE/machine$1"/{lib,log}
    (
        enter_cgroup "machine$1"
        exec unshare --cgroup --mount --uts "$here/cluster.sh" --machine "$1"
    ) >"$LOGS/kubelet$1.log" 2>&1 &
}

# on_machine NUMBER COMMAND...
on_machine() {
    until [[ -s $STATE/machine$1/pid ]]; do sleep 0.3; done
    nsenter --target "$(cat "$STATE/machine$1/pid")" --mount --uts --cgroup --wd="$PWD" "${@:2}"
}

# add_volume NAME [DIRECTORY]: a volume that every machine can mount, like a cloud's disk.
add_volume() {
    local path=$STATE/volumes/${2:-$1}
    install -d -m 700 "$path/lost+found"
    kubectl create --filename - >/dev/null <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: $1}
spec:
  capacity: {storage: 20Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: "${2:-}"
  local: {path: $path}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
END
}

isolate() {
    local setting file
    unset {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY
    ip link set lo up
    ip link add kube0 address 02:00:00:00:00:01 type bridge
    ip address add $gateway/16 dev kube0
    ip link set kube0 up
    ip route add local 10.96.0.0/24 dev lo # All ClusterIPs are local addresses, so proxy.py can listen on them.
    mkdir sys
    mount -t sysfs none sys && mount --bind sys/class/net /sys/class/net
    echo "nameserver $gateway" >resolv.conf
    mount --bind resolv.conf /etc/resolv.conf

    # A kubelet would change these settings of the whole host. It sees files that have the required values instead.
    for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        file=$(mktemp sysctl.XXXX)
        echo "${setting#*=}" >"$file"
        [[ ! -e /proc/sys/${setting%=*} ]] || mount --bind "$file" "/proc/sys/${setting%=*}" || exit 1
    done
}

# Writes the image localhost/busybox:1, which is also the pods' sandbox.
build_busybox_image() {
    mkdir -p busybox/bin
    cp /bin/busybox busybox/bin
    for program in sh sleep cat; do ln -s busybox busybox/bin/$program; done
    tar --directory busybox --create --file busybox/layer.tar bin
    cat >busybox/config.json <<END
{"architecture": "$(dpkg --print-architecture)", "os": "linux",
 "config": {"User": "65535", "Env": ["PATH=/bin"], "Entrypoint": ["/bin/sleep", "1d"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum busybox/layer.tar | cut -c-64)"]}}
END
    echo '[{"Config": "config.json", "RepoTags": ["localhost/busybox:1"], "Layers": ["layer.tar"]}]' \
        >busybox/manifest.json
    tar --directory busybox --create --file busybox.tar manifest.json config.json layer.tar
}

write_configuration() {
    mkdir cni
    cat >cni/10-pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "kube0", "ipam": {
  "type": "host-local", "dataDir": "$STATE/ipam", "routes": [{"dst": "0.0.0.0/0", "gw": "$gateway"}],
  "ranges": [[{"subnet": "10.244.0.0/16", "rangeStart": "10.244.1.1"}]]}}]}
END
    cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/busybox:1"
  restrict_oom_score_adj = true
  disable_apparmor = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "$STATE/cni"
END
    cat >config <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://127.0.0.1:6443", certificate-authority: $STATE/api.pem}}]
users: [{name: admin, user: {token: test}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
current-context: test
END
    chmod 600 config
    cp config kubelet.config
    echo 'test,admin,admin,system:masters' >tokens
    openssl req -x509 -newkey rsa:2048 -nodes -keyout api.key -out api.pem -subj /CN=kubernetes \
        -addext subjectAltName=IP:127.0.0.1,IP:10.96.0.1,DNS:kubernetes.default.svc 2>/dev/null

    # Answers are cached, as in real clusters, but for 5 seconds instead of 30, which keeps the run short.
    cat >Corefile <<END
.:53 {
    bind $gateway
    kubernetes cluster.local in-addr.arpa {
        kubeconfig $STATE/kubelet.config
        ttl ${DNS_CACHE_SECONDS:-5}
    }
    cache ${DNS_CACHE_SECONDS:-5}
}
END
}

start_control_plane() {
    ETCD_UNSUPPORTED_ARCH=$(dpkg --print-architecture) etcd --data-dir etcd --unsafe-no-fsync >"$LOGS/etcd.log" 2>&1 &
    kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=$gateway --authorization-mode=RBAC \
        --tls-cert-file=api.pem --tls-private-key-file=api.key --token-auth-file=tokens \
        --service-account-issuer=https://kubernetes.default.svc --service-account-key-file=api.key \
        --service-account-signing-key-file=api.key --service-cluster-ip-range=10.96.0.0/24 \
        --kubelet-preferred-address-types=InternalIP >"$LOGS/apiserver.log" 2>&1 &
    local apiserver=$!
    until kubectl get --raw /readyz >/dev/null 2>&1; do
        kill -0 $apiserver || exit 1
        sleep 1
    done
    kube-controller-manager --kubeconfig=config --leader-elect=false --secure-port=0 --root-ca-file=api.pem \
        --service-account-private-key-file=api.key --pvclaimbinder-sync-period=2s >"$LOGS/controllers.log" 2>&1 &
    kube-scheduler --kubeconfig=config --leader-elect=false --secure-port=0 >"$LOGS/scheduler.log" 2>&1 &
    coredns -conf Corefile >"$LOGS/dns.log" 2>&1 &
    python3 "$here/proxy.py" api.pem >"$LOGS/proxy.log" 2>&1 &
}

run_cluster() {
    cd "$STATE" || exit 1
    chmod 755 .
    export KUBECONFIG=$STATE/config HOME=$STATE
    isolate
    build_busybox_image
    write_configuration
    for machine in 1 2 3; do add_machine $machine; done
    start_control_plane
    until kubectl wait node/machine{1,2,3} --for condition=Ready >/dev/null 2>&1; do
        ((SECONDS < 300)) || { echo "The kubelets are not ready. The logs are in $LOGS." >&2 && exit 1; }
        sleep 1
    done
    echo "$(kubelet --version) is ready after $SECONDS s."
    # shellcheck source=/dev/null
    source "$SCRIPT"
}

case $#:${1:-} in
    1:--cluster) run_cluster ;;
    2:--machine) run_machine "$2" ;;
    2:*) supervise "$@" ;;
    *) echo "Usage: cluster.sh LOGS SCRIPT" >&2 && exit 2 ;;
esac
