#!/bin/sh
# Finds or installs the tools that build baton: GCC 16 or Clang 22, and CMake 4.4. Prints a PATH on which they are cc, c++ and cmake.
#
#   PATH=$(deploy/toolchain.sh) || exit
#   deploy/toolchain.sh --check    changes nothing, and exits with 0 if the tools are there or can be installed
#
# A tool on the PATH is used if it is new enough. Otherwise micromamba installs it from conda-forge into build/toolchain, or into
# $BATON_TOOLCHAIN. That needs no root, and only the first run needs a network. The folder can be moved.
# If the checkout's path has a space or a colon, the default is ~/.cache/baton/toolchain.
# The compiler uses the system's headers and libraries, which deps.sh installs.
set -eu
root=$(cd "$(dirname "$0")/.." && pwd)

gcc_version=16
clang_version=22
cmake_version=4.4

say() {
    printf 'toolchain.sh: %s\n' "$*" >&2
}

fail() {
    say "$@"
    exit 1
}

# is_usable FOLDER: CMake finds no library of the system if GCC's path has a space, and the PATH can't hold a colon.
is_usable() {
    case $1 in *[\ :]*) return 1 ;; esac
}

default_home() {
    if is_usable "$root"; then
        echo "$root/build/toolchain"
    else
        echo "${XDG_CACHE_HOME:-${HOME:-}/.cache}/baton/toolchain"
    fi
}

# ---- the tools on the PATH ----

# is_new COMPILER
is_new() {
    printf '#if __GNUC__ < %s && __clang_major__ < %s\n#error\n#endif\n' "$gcc_version" "$clang_version" |
        "$1" -E -x c - >/dev/null 2>&1
}

has_cmake() {
    cmake --version 2>/dev/null | awk -F '[ .]' -v major="${cmake_version%.*}" -v minor="${cmake_version#*.}" '
        NR == 1 { is_new = $3 > major || ($3 == major && $4 >= minor) }
        END { exit !is_new }'
}

# Prints the name of the folder in $home that provides the compiler, or nothing if cc and c++ are new enough.
# A GCC that was built from source has no cc, and one that is not the distribution's default is called gcc-16.
# A Clang that is not cc comes last, because the linters' packages bring one, and installing them must not change the compiler.
compiler_folder() {
    if is_new cc && is_new c++; then
        return
    elif is_new gcc && is_new g++; then
        echo aliases
    elif is_new "gcc-$gcc_version" && is_new "g++-$gcc_version"; then
        echo "aliases-$gcc_version"
    elif can_provide "gcc-$gcc_version"; then
        echo "gcc-$gcc_version"
    elif is_new clang && is_new clang++; then
        echo clang
    elif is_new "clang-$clang_version" && is_new "clang++-$clang_version"; then
        echo "clang-$clang_version"
    else
        echo "gcc-$gcc_version"
    fi
}

# ---- installing ----
# Each install_ function fills $folder/bin.part with the programs that go on the PATH.

# script NAME: standard input is its text.
script() {
    { echo '#!/bin/sh' && cat; } >"$folder/bin.part/$1"
    chmod +x "$folder/bin.part/$1"
}

