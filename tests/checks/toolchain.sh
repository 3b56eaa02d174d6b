#!/bin/sh
# Which tools deploy/toolchain.sh chooses, and how it installs them. The tools and micromamba are mocks.
# The step debian-13 of tests/full.sh uses the real ones. Ends with a line `N passed, N failed`.
# shellcheck disable=SC2016 # expanded by other shells
set -u
root=$(cd "$(dirname "$0")/../.." && pwd)
PATH=$("$root/deploy/toolchain.sh") || exit
real_cc=$(command -v cc)
mine=$(mktemp -d) || exit 1
trap 'rm -rf "$mine"' EXIT
. "$root/tests/checks.sh"
export mine real_cc real_path="$PATH"
unset BATON_TOOLCHAIN
export XDG_CACHE_HOME="$mine/cache"
checkout=$mine/checkout

# mock NAME: standard input is its script.
mock() {
    { echo '#!/bin/sh' && cat; } >"$mine/bin/$1" && chmod +x "$mine/bin/$1"
}

# mock_compiler MACRO=VERSION NAME…: the real preprocessor, which knows only that macro.
mock_compiler() {
    macro=$1
    shift
    for name in "$@"; do
        mock "$name" <<END
[ "\$1" != --version ] || { echo $macro && exit; }
PATH=\$real_path exec "\$real_cc" -undef -U__GNUC__ -D$macro "\$@"
END
    done
}

mock_cmake() {
    echo "echo cmake version $1" | mock cmake
}

# Each program that it installs prints its own name and arguments.
mock_micromamba() {
    mock micromamba <<'END'
echo "$*" >>"$mine/calls"
prefix=$5
mkdir -p "$prefix/bin"
[ ! -e "$mine/interrupt" ] || { rm "$mine/interrupt" && kill -s KILL "$PPID" && exit; }
for name in cmake "$(uname -m)-conda-linux-gnu-gcc"; do
    printf '#!/bin/sh\necho "${0##*/} $*"\n' >"$prefix/bin/$name" && chmod +x "$prefix/bin/$name"
done
END
}

# system GCC CMAKE: a fresh checkout, on a system with these versions.
system() {
    cd "$mine" && rm -rf bin calls "$checkout" && mkdir -p bin "$checkout/deploy" && cd "$checkout" &&
        cp "$root/deploy/toolchain.sh" deploy || return 1
    for tool in awk cat chmod dirname flock head ln mkdir mv readlink rm sed uname; do
        ln -s "$(command -v "$tool")" "$mine/bin"
    done
    mock_compiler "__GNUC__=$1" cc c++ gcc g++ && mock_cmake "$2"
}

toolchain() {
    PATH=$mine/bin deploy/toolchain.sh "$@"
}

# chosen COMMAND…: runs it with the PATH that the script prints.
chosen() {
    path=$(toolchain) && env PATH="$path" "$@"
}

installations() {
    cat "$mine/calls" && [ "$(wc -l <"$mine/calls")" -eq "$1" ]
}

path_is_kept() {
    mock_micromamba && [ "$(toolchain)" = "$mine/bin" ] && [ ! -e build ] && [ ! -e "$mine/calls" ]
}

keeps_gcc() {
    system "$@" && path_is_kept
}

keeps_clang() {
    system 12 4.4.0 && mock_compiler __clang_major__=22 cc c++ && path_is_kept
}

# finds_gcc_as NAME NAME
finds_gcc_as() {
    system 12 4.4.0 && mock_compiler __GNUC__=16 "$@" && toolchain --check &&
        [ "$(chosen cc --version) $(chosen c++ --version) $(chosen gcc --version)" = '__GNUC__=16 __GNUC__=16 __GNUC__=16' ]
}

# finds_clang_as NAME NAME
finds_clang_as() {
    system 12 4.4.0 && mock_compiler __clang_major__=22 "$@" && toolchain --check &&
        [ "$(chosen cc --version) $(chosen c++ --version)" = '__clang_major__=22 __clang_major__=22' ]
}

