#!/bin/sh
# On a system that deploy/deps.sh or deploy/toolchain.sh cannot serve, the quickstart and the test command hand over to Docker or Podman,
# or say what to do. Ends with a line `N passed, N failed`.
# A mount namespace gives the system its /etc/os-release. Its engines and package tools are mocks, and its other programs are those that
# macOS has too. tests/deploy/docker uses a real engine.
# shellcheck disable=SC2016 # expanded by other shells
set -u
root=$(cd "$(dirname "$0")/../.." && pwd)
unshare -rm true || { echo 'needs a mount namespace' && exit 77; }
mine=$(mktemp -d) || exit 1
trap 'rm -rf "$mine"' EXIT
. "$root/tests/checks.sh"
checkout="$mine/my checkout"
export BATON_TOOLCHAIN="$mine/toolchain"
builder=$("$root/tests/deploy/containers/micromamba.sh" --name)
cd "$root" && mkdir "$checkout" "$mine/bin" && cp --parents deploy/*.sh tests/*.sh "$checkout" && cd "$checkout" || exit 1
for tool in awk cat chown cksum cut date dirname getconf grep head id ls mkdir mktemp rm sed sleep sort tail tar tr uname; do
    ln -s "$(command -v "$tool")" "$mine/bin"
done
for tool in apt-get sudo cmake; do
    printf '#!/bin/sh\necho "$0" >>"%s"\n' "$mine/calls" >"$mine/bin/$tool" && chmod +x "$mine/bin/$tool"
done
mkdir -p "$mine/volume/tests" && echo 'from the volume' >"$mine/volume/tests/unit.log"

# The engine records each call, with | after each argument. $mine/behaviour may end a call in its own way.
cat >"$mine/engine" <<'END'
#!/bin/sh
mine=${0%/bin/*} call=$(printf '%s|' "${0##*/}" "$@")
echo "$call" >>"$mine/calls"
. "$mine/behaviour"
case $call in *'tar -cf'*) tar -C "$mine/volume" -cf - tests ;; esac
END
chmod +x "$mine/engine"

# system ID VERSION [ENGINE...]
system() {
    printf 'ID=%s\nVERSION_ID=%s\n' "$1" "$2" >"$mine/os-release"
    shift 2
    rm -f "$mine/bin/docker" "$mine/bin/podman"
    for engine in "$@"; do
        ln -s "$mine/engine" "$mine/bin/$engine"
    done
    : >"$mine/behaviour"
}

# when PATTERN COMMANDS: what the engine does on a call that matches.
when() {
    echo "case \$call in $1) $2 ;; esac" >>"$mine/behaviour"
}

# exits STATUS COMMAND...
exits() {
    expected=$1
    shift
    : >"$mine/calls"
    unshare -rm env --default-signal=INT sh -c 'mount --bind "$0/os-release" /etc/os-release && PATH=$0/bin SCRIPT=$$ exec "$@"' "$mine" "$@" \
        >"$mine/output" 2>&1
    status=$?
    cat "$mine/output" "$mine/calls"
    [ "$status" -eq "$expected" ] && ! grep 'not found' "$mine/output"
}

printed() { grep -qF -- "$1" "$mine/output"; }
called() { grep -q -- "$1" "$mine/calls"; }
called_last() { tail -n 1 "$mine/calls" | grep -q -- "$1"; }

explains() {
    system fedora 43 && exits 1 "$1" && [ ! -s "$mine/calls" ] && printed "'fedora 43'" && printed 'Docker or Podman' &&
        printed "$builder deploy/archive.sh"
}

quickstart_stays_up() {
    system fedora 43 docker podman && exits 0 deploy/quickstart.sh && printed 'in a Debian container' && ! called_last '|rm|' &&
        called "^docker|run|.*|$checkout:/baton:ro|.*|127.0.0.1:7420:7420|" && called '^docker|exec|baton-quickstart|deploy/quickstart.sh|$'
}

image_is_made_when_missing() {
    system fedora 43 podman && exits 0 tests/run.sh && ! called '|commit|' &&
        when '*inspect*' 'exit 1' && exits 0 tests/run.sh && called "|$builder|" && called '|commit|' &&
        when '*deps.sh*' 'exit 100' && exits 100 tests/run.sh && ! called '|commit|' && called_last '|rm|'
}

