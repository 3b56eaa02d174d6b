#!/bin/bash
# The sample CronJob against the chart with TLS, and what Kubernetes makes of its retries.
# shellcheck disable=SC2016,SC2034,SC2094,SC2238,SC2317 # commands as the pages have them; functions that `stage` calls
namespace=cronjob
# shellcheck source=tests/deploy/kubernetes/operator.sh
. "$(dirname "$0")/../operator.sh"

# start_job NAME RESTART_POLICY SCRIPT: as a firing of a minute ago, under the lock NAME. Its name goes to the file NAME.
start_job() {
    sed -e "s/namespace: baton/namespace: $namespace/" -e 's/^  schedule: .*/&\n  suspend: true/' -e "s/^  name: nightly/  name: $1/" \
        -e "s/run, nightly/run, $1/" -e "s/restartPolicy: Never/restartPolicy: $2/" -e 's/backoffLimit: 0/backoffLimit: 2/' \
        -e "s|args: \[env\]|args: [sh, -c, '$3']|" deploy/kubernetes/cronjob.yaml | kubectl apply -f -
    echo "$1-$(($(date +%s) / 60 - 1))" >"$1"
    kubectl create job "--from=cronjob/$1" "$(cat "$1")"
}

# ends_as NAME Complete|Failed OUTCOMES
ends_as() {
    await_field "job/$(cat "$1")" ".status.conditions[?(@.type==\"$2\")].status" True
    is "$3" outcomes "$1"
}

runs_with_tls() {
    install_with_tls baton-nightly 10.78.0.13
    start_job good OnFailure 'exit 0'
    ends_as good Complete succeeded
}

failures_stay_failures() {
    start_job restarted OnFailure 'exit 3'
    start_job replaced Never 'exit 3'
    start_job killed OnFailure 'echo started; sleep 1000'
    await logs_have started "job/$(cat killed)"
    container=$(kubectl get pods --selector "job-name=$(cat killed)" -o 'jsonpath={.items[0].status.containerStatuses[0].containerID}')
    ctr tasks kill --signal KILL "${container#*//}"
    ends_as restarted Failed failed
    ends_as replaced Failed failed
    ends_as killed Failed running
}

restart_uses_an_attempt() {
    client schedule set retried --max-attempts 3
    start_job retried OnFailure '! busybox mkdir /dev/shm/tried'
    ends_as retried Complete 'failed succeeded'
}

stage 'the CronJob runs with TLS' runs_with_tls
stage 'neither a restart nor another pod turns a failure into a success' failures_stay_failures
stage 'a restart runs the command again if attempts are left' restart_uses_an_attempt
checks_end