prefers_gcc() {
    system 12 4.4.0 && mock_compiler __clang_major__=22 clang-22 clang++-22 && mock_micromamba && chosen cc | grep conda-linux-gnu-gcc
}

refuses() {
    system "$@" && ! toolchain --check && ! toolchain 2>"$mine/message" && [ ! -e build ] && cat "$mine/message" &&
        grep -q "cmake version $2" "$mine/message" && grep -q micromamba "$mine/message" && grep -q 'Docker or Podman' "$mine/message"
}

installs_only_cmake() {
    system 16 3.25.1 && mock_micromamba && toolchain --check && [ ! -e build ] && chosen cmake here | grep -x 'cmake here' && installations 1
}

# installs_for MACHINE PLATFORM
installs_for() {
    system 15 4.4.0 && mock_micromamba && rm "$mine/bin/uname" && echo "[ \$1 = -m ] && echo $1 || echo Linux $1" | mock uname &&
        chosen cc a.c | grep -x "$1-conda-linux-gnu-gcc --sysroot=/ a.c" && grep "gcc_impl_$2=16" "$mine/calls"
}

survives_a_move() {
    system 12 3.25.1 && mock_micromamba && toolchain && rm "$mine/bin/micromamba" && mv "$checkout" "$mine/moved" && cd "$mine/moved" &&
        toolchain --check && chosen cmake && chosen cc -fsanitize=address | grep -F -- "-rpath -Xlinker $(pwd -P)/build/toolchain/"
}

avoids_spaces() {
    system 12 4.4.0 && mock_micromamba && mv "$checkout" "$mine/my checkout" && cd "$mine/my checkout" &&
        toolchain | grep "^$XDG_CACHE_HOME/baton/toolchain/" && ! BATON_TOOLCHAIN=tools toolchain && installations 1
}

starts_over() {
    system 12 4.4.0 && mock_micromamba && touch "$mine/interrupt" && ! toolchain && chosen cc && installations 2
}

installs_once() {
    system 12 3.25.1 && mock_micromamba || return 1
    chosen cc &
    chosen cc && wait $! && installations 2
}

# cache FOLDER COMPILER [RECORDED_CHECKOUT]
cache() {
    mkdir -p "build/$1" &&
        printf 'CMAKE_C_COMPILER:FILEPATH=%s\nCMAKE_CACHEFILE_DIR:INTERNAL=%s\n' "$2" "${3:-$checkout}/build/$1" >"build/$1/CMakeCache.txt"
}

resets_old_builds() {
    system 16 4.4.0 && mock_compiler __GNUC__=12 gcc-12 && cache old "$mine/bin/gcc-12" && cache gone "$mine/bin/gone" &&
        cache new "$mine/bin/cc" && cache hosts "$mine/bin/gone" /elsewhere && toolchain &&
        [ "$(echo build/*/CMakeCache.txt)" = 'build/hosts/CMakeCache.txt build/new/CMakeCache.txt' ]
}

check 'GCC 16 and CMake 4.4 on the PATH are used' keeps_gcc 16 4.4.0
check 'so are later versions' keeps_gcc 17 5.0.0
check 'so is Clang 22' keeps_clang
check 'so is a new gcc beside an old cc' finds_gcc_as gcc g++
check 'so is gcc-16' finds_gcc_as gcc-16 g++-16
check 'without micromamba, so is a new clang' finds_clang_as clang clang++
check 'and clang-22' finds_clang_as clang-22 clang++-22
check 'with micromamba, GCC is preferred to such a Clang' prefers_gcc
check 'without micromamba, GCC 15 gets a message that says what to install' refuses 15 4.4.0
check 'so does CMake 4.3' refuses 16 4.3.9
check 'micromamba installs only the tool that is too old' installs_only_cmake
check 'it installs the compiler for x86-64' installs_for x86_64 linux-64
check 'and for arm64' installs_for aarch64 linux-aarch64
check 'installed tools need no micromamba, and can be moved' survives_a_move
check 'they are never installed below a path with a space' avoids_spaces
check 'an interrupted installation starts over' starts_over
check 'two runs at once install each tool once' installs_once
check 'a build folder is reset if its compiler is too old or gone' resets_old_builds
checks_end
