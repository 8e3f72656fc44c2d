# shellcheck shell=bash
# Installs Sched by the runbook, and runs scenarios.sh under load. cluster.sh sources this file; KubernetesTests sets:
#
#   IMAGE       the image archive
#   RUNBOOK     a directory with the sh blocks of docs/operate/kubernetes.md, named 'SECTION.NUMBER' from 1
#   SCENARIOS   the scenarios to run after 'install', separated by spaces; all if empty
#
# Each scenario starts and ends with three ready nodes in the current namespace.

# 'rollout' is last because its data would slow down the others.
all=(delete_leader lost_volume lost_quorum upgrade scale cronjob single_node backup_restore rollout)
read -ra scenarios <<<"${SCENARIOS:-${all[*]}}"
nodes=app.kubernetes.io/instance=sched,app.kubernetes.io/component=node

fail() {
    echo "$*" >&2
    exit 1
}

# runbook SECTION NUMBER...: runs blocks of the runbook in this shell.
runbook() {
    local number
    for number in "${@:2}"; do
        printf '%(%T)T Runbook: %s, block %s\n' -1 "$1" "$number"
        # shellcheck source=/dev/null
        source "$RUNBOOK/$1.$number"
    done
}

# eventually COMMAND...: repeats a command until it succeeds. The scenario's timeout ends the wait.
eventually() {
    printf '%(%T)T Waiting for: %s\n' -1 "$*"
    until "$@"; do sleep 1; done
}

# rejected TEXT COMMAND...: the command must fail with this text.
rejected() {
    local output
    if output=$("${@:2}" 2>&1); then fail "Not rejected: ${*:2}"; fi
    [[ $output == *"$1"* ]] || fail "Rejected without '$1': $output"
}

equal() { [[ $1 == "$2" ]] || fail "Expected '$1', but got '$2'."; }

namespace() { kubectl config view --minify --output 'jsonpath={..namespace}'; }

# Makes schedctl and load.py use the Service of the current namespace.
connect() {
    SCHED_ENDPOINTS=https://sched.$(namespace).svc.cluster.local:7070
    export SCHED_ENDPOINTS SCHED_CA_FILE=$STATE/operator/ca.pem SCHED_TOKEN_FILE=$STATE/operator/token
}

# pods FILTER: applies a jq filter to the list of the nodes' pods.
pods() { kubectl get pods --selector $nodes --output json | jq --raw-output --compact-output ".items | $1"; }

is_ready='(.metadata.deletionTimestamp | not) and any(.status.conditions[]?; .type == "Ready" and .status == "True")'
has_ready_pods() { [[ $(pods "[length, (map(select($is_ready)) | length)]") == "[$1,$1]" ]]; }
has_started() { [[ $(kubectl get pod "$1" --output 'jsonpath={..containerStatuses[0].started}') == true ]]; }

# The identities and restart counts of the first three pods.
processes() { pods '.[:3] | map([.metadata.uid, .status.containerStatuses[0].restartCount])'; }

cluster_status() { schedctl cluster status --output json | jq --raw-output "$1"; }

# Waits until this many pods are ready, and checks that exactly these are the members.
expect_nodes() {
    eventually has_ready_pods "$1"
    equal "$(pods 'map(.metadata.name) | join(" ")')" "$(cluster_status '[.members[].name] | sort | join(" ")')"
}

import_image() { on_machine "$1" bash -e "$RUNBOOK/Install.1"; }

start_submitter() {
    touch submitting
    python3 "$here/load.py" submit "$scenario-$SECONDS" >>"$LOGS/$scenario-submitter.log" 2>&1 &
    submitter=$!
}

stop_submitter() {
    rm submitting
    wait "$submitter"
}

start_worker() {
    # shellcheck disable=SC2016 # The worker's shell expands these.
    schedctl worker run --queue load --slots 4 -- sh -c 'echo $SCHED_JOB_ID $(date +%s.%N) >>ran' \
        >>"$LOGS/$scenario-worker.log" 2>&1 &
    worker=$!
}

stop_worker() {
    kill "$worker"
    wait "$worker"
}

has_lines() { (($(wc --lines <"$1") >= $2)); }

# Waits until ten more jobs have run.
await_progress() { eventually has_lines ran $(($(wc --lines <ran) + 10)); }

start_load() {
    connect
    : >acked
    : >ran
    start_worker
    start_submitter
    await_progress
}

is_drained() { [[ -z $(schedctl job list --queue load --state ready --state leased --state scheduled --output json) ]]; }

# check_load [SECONDS]: ends the load. The limit for a pause allows for a busy machine, but not for a pod's restart.
check_load() {
    await_progress
    stop_submitter
    eventually is_drained
    stop_worker
    python3 "$here/load.py" check "${1:-10}" | tee --append "$STATE/result"
}

save_logs() {
    kubectl get pods,jobs,pvc,events --all-namespaces --output wide >"$LOGS/objects.log" 2>&1
    tail --lines +1 "$STATE"/machine*/log/pods/*/*/*.log >"$LOGS/pods.log" 2>&1
}

# Runs a scenario in a subshell that stops at the first error, or after ten minutes.
run_scenario() {
    local scenario=$1 start=$SECONDS shell timer code
    : >"$STATE/result"
    (
        set -eo pipefail

        # Without a trap, Bash 5.2 can replace this subshell with the last command of a sourced file.
        trap 'echo "The scenario exited with code $?."' EXIT
        "scenario_$scenario"
        touch "$STATE/$scenario.finished"
    ) >"$LOGS/$scenario.log" 2>&1 &
    shell=$!
    sleep 10m &
    timer=$!
    wait -n $shell $timer
    code=$?
    kill $timer 2>/dev/null || code=timeout
    if [[ ! -e $STATE/$scenario.finished ]]; then
        save_logs
        tail --lines 30 "$LOGS/$scenario.log"
        fail "$scenario failed ($code) after $((SECONDS - start)) s. The logs are in $LOGS."
    fi

    echo "$scenario passed in $((SECONDS - start)) s: $(paste --serial --delimiters '|' "$STATE/result")"
}

# shellcheck source=tests/kubernetes/scenarios.sh
source "$here/scenarios.sh"
for name in "${scenarios[@]}"; do
    [[ " install ${all[*]} " == *" $name "* ]] || fail "There is no scenario '$name'. Choose from: install ${all[*]}"
done

# The runbook's commands run in a directory that has the chart and the image.
mkdir "$STATE/operator"
cd "$STATE/operator" || exit 1
ln -s "$here/../../deploy" deploy
ln -s "$IMAGE" "$(grep --only-matching '[^ ]*\.tar' "$RUNBOOK/Install.1")"
for number in {1..24}; do add_volume "disk$number"; done

run_scenario install
for name in "${scenarios[@]}"; do
    [[ $name == install ]] || run_scenario "$name"
done
