# Sourced by the build scripts: the architecture to build for. DEB_HOST_ARCH=amd64 or arm64 chooses it; the default is this machine's.
#
#   arch         Debian's name for it
#   triplet      as in /usr/lib/aarch64-linux-gnu
#   cross        empty, or -ARCH for another architecture than this machine's: the suffix of folders such as build/static
#   tool_prefix  what precedes the names of its binutils: "${tool_prefix}strip"
#   emulator     empty, or the program that runs its programs here
#   cmake_cross  options for cmake, as a list of words
#   hardening    the compiler options with which CMakeLists.txt hardens baton, for the code that the scripts compile without it
#
# For another architecture it also exports CC, PKG_CONFIG and LDFLAGS. CC is then Clang with an option, so it is a list of words:
# neither Debian nor conda-forge has GCC 16 as a cross compiler.
# shellcheck shell=sh disable=SC2034
native=$(dpkg --print-architecture 2>/dev/null || uname -m)
arch=${DEB_HOST_ARCH:-$native}
[ "${TARGETARCH:-}" = "${BUILDARCH:-}" ] || arch=${TARGETARCH:-$arch} # in deploy/Dockerfile
cross='' tool_prefix='' emulator='' cmake_cross=''
case $arch in
amd64) triplet=x86_64-linux-gnu ;;
arm64) triplet=aarch64-linux-gnu ;;
"$native") triplet=$(cc -print-multiarch 2>/dev/null || :) ;;
*) echo "${0##*/}: cannot build for '$arch': set DEB_HOST_ARCH to amd64 or arm64, or unset it" >&2 && exit 64 ;;
esac
hardening='-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -fstack-protector-strong -fstack-clash-protection -ftrivial-auto-var-init=zero'
[ "$arch" != amd64 ] || hardening="$hardening -fcf-protection"
if [ "$arch" != "$native" ]; then
    cross=-$arch tool_prefix=$triplet- emulator=qemu-${triplet%%-*}-static
    cmake_cross="-DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=${triplet%%-*}"
    # With Clang, CMake would prefer whichever version of LLVM's tools is installed.
    cmake_cross="$cmake_cross -DCMAKE_AR=/usr/bin/$triplet-ar -DCMAKE_RANLIB=/usr/bin/$triplet-ranlib -DCMAKE_STRIP=/usr/bin/$triplet-strip"
    # LDFLAGS: Debian's own libc, also beside a cross compiler's copy, which gets no security updates.
    export CC="clang-22 --target=$triplet" PKG_CONFIG="$triplet-pkg-config" LDFLAGS="-B/usr/lib/$triplet/ -L/usr/lib/$triplet"
fi
