# shellcheck shell=bash
# The scenarios. run.sh has their helpers. Any command that fails ends the scenario.

# Enforces the strictest Pod Security Standard in a namespace.
restrict() { kubectl label namespace "$1" pod-security.kubernetes.io/enforce=restricted; }

scenario_install() {
    for machine in 1 2 3; do import_image $machine; done
    runbook Install 2 3
    restrict sched
    runbook Install 4

    # The only change to the runbook: frequent checkpoints and slow downloads let a node fall far behind quickly.
    local settings=settings.checkpoint-entries=50,settings.checkpoint-min-interval-ms=1000,settings.copy-rate-mb=1
    helm() { command helm "$@" --set $settings; }
    runbook Install 5
    unset -f helm
    runbook Install 6
    local port_forward=$!
    [[ $(schedctl dashboard) == *https://localhost:7070/* ]]
    runbook "Run a worker" 1
    kill $port_forward

    # The API server validates the objects that cannot take effect here.
    kubectl apply --dry-run=server --server-side --force-conflicts --filename deploy/kubernetes/sched.yaml
    helm template sched deploy/helm --set networkPolicy.enabled=true --show-only templates/networkpolicy.yaml |
        kubectl create --dry-run=server --filename -

    start_load
    expect_nodes 3
    equal '[0,0,0]' "$(pods 'map(.status.containerStatuses[0].restartCount)')"
    check_load
}

scenario_delete_leader() {
    start_load
    kubectl delete pod "$(cluster_status .leader)"
    expect_nodes 3
    check_load
}

member() { cluster_status ".members[] | select(.name == \"$1\") | $2"; }
node_id() { member "$1" .node_id; }

scenario_lost_volume() {
    start_load
    local before
    before=$(node_id sched-0)
    schedctl cluster transfer sched-0
    runbook "Replace a lost volume" 1
    eventually has_started sched-0
    await_progress
    equal false "$(pods ".[0] | $is_ready")"
    runbook "Replace a lost volume" 2
    expect_nodes 3
    [[ $(node_id sched-0) != "$before" ]]
    equal 0 "$(pods '.[0].status.containerStatuses[0].restartCount')"
    check_load
}

# lose_volumes POD...: the pods restart with new, empty volumes.
lose_volumes() {
    local pod
    kubectl delete pvc "${@/#/data-}" --wait=false
    kubectl delete pod "$@"
    for pod; do eventually has_started "$pod"; done
}

has_no_ready_pod() { [[ $(pods "map(select($is_ready)) | length") == 0 ]]; }
has_applied() { (($(member "$1" .applied_index) >= $2)); }

# Two of three volumes are lost. The jobs that are waiting on the survivor must run once, and no finished job again.
scenario_lost_quorum() {
    start_load
    stop_worker
    eventually has_lines acked $(($(wc --lines <ran) + 20))
    stop_submitter
    local before
    before=$(cluster_status .cluster_id)
    eventually has_applied sched-2 "$(cluster_status '[.members[].commit_index | tonumber] | max')"
    lose_volumes sched-0 sched-1
    eventually has_no_ready_pod
    rejected "cannot create a cluster" kubectl exec sched-0 -- schedctl cluster init

    runbook "Recover from quorum loss" 1 2
    equal data-sched-2 "$(kubectl get pvc --selector $nodes --output 'jsonpath={.items[*].metadata.name}')"
    runbook "Recover from quorum loss" 3
    expect_nodes 3
    [[ $(cluster_status .cluster_id) != "$before" ]]
    start_worker
    start_submitter
    check_load 300
}

is_fetching() { [[ $(member "$1" '.total_fetch_bytes // 0') != 0 ]]; }
uid() { kubectl get pod "$1" --output 'jsonpath={.metadata.uid}'; }

# Makes the cluster store a few megabytes and cut its log, so that a node that was down must download a checkpoint.
fill() {
    head --bytes 5M /dev/urandom | base64 --wrap 32768 |
        jq --raw-input --compact-output '{type: "fill", queue: "fill", payload: .}' |
        schedctl job submit --from - >/dev/null
    for _ in {1..6}; do await_progress; done
}

# The first pod that the rollout replaces is far behind. The next pod must stay until the first has caught up.
scenario_rollout() {
    start_load

    # A node that has recently sent a checkpoint keeps its log, so the leader must be a new process.
    kubectl delete pod sched-0
    expect_nodes 3
    schedctl cluster transfer sched-0

    kubectl cordon --selector kubernetes.io/hostname
    kubectl delete pod sched-2
    fill
    local next
    next=$(uid sched-1)
    kubectl rollout restart statefulset sched
    kubectl uncordon --selector kubernetes.io/hostname
    eventually is_fetching sched-2
    local state
    while state=$(pods '.[1].metadata | [.uid, .deletionTimestamp]') && is_fetching sched-2; do
        equal "[\"$next\",null]" "$state"
        sleep 1
    done
    kubectl rollout status statefulset sched
    expect_nodes 3
    check_load
}

has_changed_log_level() { [[ $(kubectl logs "$1") == *ConfigFileMonitor* ]]; }

# The upgrade also turns on automatic replacement, which then heals a lost volume without a command.
scenario_upgrade() {
    start_load
    local before
    sed 's/--set /--set autoReplace=true &/' "$RUNBOOK/Upgrade or change settings.1" >upgrade.sh
    source upgrade.sh
    expect_nodes 3
    kubectl logs sched-0 | jq --exit-status --slurp 'length > 0'

    before=$(processes)
    helm upgrade sched deploy/helm --reuse-values --set settings.log-level=warning
    eventually has_changed_log_level sched-0
    equal "$before" "$(processes)"

    before=$(node_id sched-0)
    runbook "Replace a lost volume" 1
    expect_nodes 3
    [[ $(node_id sched-0) != "$before" ]]
    check_load
}

# Changes the release as Argo CD would: the chart is rendered without access to the cluster.
apply_rendered() {
    helm get values sched --output yaml | helm template sched deploy/helm --values - "$@" |
        kubectl apply --server-side --field-manager helm --filename -
}

scenario_scale() {
    for machine in 4 5; do add_machine $machine; done
    for machine in 4 5; do import_image $machine; done
    start_load
    local section="Scale between three and five nodes" before
    before=$(processes)
    runbook "$section" 1
    expect_nodes 5
    schedctl cluster transfer sched-4
    runbook "$section" 2
    expect_nodes 3
    runbook "$section" 1
    expect_nodes 5

    # Helm rejects the wrong order. Under GitOps the pods go first, and their volumes still have the state of members.
    rejected "cluster remove sched-3" helm upgrade sched deploy/helm --reuse-values --set replicas=3
    schedctl cluster transfer sched-3
    apply_rendered --set replicas=3
    eventually has_ready_pods 3
    await_progress
    kubectl exec sched-0 -- schedctl cluster remove sched-3 sched-4
    expect_nodes 3
    runbook "$section" 1
    expect_nodes 5
    runbook "$section" 2
    expect_nodes 3

    rejected run-a-single-node helm upgrade sched deploy/helm --reuse-values --set replicas=1
    rejected Forbidden apply_rendered --set replicas=1
    equal "$before" "$(processes)"
    expect_nodes 3
    check_load
}

kubernetes_jobs() { kubectl get jobs --namespace reports --output json | jq --raw-output ".items | $1"; }
has_logged() { [[ $(kubectl logs --namespace reports --selector job-name) == *"$1"* ]]; }
is_adopted() { [[ $(kubernetes_jobs '.[0].metadata.labels."sched/fencing-token"') != "$1" ]]; }

scenario_cronjob() {
    start_load
    kubectl create namespace reports
    kubectl apply --namespace reports --filename "$here/cronjob.yaml"
    kubectl get cronjobs --namespace reports --output yaml | schedctl import kubernetes - --timezone Etc/UTC >cronjobs.yaml
    schedctl apply --file cronjobs.yaml --create-namespaces
    runbook "Run imported CronJobs" 1

    schedctl schedule trigger report --namespace reports
    eventually has_logged "started for the board"
    local job token run
    job=$(kubernetes_jobs '.[0].metadata.uid')
    token=$(kubernetes_jobs '.[0].metadata.labels."sched/fencing-token"')
    run=$(schedctl job list --namespace reports --state leased --output json | jq --raw-output .id)

    # This PID namespace contains only the cluster's processes.
    pgrep --full 'schedctl worker kubernetes' | xargs kill -KILL
    eventually is_adopted "$token"
    kubectl exec --namespace reports "job/$(kubernetes_jobs '.[0].metadata.name')" -- sh -c ': >/tmp/finish'
    schedctl job get "$run" --namespace reports --wait
    [[ $(schedctl job log "$run" --namespace reports) == *"finished in reports"* ]]
    equal "$job" "$(kubernetes_jobs '.[].metadata.uid')"
    equal 1 "$(kubectl get pods --namespace reports --output name | wc --lines)"
    check_load
}

# This scenario has its own Sched cluster, in another namespace.
scenario_single_node() {
    local home
    home=$(namespace)
    kubectl create namespace single
    kubectl config set-context --current --namespace single
    runbook Install 4
    runbook "Run a single node" 1
    eventually has_ready_pods 1

    # Without its volume, the node must wait instead of starting empty.
    runbook "Replace a lost volume" 1
    eventually has_started sched-0
    kubectl exec sched-0 -- schedctl cluster init
    eventually has_ready_pods 1

    start_load
    runbook "Run a single node" 2
    kubectl rollout status statefulset sched
    expect_nodes 3
    check_load

    # Three empty nodes must wait too. 'created' is false if they have formed a cluster themselves.
    lose_volumes sched-0 sched-1 sched-2
    eventually kubectl exec sched-0 -- schedctl cluster init --output json >init.log
    equal true "$(tail --lines 1 init.log | jq .created)"
    helm uninstall sched
    kubectl config set-context --current --namespace "$home"
}

# Gives the current namespace a claim for the one directory that has the backups.
claim_backups() {
    add_volume "backups-$(namespace)" backups
    kubectl create --filename - <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: sched-backups}
spec: {storageClassName: backups, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
END
}

scenario_backup_restore() {
    start_load
    claim_backups
    runbook "Schedule backups" 1 2
    check_load

    # A restore loses the jobs after its backup by design, so the last backup follows the last submission. The jobs
    # that are waiting by then must run once in the new cluster, and the finished jobs must not run again.
    start_load
    stop_worker
    eventually has_lines acked $(($(wc --lines <ran) + 20))
    stop_submitter
    runbook "Schedule backups" 2
    local files=("$STATE"/volumes/backups/*.backup)
    equal 2 ${#files[@]}
    mv "${files[1]}" "$STATE/volumes/backups/$(grep --only-matching '[^=]*\.backup' "$RUNBOOK/Restore a backup.2")"

    runbook "Restore a backup" 1
    restrict sched-restored
    kubectl get secrets --namespace sched --field-selector type=Opaque --output json |
        jq '.items[] | .metadata |= {name}' | kubectl create --filename -
    claim_backups
    runbook "Restore a backup" 2
    equal 0 "$(pods length)"
    runbook "Restore a backup" 3 4 5 6
    connect
    expect_nodes 3
    start_worker
    start_submitter
    check_load 300
}
