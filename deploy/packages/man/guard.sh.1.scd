GUARD.SH(1)

# NAME

guard.sh - run a cron job on one host only, with sh and curl

# SYNOPSIS

*guard.sh* _JOB_ *--cron* _EXPRESSION_ [*--timezone* _ZONE_] [*--window* _DURATION_] *--* _COMMAND_...

# DESCRIPTION

guard.sh asks *batond*(8) for the lock of _JOB_, and runs _COMMAND_ only if this host gets it. It renews the lock while the command or its
background work runs, stops them if the lock is lost, and reports the exit code. It needs *curl*(1) and *setsid*(1).

If the cluster is unavailable at a planned firing, guard.sh keeps asking for up to 10 minutes, so the job can start late.

# OPTIONS

*--cron* _EXPRESSION_
	the crontab line's five time fields; required unless *BATON_OCCURRENCE* names the firing

*--timezone* _ZONE_
	the zone in which cron reads the line; by default, guard.sh finds it

*--window* _DURATION_
	how late a firing may start, such as _10m_; by default, until the next firing

# ENVIRONMENT

*BATON_ENDPOINT*, *BATON_CA_FILE*, *BATON_TOKEN_FILE*, *BATON_HOLDER*
	the nodes' URLs, the CA, the API token and this host's name; by default from the client file, as for *baton*(1)

*BATON_OCCURRENCE*
	the firing's name on every host; by default the most recent firing of *--cron*

*BATON_TTL_MS*
	how long the lock lasts without renewal: at least 20000, and by default 60000

The command gets the fencing token in *BATON_TOKEN*.

# EXIT CODES

If the command has run to its end, guard.sh exits with its code. Otherwise:

*64*
	an option or a setting is wrong or missing

*75*
	this host skipped the job, usually because another has run it

*76*
	the lock was lost, and the command was stopped

*124*
	the command's background work was stopped after an hour

*125*
	the cluster is unavailable or refused the request, and the command didn't run

*127*
	the command was not found

*143*
	a signal stopped the job, or the wait for the cluster

# SEE ALSO

*baton*(1), *batond*(8)
