#!/bin/sh
# Runs scenario.py with the Java and Python clients that OpenAPI Generator makes from openapi/baton-client.yaml.
#
#   tests/openapi/clients/openapi-generator.sh BATOND
#
#   BATON_OPENAPI_GENERATOR   the generator's program. Neither Debian nor conda-forge has it, so without this the test is skipped.
#   BATON_OPENAPI_CLASSPATH   optional: the jars of jackson-datatype-jsr310 and jackson-databind-nullable, which Debian lacks, and
#                             any others that the generated pom.xml names. Without it, the Java client is generated with
#                             openApiNullable=false and gets a stand-in for the first. That is enough for OpenAPI Generator 7.0.0.
#
# Java's other libraries come from Debian. Python's come from conda-forge, in the versions that the generated client asks for.
set -eu
[ $# -eq 1 ] || { echo "usage: $0 BATOND" >&2 && exit 64; }
[ -n "${BATON_OPENAPI_GENERATOR:-}" ] || { echo "BATON_OPENAPI_GENERATOR does not name OpenAPI Generator's program" && exit 77; }

batond=$1
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
sources=$here/openapi-generator
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

# generate LANGUAGE [OPTION...]
generate() {
    language=$1
    shift
    "$BATON_OPENAPI_GENERATOR" generate -i "$root/openapi/baton-client.yaml" -g "$language" -o "$work/$language" "$@" \
        >"$work/generator.log" 2>&1 || { tail -n 40 "$work/generator.log" && exit 1; }
}

build_java() {
    classpath=$work/classes${BATON_OPENAPI_CLASSPATH:+:$BATON_OPENAPI_CLASSPATH}
    for jar in jackson-core jackson-databind jackson-annotations jsr305 geronimo-annotation-1.3-spec; do
        classpath=$classpath:/usr/share/java/$jar.jar
    done
    if [ -n "${BATON_OPENAPI_CLASSPATH:-}" ]; then
        generate java --library native
    else
        generate java --library native --additional-properties openApiNullable=false
        cp "$sources/JavaTimeModule.java" "$work/java/src/main/java"
    fi
    find "$work/java/src/main/java" -name '*.java' -exec javac -encoding UTF-8 -cp "$classpath" -d "$work/classes" {} +
    javac -Xlint:all -Werror -cp "$classpath" -d "$work/classes" "$sources/Scenario.java"
}

build_python() {
    generate python
    sed 's/python_dateutil/python-dateutil/; s/typing_extensions/typing-extensions/; s/ //g' "$work/python/requirements.txt" \
        >"$work/requirements.txt"
    micromamba create --yes --quiet --prefix "$work/conda" --override-channels --channel conda-forge python=3.12 \
        --file "$work/requirements.txt"
}

# run_scenario NAME COMMAND...: one test per client.
run_scenario() {
    echo "$1:"
    shift
    if "$here/scenario.py" "$batond" "$@"; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
}

passed=0 failed=0 skipped=0
"$root/tests/deps.sh" generator
echo "note: OpenAPI Generator $("$BATON_OPENAPI_GENERATOR" version)"

build_java
run_scenario Java java -cp "$classpath" Scenario

if command -v micromamba >/dev/null; then
    build_python
    run_scenario Python env PYTHONPATH="$work/python" "$work/conda/bin/python" -B "$sources/scenario.py"
else
    echo "skip    Python: its libraries come from conda-forge, which needs micromamba on the PATH"
    skipped=1
fi

echo "$passed passed, $failed failed, $skipped skipped"
[ "$failed" -eq 0 ]
