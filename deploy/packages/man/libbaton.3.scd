LIBBATON(3)

# NAME

libbaton - C and C\+\+ client library for batond

# SYNOPSIS

```
#include <baton.h>        /* C */
#include <baton.hpp>      // C++17: baton::DistributedLock
#include <baton/themisdb.hpp> // C++17: baton::themisdb::attach

cc job.c $(pkg-config --cflags --libs baton)
```

# DESCRIPTION

libbaton acquires a lock from *batond*(8) before a job, and keeps it while the job runs. _baton.h_ documents each function, memory
ownership, and the thread on which callbacks run.

*baton_open*, *baton_close*
	a client, for one thread at a time; it fails over between endpoints and addresses, and trusts only *ca\_file* if one is given

*baton_escape_name*
	turns any job name into a schedule ID, as the packages for other languages do

*baton_acquire*
	acquires the lock of a schedule; only *BATON_OK* means that the job may run. The request may declare a timetable, and the
	occurrence *BATON_FIRING* lets the service name the firing

*baton_keep*, *baton_observe*
	report when the job must stop; the first also renews the lock in the background

*baton_renew*
	renews it once

*baton_release*, *baton_forget*
	release the lock with the job's outcome, or let it expire

*baton_report*
	releases with an exit code and a message, and keeps trying until the lock's deadline

*baton_lock_occurrence*
	the firing that the lock was granted for

*baton_lock_planned_at*
	the instant of a trigger, or of the firing that it reruns

*baton_lock_left_ms*, *baton_lock_deadline_ns*, *baton_lock_token*
	the lock's remaining time, deadline and fencing token

*baton_show*, *baton_list*
	query lock holders

*baton_holder*, *baton_version*
	this client's holder name, and the library version

# EXAMPLE

```
struct baton *client;
struct baton_lock *lock;
struct baton_result result;
struct baton_options options = {.endpoints = "http://10.0.0.1:7420,http://10.0.0.2:7420"};
struct baton_request request = {.schedule = "compaction", .ttl_ms = 900000};

if (baton_open(&options, &client, &result) == BATON_OK) {
	if (baton_acquire(client, &request, &lock, &result) == BATON_OK) {
		baton_keep(lock, on_stop, NULL);
		bool is_done = compact();
		baton_release(lock, is_done ? BATON_SUCCEEDED : BATON_FAILED, &result);
	}
	baton_close(client);
}
```

# SEE ALSO

*baton*(1), *batond*(8)
