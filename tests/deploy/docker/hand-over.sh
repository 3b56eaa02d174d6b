# shellcheck shell=sh disable=SC2154 # `mine`, `root` and `user` are readme.sh's
# Sourced by readme.sh: deploy/quickstart.sh and tests/run.sh do their work in a container.

SHELL_COMMAND='docker exec -it baton-quickstart bash'

quickstart_starts() {
    timed deploy/quickstart.sh && printed 'in a Debian container' "$SHELL_COMMAND" &&
        grep -qF "$SHELL_COMMAND" docs/operations/containers.md && cp "$mine/output" "$mine/quickstart"
}

ports_are_on_loopback() {
    [ "$(docker port baton-quickstart | sed 's/.* //' | sort | xargs)" = '127.0.0.1:7420 127.0.0.1:7422 127.0.0.1:7424' ] &&
        curl -fsS localhost:7422/health localhost:7424/health && curl -fsS localhost:7420/ | grep -i '<html'
}

script_runs_once() {
    script=$(sed -n '\|^#!/bin/sh$|,/^exit /{s|/usr/local/bin/backup|/bin/echo ran|;p;}' README.md)
    [ "$(as_user sh -c "$script" && as_user sh -c "$script")" = ran ]
}

# in_shell COMMANDS
in_shell() {
    exits 0 docker exec baton-quickstart bash -c "$1"
}

# The README's line with baton run gets another job name, because the script with curl has taken the firing of `nightly`.
shell_has_baton() {
    setup=$(sed -n '/^8\./,/^9\./s/^      \(export \)/\1/p' "$mine/quickstart")
    line=$(sed -n 's|^0 3 \* \* \* baton run nightly \(.*\)/usr/local/bin/backup|baton run wrapped \1echo wrapped-ran|p' README.md)
    in_shell "$(sed -n '/^8\./,/^9\./s/^      //p' "$mine/quickstart")" && grep -q 'export-orders.*failing' "$mine/output" &&
        in_shell "$setup; $line; $line" && printed wrapped-ran
}

built_at() {
    docker exec baton-quickstart find build/release/server build/release/bin/batond -type f \( -name '*.o' -o -name batond \) -printf '%T@ %p\n'
}

tests_pass_without_recompiling() {
    built_at | sort >"$mine/built" && grep -q '\.o$' "$mine/built" || return 1
    timed tests/run.sh
    status=$?
    cp -r build/tests "$root/build/docker" # the clone ends with this test
    [ "$status" -eq 0 ] && tail -n 1 "$mine/output" | grep '^[1-9][0-9]* passed, 0 failed' && [ -s build/tests/e2e.log ] &&
        ! built_at | sort | comm -13 - "$mine/built" | grep .
}

quickstart_starts_over() {
    exits 0 deploy/quickstart.sh && ! grep -i installing "$mine/output" && requests_work
}

quickstart_stops() {
    exits 0 deploy/quickstart.sh --stop && no_container_is_left && ! curl -s localhost:7420/health
}

# interrupted TEXT COMMAND...: Ctrl-C, once the command has printed TEXT.
interrupted() {
    text=$1
    shift
    : >"$mine/output"
    exec_as_user "$@" >"$mine/output" 2>&1 &
    poll grep -F "$text" "$mine/output"
    was_printed=$?
    kill -s INT -- -$!
    wait $!
    [ $? -eq 130 ] && [ "$was_printed" -eq 0 ] && no_container_is_left
}

all_files_are_the_users() {
    ! find . ! -uid "$user" | grep .
}

check 'Ctrl-C during the installation leaves no container' interrupted 'deps.sh: installing' deploy/quickstart.sh
check 'the quickstart starts, and says how to open a shell' quickstart_starts
check 'its nodes and the dashboard are on loopback only' ports_are_on_loopback
check "the README's requests work" requests_work
check "the README's script runs its job once" script_runs_once
check "the quickstart's repair and baton run work in the shell" shell_has_baton
check 'so does the tutorial' in_shell 'BATON_DOCS_SANDBOX=off tests/docs/run.sh docs/tutorial.md'
check 'the tests pass beside the demo, and recompile nothing' tests_pass_without_recompiling
check 'a second quickstart starts over, and installs nothing' quickstart_starts_over
check '--stop leaves no container' quickstart_stops
check 'nor does Ctrl-C in the race' interrupted '4. The race' deploy/quickstart.sh
check 'nor does Ctrl-C in the tests' interrupted 'ok      dependencies' tests/run.sh
check 'all files in the checkout belong to the user' all_files_are_the_users
