BATON(1)

# NAME

baton - runs each firing of a job on one of many hosts

# SYNOPSIS

*baton* _COMMAND_ [_options_]

# DESCRIPTION

*baton* asks the lock service *batond*(8). On every host the same timer may start *baton run*: the first one that gets the lock runs the
job, and the others do nothing. *baton agent* does the same by a timetable of its own. The other commands show and change what the
service knows.

# COMMANDS
@commands

# COMMON OPTIONS

These may also stand in front of the command, or in the environment.

@common

# EXIT CODES

*baton run* and a few others have more, which are listed with them.

@common_exits

# FILES

_/etc/baton/agent.yaml_
	the timetable of the unit _baton-agent.service_; an example is _/usr/share/doc/baton/examples/agent.yaml_

# SEE ALSO

*batond*(8), *libbaton*(3)
