BATON(1)

# NAME

baton - runs each firing of a job on one of many hosts

# SYNOPSIS

*baton* _COMMAND_ [_options_]

# DESCRIPTION

*baton* is the client of the lock service *batond*(8). The same timer can start *baton run* on every host: the first to acquire the lock
runs the job, and the others skip it. *baton agent* does the same on its own timetable, and sends heartbeats, so that the service knows
which hosts are alive. The other commands inspect and administer the service.

# COMMANDS
@commands

# COMMON OPTIONS

These may also precede the command, or be set in the environment.

@common

# EXIT CODES

*baton run* and a few others have more, which are listed with them.

@common_exits

# FILES

_~/.config/baton/client.env_, _/etc/baton/client.env_
	defaults for *BATON_ENDPOINT*, *BATON_CA_FILE*, *BATON_TOKEN_FILE* and *BATON_HOLDER*, as NAME=value lines. Only the first file
	that exists is read, and it applies only to its own endpoints. *BATON_CLIENT_CONFIG* names another file, or _/dev/null_ for none

_/etc/baton/agent.yaml_
	the timetable of the unit _baton-agent.service_; an example is _/usr/share/doc/baton/examples/agent.yaml_

_/etc/baton/crontab_, _/etc/baton/cron.d_
	the crontabs that this unit runs instead with the drop-in _crontab.conf_; changes are loaded without a signal

_/etc/baton/adopted_
	the lines that *baton adopt* moved from cron to _baton-cron.service_; backups are in _/var/backups/baton-adopt_

_/etc/baton/notify.env_
	the settings of the unit _baton-notify.service_; an example is _/usr/share/doc/baton/examples/notify.env_

_/var/lib/baton-agent/timetables-NAME.json_
	the timetables that this agent has declared, so that it withdraws those of jobs that were removed while it was stopped

# SEE ALSO

*batond*(8), *guard.sh*(1), *libbaton*(3)
