#!/bin/sh
# Makes an authority and certificates of it, for a test or for a cluster that has no other authority (docs/operations/manual-install.md).
#
#   deploy/make-certs.sh DIRECTORY NODE[,HOST…]…
#
# For each NODE there is NODE.pem and NODE.key, for its name and the HOSTs (names or addresses) by which others and clients reach
# it. The authority, ca.pem and ca.key, is made when it isn't there: who has ca.key can make a member, so keep it off the nodes.
# DAYS (365): how long the nodes' certificates are valid.
set -eu
umask 077

[ $# -ge 2 ] || {
    sed -n '2,/^set/s/^# \{0,1\}//p' "$0" | sed '$d' >&2
    exit 64
}
directory=$1
shift

fail() {
    printf 'make-certs.sh: %s\n' "$2" >&2
    exit "$1"
}

case ${DAYS:-365} in
0* | *[!0-9]* | ??????*) fail 64 "DAYS is a number from 1 to 99999" ;;
esac
for node in "$@"; do
    case ${node%%,*} in
    ca) fail 64 "a node called ca would overwrite the authority: choose another name" ;;
    '' | [!A-Za-z0-9]* | *[!A-Za-z0-9._:@~-]*) fail 64 "\"$node\": NODE is made of A-Z a-z 0-9 . _ : @ ~ - and begins with a letter or digit" ;;
    esac
done

mkdir -p "$directory"
cd "$directory"

if [ ! -e ca.key ]; then
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj "/CN=baton authority" \
        -addext "keyUsage=critical,keyCertSign,cRLSign" -keyout ca.key -out ca.pem 2>/dev/null
    chmod 644 ca.pem
fi

# alternative NAME: as subjectAltName has it.
alternative() {
    case $1 in
    *:*) printf ',IP:%s' "$1" ;;
    *[!0-9.]*) printf ',DNS:%s' "$1" ;;
    *) printf ',IP:%s' "$1" ;;
    esac
}

# A running node reloads its files, so they are replaced only by complete ones.
draft=$(mktemp -d draft.XXXXXX)
trap 'rm -rf "$draft"' EXIT
set -f # a HOST may be a wildcard
for node in "$@"; do
    name=${node%%,*}
    names=DNS:$name
    for host in $(printf '%s' "${node#"$name"}" | tr , ' '); do
        names=$names$(alternative "$host")
    done
    printf 'subjectAltName=%s\nextendedKeyUsage=serverAuth,clientAuth\nkeyUsage=critical,digitalSignature\n' "$names" >"$draft/extensions"
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$(printf %.64s "$name")" -keyout "$draft/key" 2>/dev/null |
        openssl x509 -req -CA ca.pem -CAkey ca.key -set_serial "0x$(openssl rand -hex 16)" -days "${DAYS:-365}" \
            -extfile "$draft/extensions" -out "$draft/pem" 2>"$draft/error" ||
        fail 1 "no certificate for \"$node\"; a HOST is a name or an address without a port or brackets. openssl said: $(cat "$draft/error")"
    chmod 644 "$draft/pem"
    mv "$draft/key" "$name.key"
    mv "$draft/pem" "$name.pem"
    printf '%s/%s.pem: %s\n' "$directory" "$name" "$names"
done