install_aliases() {
    suffix=${folder##*/aliases}
    echo "exec gcc$suffix \"\$@\"" | script cc
    echo "exec g++$suffix \"\$@\"" | script c++
    for name in ${suffix:+gcc g++ gcov}; do
        echo "exec $name$suffix \"\$@\"" | script "$name"
    done
}

install_clang() {
    suffix=${folder##*/clang}
    echo "exec clang$suffix \"\$@\"" | script cc
    echo "exec clang++$suffix \"\$@\"" | script c++
}

# from_conda PACKAGE…
from_conda() {
    say "installing $* from conda-forge into $folder"
    micromamba create --quiet --yes --prefix "$folder/conda" --override-channels --channel conda-forge "$@" >&2 ||
        fail "micromamba could not install them, and says why above"
}

# compiler_script NAME DRIVER [OPTION]: --sysroot replaces conda-forge's old glibc with the system's. Only a sanitized program
# loads a library of this GCC, because it needs the sanitizer's.
compiler_script() {
    script "$1" <<END
self=\$(readlink -f "\$0")
conda=\${self%/bin/*}/conda
case " \$* " in *" -fsanitize="*) set -- "\$@" -Xlinker -rpath -Xlinker "\$conda/lib" ;; esac
exec "\$conda/bin/$triplet-$2" --sysroot=/ ${3:-} "\$@"
END
}

install_gcc() {
    triplet=$(uname -m)-conda-linux-gnu
    from_conda "gcc_impl_$platform=$gcc_version" "gxx_impl_$platform=$gcc_version"
    # This file differs from GCC's built-in rules only by adding an RPATH to every program, with which -static-pie crashes.
    rm -f "$folder/conda/lib/gcc/$triplet"/*/specs
    compiler_script cc gcc
    compiler_script gcc gcc
    compiler_script c++ g++ -static-libstdc++ # the system's libstdc++ is too old
    compiler_script g++ g++ -static-libstdc++
    ln -s "../conda/bin/$triplet-gcov" "$folder/bin.part/gcov"
}

# CMake brings a libcurl and a libuv. In the compiler's folder, the linker would find them.
install_cmake() {
    from_conda "cmake=$cmake_version"
    ln -s ../conda/bin/cmake ../conda/bin/ctest ../conda/bin/cpack "$folder/bin.part"
}

# install NAME: bin appears last, so an interrupted installation starts over. The lock makes a second run wait for the first.
install() {
    folder=$home/$1
    mkdir -p "$home"
    {
        flock 9
        [ ! -d "$folder/bin" ] || return 0
        rm -rf "$folder"
        mkdir -p "$folder/bin.part"
        "install_${1%-*}"
        mv "$folder/bin.part" "$folder/bin"
    } 9>"$home/lock"
}

# can_provide NAME
can_provide() {
    case $1 in aliases* | clang*) return 0 ;; esac
    [ -d "$home/$1/bin" ] || { [ -n "$platform" ] && command -v micromamba >/dev/null; }
}

# version_of PROGRAM
version_of() {
    command -v "$1" >/dev/null || { echo none && return; }
    "$1" --version 2>&1 | head -n 1
}

refuse() {
    fail "baton needs CMake $cmake_version, and GCC $gcc_version or Clang $clang_version. The PATH has:
  cc:    $(version_of cc)
  c++:   $(version_of c++)
  cmake: $(version_of cmake)
Install one of these, and repeat the command:
  - those tools, or later versions;
  - micromamba (https://mamba.readthedocs.io), with which this script installs them on Linux for x86-64 and arm64;
  - for deploy/quickstart.sh and tests/run.sh, Docker or Podman: they then use a Debian container."
}

# ---- build folders ----

# CMake keeps the compiler that a build folder had first, even if that is too old or gone.
# A folder that was configured under another path is left alone: in a container, it is the host's.
reset_old_builds() {
    for cache in "$root"/build/*/CMakeCache.txt; do
        [ -w "$cache" ] || continue
        [ "$(readlink -f "$(sed -n 's/^CMAKE_CACHEFILE_DIR:INTERNAL=//p' "$cache")")" = "$(readlink -f "${cache%/*}")" ] || continue
        sed -nE 's/^CMAKE_(C|CXX)_COMPILER:[A-Z]*=//p' "$cache" | while read -r compiler; do
            ! is_new "$compiler" || continue
            say "resetting ${cache%/*}, because its compiler $compiler is too old or gone"
            rm -rf "$cache" "${cache%/*}/CMakeFiles"
            break
        done
    done
}

# ---- main ----

case $* in
'') only_check=false && trap 'printf "%s\n" "$PATH"' EXIT ;; # also after a failure, or the caller would be left without a PATH
--check) only_check=true ;;
*) echo 'usage: deploy/toolchain.sh [--check]' >&2 && exit 64 ;;
esac

case $(uname -sm) in
'Linux x86_64') platform=linux-64 ;;
'Linux aarch64') platform=linux-aarch64 ;;
*) platform= ;;
esac

home=${BATON_TOOLCHAIN:-$(default_home)}
[ -z "${home##/*}" ] || home=$PWD/$home
needed=$(compiler_folder)
has_cmake || needed="$needed cmake-$cmake_version"
for tool in $needed; do
    ! can_provide "$tool" || continue
    "$only_check" || refuse
    exit 1
done
! "$only_check" || exit 0

for tool in $needed; do
    is_usable "$home" || fail "the tools can't be installed in '$home'. Set BATON_TOOLCHAIN to a path without a space or a colon"
    [ -d "$home/$tool/bin" ] || install "$tool"
    PATH=$home/$tool/bin:$PATH
done
reset_old_builds
