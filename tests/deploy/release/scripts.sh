#!/bin/sh
# Tests in a clone without tags: what deploy/release.sh refuses, deploy/set-address.sh, and the install commands in the READMEs of
# the language packages. It needs no network and compiles no C; downloads.sh builds a whole release.
# shellcheck disable=SC2016 # expanded by other shells
set -u
root=$(cd "$(dirname "$0")/../../.." && pwd)
mine=$(mktemp -d) || exit 1
trap 'rm -rf "$mine"' EXIT
trap 'exit 1' HUP INT TERM
. "$root/tests/checks.sh"
. "$root/tests/deploy/release/clone.sh"
export SOURCE="$mine/baton" GIT_CONFIG_GLOBAL="$mine/gitconfig" PIP_NO_INDEX=1 PIP_NO_CACHE_DIR=1 npm_config_offline=true
export GOPROXY=off GOTOOLCHAIN=local GOWORK=off GOMODCACHE="$mine/modules" GOFLAGS='-modcacherw -buildvcs=false'
plain_clone "$SOURCE" && cd "$SOURCE" && version=$(deploy/release.sh --check) || exit 1
commit=$(git rev-parse HEAD)

# scenario NAME COMMAND...: a check, after which the clone is reset.
scenario() {
    check "$@"
    git reset -q --hard "$commit" && git clean -qdfx && git tag | xargs -r git tag -d >/dev/null
}

# fails_with TEXT COMMAND...
fails_with() {
    text=$1
    shift
    ! "$@" >"$mine/output" 2>&1 && cat "$mine/output" && grep -qF -- "$text" "$mine/output"
}

other_versions() {
    for file in CMakeLists.txt client/go/http.go client/node/package.json client/python/pyproject.toml deploy/Dockerfile \
        deploy/helm/baton/Chart.yaml deploy/kubernetes/baton.yaml openapi/baton-client.yaml openapi/baton.yaml; do
        sed -i "0,/$version/s//${version}1/" "$file" && fails_with "$file has" deploy/release.sh && git checkout -q "$file" || return 1
    done
}

tags() {
    fails_with 'the tag is v99.0.0' deploy/release.sh --check v99.0.0 &&
        git tag "v$version" && echo '## Unreleased' >CHANGELOG.md && fails_with CHANGELOG.md deploy/release.sh --check "v$version" &&
        echo "## $version" >CHANGELOG.md && deploy/release.sh --check "v$version" &&
        git commit -qam later && fails_with 'does not have the tag' deploy/release.sh --check "v$version" &&
        git tag v99.0.0 && fails_with 'the tag is v99.0.0' deploy/release.sh --check
}

uncommitted_change() {
    echo >>README.md && fails_with 'commit or stash' deploy/release.sh
}

# Nothing is installed, so the build fails at helm, after the source archive.
failed_build() {
    mkdir -p build/dist build/bin && touch build/dist/SHA256SUMS && ln -s /bin/true build/bin/apt-get &&
        echo '#!/bin/sh' | tee deploy/deps.sh tests/deps.sh >tests/deploy/kubernetes/run.sh &&
        printf '#!/bin/sh\necho "$PATH"\n' >deploy/toolchain.sh && git commit -qam 'install nothing' || return 1
    fails_with 'did not finish' env PATH="$PWD/build/bin:$PATH" deploy/release.sh &&
        ls build/dist-work/incomplete/*.tar.gz && [ ! -e build/dist ] && [ -z "$(find build -name SHA256SUMS)" ]
}

# in_project COMMAND...: in one shell, in a new folder outside the clone.
in_project() (
    cd "$(mktemp -d "$mine/project.XXXXXX")" && sh -exc "$(printf '%s\n' "$@")"
)

install_commands() {
    awk '/^```/ && inside { exit } inside; /^```(sh|text)$/ { inside = 1 }' "client/$1/README.md"
}

# go_program MODULE COMMANDS
go_program() {
    in_project 'go mod init app' "echo 'package main; import \"$1\"; func main() { _ = baton.Job{} }' >main.go" "$2" 'go run .'
}

readmes() {
    in_project '/usr/bin/python3 -m venv venv' '. venv/bin/activate' 'cd "$SOURCE"' "$(install_commands python)" \
        'python -c "import baton_client"' &&
        in_project 'echo {} >package.json' "$(install_commands node)" "node -e 'new (require(\"baton-lock\").Baton)()'" &&
        go_program "$(sed -n 's/^module //p' client/go/go.mod)" "$(install_commands go)"
}

bad_addresses() {
    for url in '' http://forge.test/baton https://forge.test https://forge.test:8443/baton git@forge.test:baton \
        'https://forge.test/a&b' https://forge.test/../baton "$(printf 'https://forge.test/a\nb')"; do
        fails_with 'the URL must be' deploy/set-address.sh "$url" team@forge.test || return 1
    done
    fails_with 'the e-mail address must be' deploy/set-address.sh https://forge.test/baton team && git diff --exit-code
}

service_addresses() {
    git grep -hoE 'baton\.example(\.org|:[0-9]+|")'
}

new_address() {
    before=$(service_addresses) module=zone.test/Team/baton/client/go
    deploy/set-address.sh https://zone.test/Team/baton.git team@zone.test &&
        ! git grep -E 'baton\.(example/|invalid)' -- ':!CHANGELOG.md' &&
        grep -F '<team@zone.test>' deploy/packages/CMakeLists.txt && grep -F 'https://zone.test/Team/baton`' CONTRIBUTING.md &&
        [ "$(service_addresses)" = "$before" ] && git diff --exit-code -- '*.[ch]' '*.env' CHANGELOG.md &&
        deploy/release.sh --check && ! gofmt -l client/go tests/go tests/conformance | grep . &&
        (cd tests/go/app && go build -o /dev/null .) && (cd tests/conformance/drivers/go && go build -o /dev/null .) &&
        go_program "$module" "$(install_commands go)"
}

# Go knows GitHub's layout without asking it, and git maps the URL to the clone.
go_get() {
    deploy/set-address.sh https://github.com/example/baton-test team@zone.test && git commit -qam address &&
        git config --global "url.file://$SOURCE.insteadOf" https://github.com/example/baton-test || return 1
    module=github.com/example/baton-test/client/go
    go_program "$module" "GIT_ALLOW_PROTOCOL=file GOPRIVATE=github.com/example/baton-test go get $module@latest"
}

changed_address() {
    host=https://forge.test
    deploy/set-address.sh "$host/team/baton" team@forge.test && git diff >"$mine/direct" && git checkout -q . || return 1
    for path in team team/baton/client team/baton2 team/baton; do
        deploy/set-address.sh "$host/$path" other@forge.test || return 1
    done
    deploy/set-address.sh "$host/team/baton" team@forge.test && git diff | diff "$mine/direct" -
}

scenario 'release.sh refuses versions that disagree' other_versions
scenario 'it accepts only the tag of this version and commit' tags
scenario 'it refuses uncommitted changes' uncommitted_change
[ "$(id -u)" -ne 0 ] || scenario 'a failed build leaves no result, not even an earlier one' failed_build
scenario "the READMEs' commands install the language packages" readmes
scenario 'set-address.sh refuses bad addresses and changes nothing' bad_addresses
scenario 'it replaces only the placeholders, and the Go programs still build' new_address
scenario 'go get finds the module at the new address' go_get
scenario 'earlier addresses leave no trace' changed_address
checks_end