tests_pass_through() {
    system fedora 43 docker && when '*tests/run.sh*' 'echo 1 passed, 2 failed; exit 3' && exits 3 tests/run.sh unit 'a b' &&
        called '|tests/run.sh|unit|a b|$' && ! called '|--publish|' && called_last '^docker|rm|--force|baton-tests' &&
        [ "$(tail -n 1 "$mine/output")" = '1 passed, 2 failed' ] && cmp "$mine/volume/tests/unit.log" build/tests/unit.log
}

falls_back_to_podman() {
    system fedora 43 docker podman && when 'docker*' 'exit 1' && exits 0 deploy/quickstart.sh && called '^podman|run|.*=podman exec -it'
}

repeats_the_engines_error() {
    system fedora 43 docker && when 'docker*' 'echo permission denied >&2; exit 1' && exits 1 deploy/quickstart.sh &&
        printed 'docker ps: permission denied' && ! called '|run|'
}

stop_asks_both_engines() {
    system fedora 43 docker podman && exits 0 deploy/quickstart.sh --stop &&
        called '^docker|rm|--force|baton-quickstart' && called '^podman|rm|--force|baton-quickstart' && ! called '|run|'
}

stop_claims_nothing_without_a_demo() {
    system fedora 43 podman && when '*container*inspect*' 'exit 125' && exits 0 deploy/quickstart.sh --stop && printed 'stop it with sudo'
}

stop_admits_a_failure() {
    system fedora 43 docker && when '*rm*force*' 'exit 1' && when '*ps*filter*' 'echo 0123abcd' && exits 1 deploy/quickstart.sh --stop &&
        ! printed 'stopped the cluster'
}

# signal_removes SIGNAL STATUS PATTERN: the signal comes during the call that matches.
signal_removes() {
    system fedora 43 docker && when '*inspect*' 'exit 1' && when "$3" "kill -s $1 \$SCRIPT" && exits "$2" deploy/quickstart.sh &&
        called '^docker|rm|--force|baton-quickstart' && [ "$(grep -e '|rm|' -e '|run|' "$mine/calls" | tail -n 1 | cut -d '|' -f 2)" = rm ]
}

# stays_native ID VERSION COMMAND...: with mocks for tools it may fail, but it must call no engine.
stays_native() {
    system "$1" "$2" docker
    shift 2
    exits 0 "$@"
    [ -s "$mine/output" ] && ! called '^docker'
}

# hands_over COMMAND
hands_over() {
    system ubuntu 24.04 docker && exits 0 "$1" && called "^docker|exec|.*|$1|$"
}

asks_for_tools() {
    system ubuntu 24.04 && exits 1 "$1" && printed 'GCC 16' && printed micromamba && printed 'Docker or Podman'
}

stops_native_demo() {
    mkdir -p build/quickstart && stays_native ubuntu 24.04 deploy/quickstart.sh --stop && [ ! -e build/quickstart ]
}

for command in deploy/quickstart.sh deploy/archive.sh tests/run.sh; do
    check "without an engine, $command explains" explains "$command"
done
check "the quickstart's container stays up" quickstart_stays_up
check 'the image is made once, and only from a complete installation' image_is_made_when_missing
check "the tests' arguments, last line, exit code and logs pass through" tests_pass_through
check 'Podman is used if Docker does not answer' falls_back_to_podman
check 'if no engine answers, its error is shown' repeats_the_engines_error
check '--stop asks both engines' stop_asks_both_engines
check '--stop says so if it finds no container' stop_claims_nothing_without_a_demo
check '--stop fails if the container remains' stop_admits_a_failure
check 'SIGINT while the container starts removes it' signal_removes INT 130 '*run*publish*'
check 'so does SIGTERM during the installation' signal_removes TERM 143 '*deps.sh*'
check 'so does SIGHUP during the quickstart' signal_removes HUP 129 '*exec*deploy/quickstart.sh*'
for argument in quick --no-install --list --help; do
    check "tests/run.sh $argument stays native" stays_native fedora 43 tests/run.sh "$argument"
done
# From here on, all packages are installed.
printf '#!/bin/sh\nprintf "installed %%s:all\\n" "$@"\n' >"$mine/bin/dpkg-query" && chmod +x "$mine/bin/dpkg-query"
for command in deploy/quickstart.sh tests/run.sh; do
    check "on Ubuntu 24.04 without a compiler or micromamba, $command uses a container" hands_over "$command"
    check 'without an engine either, it says what to install' asks_for_tools "$command"
done
check '--stop ends a demo that runs outside a container' stops_native_demo
ln -s /bin/false "$mine/bin/micromamba"
ln -s "$(command -v flock)" "$mine/bin"
check 'with micromamba, the quickstart stays native' stays_native ubuntu 24.04 deploy/quickstart.sh
checks_end
