#!/bin/sh
# Sets the project's public address in all files of this checkout. Run it again to change the address.
#
#   deploy/set-address.sh https://HOST/PATH EMAIL
#
# The URL is that of the git repository. The docs link to it, and the Go module becomes HOST/PATH/client/go, where `go get`
# finds it. Programs that import the module must then use that path. EMAIL is the maintainers' address in the packages
# and in SECURITY.md.
set -eu
cd "$(dirname "$0")/.."
export LC_ALL=C

usage() {
    sed -n '2,/^set /s/^# \{0,1\}//p' deploy/set-address.sh
}

# require VALUE PATTERN MESSAGE
require() {
    printf '%s' "$1" | grep -zqxE "$2" || { printf 'set-address.sh: %s\n' "$3" >&2 && exit 64; }
}

as_pattern() {
    printf '%s' "$1" | sed 's/\./\\./g'
}

case $#:${1:-} in
1:-h | 1:--help) usage && exit ;;
2:*) ;;
*) usage >&2 && exit 64 ;;
esac
address=${1#https://}
address=${address%/}
address=${address%.git}
email=$2
HOST='[a-z0-9][a-z0-9-]*(\.[a-z0-9][a-z0-9-]*)+'
require "$address" "$HOST(/[A-Za-z0-9_~]([A-Za-z0-9._-]*[A-Za-z0-9_-])?)+" \
    "the URL must be https://HOST/PATH with the host in lower case. A Go module path has no port, user or query"
require "$email" "[A-Za-z0-9._+-]+@$HOST" "the e-mail address must be NAME@HOST, with the host in lower case"

old_module=$(sed -n 's/^module //p' client/go/go.mod)
old_address=${old_module%/client/go}
# The changelog describes earlier releases. An address without the path is a user's own service.
files=$(git grep --no-index --exclude-standard -IlF "$old_address" -- . ':!CHANGELOG.md')
END='([^A-Za-z0-9_-]|$)'
printf '%s\n' "$files" | while read -r file; do
    # The placeholder's module path is its URL without the scheme, so the character before it tells them apart.
    sed -Ei "s#(^|[^A-Za-z0-9./-])$(as_pattern "$old_module")$END#\\1$address/client/go\\2#g" "$file"
    case $file in
    *.md | */README) sed -Ei "s#https://$(as_pattern "$old_address")$END#https://$address\\1#g" "$file" ;;
    esac
done
sed -i "/^set(BATON_MAINTAINER /s/<[^>]*>/<$email>/" deploy/packages/CMakeLists.txt
sed -i "s/<[^>]*@[^>]*>/<$email>/" SECURITY.md

cat <<END
Repository:  https://$address
Go module:   $address/client/go
Maintainers: $email
Review the changes with \`git diff\`, and commit them.
END
