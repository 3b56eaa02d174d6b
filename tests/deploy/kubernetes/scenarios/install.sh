#!/bin/bash
# The documented installation, a token, and the example CronJob in an image without a C library.
# shellcheck disable=SC2016,SC2034,SC2094,SC2238,SC2317 # commands as the pages have them; functions that `stage` calls
namespace=baton
# shellcheck source=tests/deploy/kubernetes/operator.sh
. "$(dirname "$0")/../operator.sh"

installed() {
    kubectl apply -f deploy/kubernetes/namespace.yaml
    tolerate_node
    umask 077
    head -c 32 /dev/urandom >cluster-key
    baton token new ops --role admin --file tokens >admin
    kubectl -n baton create secret generic baton-cluster-key --from-file=cluster-key
    kubectl -n baton create secret generic baton-tokens --from-file=tokens --from-file=admin
    helm upgrade --install baton deploy/helm/baton --namespace baton --set image.repository=registry.example.org/baton
    kubectl -n baton rollout status statefulset/baton
    take_lock
    settles_at 3
    sync_pod_is_ready true
}

token_is_reloaded() {
    baton token new nightly --role lock --prefixes 'nightly*' --file tokens >token
    kubectl -n baton create secret generic baton-nightly --from-file=token
    kubectl -n baton create secret generic baton-tokens --from-file=tokens --from-file=admin --dry-run=client -o yaml | kubectl -n baton apply -f -
    for pod in baton-0 baton-1 baton-2; do
        await baton show nightly --endpoint "$(field "pod/$pod" .status.podIP)" --token-file token
    done
    is '0 0 0' kubectl get pods --selector app.kubernetes.io/name=baton -o 'jsonpath={.items[*].status.containerStatuses[0].restartCount}'
}

# ends_as JOB Complete|Failed: its log goes to the file JOB.
ends_as() {
    kubectl wait "job/$1" --for="condition=$2" --timeout "${PATIENCE_SECONDS}s"
    kubectl logs "job/$1" | tee "$1"
}

# After a day's missed firings the controller starts the latest one at once, so nobody waits for a minute to end.
scheduled_job_runs_once() {
    sed 's|localhost/baton:|registry.example.org/baton:|' deploy/kubernetes/cronjob.yaml | kubectl apply -f -
    minute=$(($(date +%s) / 60 - 5))
    kubectl patch cronjob nightly --patch "{\"spec\": {\"schedule\": \"$(date -u -d "@$((minute * 60))" '+%-M %-H * * *')\"}}"
    kubectl patch cronjob nightly --subresource status --type merge --patch "{\"status\": {\"lastScheduleTime\": \"$(date -u -d yesterday +%FT%TZ)\"}}"
    await kubectl get "job/nightly-$minute"
    ends_as "nightly-$minute" Complete
    grep -F "msg=\"BATON_OCCURRENCE=$(date -u -d "@$((minute * 60))" +%FT%TZ)\"" "nightly-$minute"
    kubectl create job --from=cronjob/nightly "elsewhere-$minute"
    git -c safe.directory="$root" -C "$root" show "$LAST_RELEASE:deploy/kubernetes/cronjob.yaml" |
        sed -e 's/^  name: nightly/  name: released/' -e 's/^  schedule: .*/&\n  suspend: true/' | kubectl apply -f -
    ends_as "elsewhere-$minute" Complete
    grep 'already succeeded' "elsewhere-$minute"
    echo "$minute" >minute
}

released_recipe_names_the_same_firing() {
    kubectl create job --from=cronjob/released "released-$(cat minute)"
    ends_as "released-$(cat minute)" Complete
    grep 'already succeeded' "released-$(cat minute)"
}

manual_jobs_run() {
    kubectl -n baton create job --from=cronjob/nightly nightly-manual-1
    ends_as nightly-manual-1 Complete
    kubectl create job --from=cronjob/nightly nightly-20261226
    ends_as nightly-20261226 Complete
    for job in nightly-manual-1 nightly-20261226; do
        grep 'msg="BATON_TOKEN=[0-9]' "$job"
        is 0 awk '/msg="BATON_OCCURRENCE=[^"]/ { n++ } END { print n + 0 }' "$job"
    done
}

failing_command_fails_its_job() {
    sed -e 's/^  name: nightly/  name: failing/' -e 's/^  schedule: .*/&\n  suspend: true/' -e 's/args: \[env\]/args: [sh, -c, exit 3]/' \
        deploy/kubernetes/cronjob.yaml | kubectl apply -f -
    kubectl create job --from=cronjob/failing "failing-$(($(cat minute) + 1))"
    ends_as "failing-$(($(cat minute) + 1))" Failed
    is 3 kubectl get pods --selector "job-name=failing-$(($(cat minute) + 1))" \
        -o 'jsonpath={.items[*].status.containerStatuses[0].state.terminated.exitCode}'
}

notifier_reports() {
    timeout "$PATIENCE_SECONDS" "$root/tests/deploy/containers/webhook.py" 7490 >messages &
    echo "http://$(field pod/baton-0 .status.hostIP):7490/hook" >webhook
    cp admin token
    kubectl -n baton create secret generic baton-notify --from-file=webhook --from-file=token
    helm upgrade baton deploy/helm/baton -n baton --reuse-values --set notify.enabled=true \
        --set notify.settings.BATON_NOTIFY_DASHBOARD_URL=https://baton.example.org
    await grep 'is failing.*https://baton.example.org/#/jobs/' messages
    kill "$!"
}

stage 'the chart is installed' installed
stage 'a new token is accepted without a restart' token_is_reloaded
stage "the CronJob's firing runs once" scheduled_job_runs_once
stage 'the recipe of the last release names the same firing' released_recipe_names_the_same_firing
stage 'every manual Job runs' manual_jobs_run
stage 'a failing command fails its Job' failing_command_fails_its_job
stage 'the notifier reports that job' notifier_reports
checks_end
