BATOND(8)

# NAME

batond - one node of a replicated lock service

# SYNOPSIS

*batond* [_flags_]++
*batond* _TOOL_ …

# DESCRIPTION

*batond* grants locks over HTTP to the hosts that run maintenance jobs, so that each firing of a job runs on exactly one of them. Three
or more nodes replicate their state with Raft. While a majority is up, locks are granted and no acknowledged change is lost.

# TOOLS

@tools

# THE SERVICE

The package runs *batond* as user _batond_ in the unit _batond.service_, with the variables in _/etc/baton/node.env_ and
_/etc/baton/batond.env_. The unit doesn't
start until these name a cluster to bootstrap (*BATON_CLUSTER*) or to join (*BATON_JOIN*). *systemctl status batond* shows the node's
state, or why it has not started. A unit of your own can use *Type=notify*.

# FLAGS

Without flags, batond runs as a single durable node. Each flag has an environment variable, which the flag overrides.

@flags

# SIGNALS

*SIGTERM*, *SIGINT*
	Transfers leadership, finishes in-flight requests, and exits with 0 within 5 seconds.

*SIGHUP*
	Reloads the token, certificate, key and CA files immediately. Without it, changes are reloaded within about 2 seconds. An invalid file, or a certificate with the wrong name or validity period, is not loaded. In a terminal, a node without tokens or certificates stops instead.

# EXIT CODES

@exits

# FILES

_/etc/baton/batond.env_
	environment variables for the service

_/etc/baton/node.env_
	the variables that *batond setup* wrote; _batond.env_ overrides them

_/var/lib/baton_
	the service's data directory

# SEE ALSO

*baton*(1), *libbaton*(3)
