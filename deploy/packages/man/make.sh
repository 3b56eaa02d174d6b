#!/bin/sh
# Makes a manual from its source, in which these lines stand for what the program says of itself:
#   @flags     the options of batond; @tools what else it can do
#   @commands  each command of baton
#   @common    the options that these share
#   @exits     its exit codes; @common_exits those of most commands
#
#   make.sh SCDOC SOURCE MANUAL [[EMULATOR] PROGRAM]
set -eu
here=$(cd "$(dirname "$0")" && pwd)
scdoc=$1
source=$2
manual=$3
emulator=${5:+$4}
program=${5:-${4:-}}

help_of() {
    ${emulator:+"$emulator"} "$program" "$@" --help
}

# part NAME [COMMAND…]
part() {
    name=$1
    shift
    help_of "$@" | awk -v part="$name" -v usual="$manual.usual" -f "$here/help.awk"
}

# Those that have commands of their own ("schedule") are told by these.
commands() {
    help_of "$@" | sed -n '/commands:$/,/^$/s/^  \([a-z-]*\) .*/\1/p'
}

source_filled() {
    while IFS= read -r line; do
        case $line in
        @flags) part flags ;;
        @tools) part tools ;;
        @common) part common list ;;
        @exits) part exits ;;
        @common_exits) part exits list ;;
        @commands)
            help_of list | sed '1,/^exit codes:/d' >"$manual.usual"
            for command in $(commands); do
                below=$(commands "$command")
                for word in ${below:-""}; do
                    # shellcheck disable=SC2086 # one word, or none
                    part command "$command" $word
                done
            done
            ;;
        *) printf '%s\n' "$line" ;;
        esac
    done <"$source"
}

# scdoc ends each indented part with a paragraph in which nothing stands, of which mandoc complains: it has to come behind it.
without_empty() {
    awk '$0 == ".P" { waits = !begun; next }
        waits && !/^\.(SH|SS|RE)/ { print ".P" }
        { waits = /^\.RE/; begun = waits || /^\.(SH|SS|TH)/; print }'
}

: >"$manual.usual"
source_filled >"$manual.scd"
"$scdoc" <"$manual.scd" >"$manual.roff"
without_empty <"$manual.roff" >"$manual.part"
mv "$manual.part" "$manual"
