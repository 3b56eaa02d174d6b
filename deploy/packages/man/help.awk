# What a program's --help says, as scdoc has it. `part`: "flags" of batond; "command" of baton, with its own options, or the options
# "common" to all; "exits"; the "tools" of batond. `usual`: a file with exit codes that a command needn't repeat.

BEGIN {
    while (usual != "" && (getline line <usual) > 0) {
        is_usual[line] = 1
    }
}

function escaped(text) {
    gsub(/[\\*_`~<>]/, "\\\\&", text)
    sub(/^[-[|\]:#.;]/, "\\\\&", text)
    return text
}

# An option's line is "  -v, --verbose VALUE  what it does", or what it does begins on the next line.
function option(line,    at, names, words, mark, i) {
    at = match(substr(line, 7), /  +/)
    names = at ? substr(line, 1, 5 + at) : line
    sub(/^ +/, "", names)
    split(names, words, / +/)
    printf "\n"
    for (i = 1; (i in words); i++) {
        mark = words[i] ~ /^-/ ? "*" : "_"
        printf("%s%s%s%s", (i == 1 ? "" : " "), mark, escaped(words[i]), mark)
    }
    printf "\n"
    if (at) {
        printf "\t%s\n", escaped(substr(line, 6 + at + RLENGTH))
    }
}

/^[a-z ]+:$/ {
    section = $0
    if (part == "command" && section == "example:") {
        printf "\n```\n"
    }
    next
}
part == "flags" && /^  --/ { section = "options:" }
part == "tools" && /^ +batond / { # the next line says what it does
    sub(/^ +/, "")
    tool = $0
    getline
    sub(/^ +/, "")
    printf "%s*%s*\n\t%s\n", separator, escaped(tool), escaped($0)
    separator = "\n"
    next
}
/^usage: / && part == "command" {
    sub(/^usage: /, "")
    printf "\n## %s\n\n", escaped($0)
    section = "about"
    next
}
section == "example:" && part == "command" {
    if ($0 == "") {
        printf "```\n"
        section = ""
    } else {
        print substr($0, 3)
    }
    next
}
section == "about" { print escaped($0) }
section == "options:" && /^(  -[a-zA-Z], |      |  )--/ {
    is_common = is_common || $1 == "--endpoint"
    wanted = part == "flags" || (part == "common") == (is_common || /--help/)
    if (wanted) {
        option($0)
    }
    next
}
section == "options:" && wanted && /^ / {
    sub(/^ +/, "")
    if (part == "flags") {
        sub(/^default: /, "(&")
        sub(/BATON_[A-Z_]+$/, "&)")
    }
    printf "\t%s\n", escaped($0)
}
section == "exit codes:" && /^   / { # the rest of a long line
    sub(/^ +/, "")
    if (part == "exits") {
        printf "\t%s\n", escaped($0)
    } else if (is_own) {
        own_exits = substr(own_exits, 1, length(own_exits) - 1) " " escaped($0) "\n"
    }
    next
}
section == "exit codes:" { is_own = !($0 in is_usual) }
section == "exit codes:" && part == "exits" && /^  / {
    code = $1
    sub(/^  [0-9]* */, "")
    printf "%s*%s*\n\t%s\n", separator, code, escaped($0)
    separator = "\n"
}
section == "exit codes:" && part == "command" && /^  / && is_own {
    sub(/^ +/, "")
    sub(/  +/, "  ")
    own_exits = own_exits "- " escaped($0) "\n"
}
END {
    if (own_exits != "") {
        printf "\nExit codes:\n\n%s", own_exits
    }
}
