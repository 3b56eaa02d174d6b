# shellcheck shell=sh disable=SC2154 # root and mine are cluster.sh's
# A part of cluster.sh, to be sourced: the README's route for systems other than Debian. One node runs from the image, and the README's
# requests, crontab line and `baton run` are sent to it.

readme_node_runs() {
    docker run -d --name baton -p 127.0.0.1:7420:7420 -e BATON_INSECURE=1 localhost/baton --node n1 && poll curl -fs localhost:7420/health
}

# readme_says PATTERN TEXT…: runs the README's commands that match PATTERN, with the program from the image. Each TEXT must be in their output.
readme_says() {
    sed -n "s/^\\$ \\($1.*\\)/\\1/p" "$root/README.md" | sed 's|^baton |./baton |' | (cd "$mine" && sh) >"$mine/printed" 2>&1
    cat "$mine/printed"
    shift
    for text in "$@"; do
        [ "$(grep -cF "$text" "$mine/printed")" -eq 1 ] || return 1
    done
}

readme_line_runs_once() {
    line=$(sed -n 's|^0 3 \* \* \* \(curl .*\)/usr/local/bin/backup$|\1echo ran|p' "$root/README.md")
    [ "$(sh -c "$line; $line")" = ran ]
}

readme_command_runs_once() {
    (cd "$mine" && docker cp baton:/usr/local/bin/baton .) && readme_says 'baton run' reindexing && rm "$mine/baton"
}

check "the README's single node runs" readme_node_runs
check 'it grants the first request, and refuses the second' readme_says 'curl .*\/locks\/' '"code":"lock_held"' 'peer host-a'
check 'the crontab line runs its job once' readme_line_runs_once
check "so does the image's baton run" readme_command_runs_once
check 'it serves /health and /metrics' readme_says 'curl .*7420\/[hm]' '"node":"n1"' 'baton_raft_has_leader 1'
check 'it is removed' docker rm -f baton
