#!/bin/sh
# The C and C++ compiler of ubuntu.sh: conda-forge's gcc, with Debian's libraries, Ubuntu's default flags and glibc 2.43's string functions.
case $0 in
*++) compiler=g++ ;;
*) compiler=gcc ;;
esac
case " $* " in
*" -O0 "*) ;;
*" -O"*) set -- -D_FORTIFY_SOURCE=3 "$@" ;;
esac
machine=$(uname -m)
[ "$machine" != x86_64 ] || set -- -fcf-protection "$@"
exec "/opt/gcc/bin/$machine-conda-linux-gnu-$compiler" --sysroot=/ -B/usr/bin "-B/usr/lib/$machine-linux-gnu" \
    -idirafter "/usr/include/$machine-linux-gnu" -isystem /usr/local/lib/glibc-2.43 \
    -fstack-protector-strong -fstack-clash-protection -Wformat -Wformat-security -Wl,--as-needed "$@"
