BATOND(8)

# NAME

batond - one node of a replicated lock service

# SYNOPSIS

*batond* [_flags_]++
*batond* _TOOL_ …

# DESCRIPTION

*batond* grants locks over HTTP to the hosts that run maintenance jobs, so that each firing of a job runs on exactly one of them. Three
nodes or more keep the same state by Raft; with more than half of them up, nothing that was acknowledged is lost, and locks are granted.

# TOOLS

@tools

# THE SERVICE

The package runs *batond* as user _batond_ in the unit _batond.service_, with the variables in _/etc/baton/batond.env_. The unit doesn't
start before these name a cluster to found (*BATON_CLUSTER*) or to join (*BATON_JOIN*); *systemctl status batond* says so, and later how
the node is.

# FLAGS

Without flags it is a single durable node. Each flag is also a variable of the environment; the flag wins.

@flags

# SIGNALS

*SIGTERM*, *SIGINT*
	Hands leadership over, answers what is in flight, and ends with 0 within 5 seconds.

*SIGHUP*
	Reloads the token, certificate, key and CA files at once. Without it, changes are reloaded within about 2 seconds. A file that is wrong, or a certificate with the wrong name or validity period, changes nothing.

# EXIT CODES

@exits

# FILES

_/etc/baton/batond.env_
	variables for the service

_/var/lib/baton_
	the node's data, where the service keeps it

# SEE ALSO

*baton*(1), *libbaton*(3)
