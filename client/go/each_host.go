package baton

import (
	"context"
	"math"
	"net/http"
	"regexp"
	"time"
)

// AllHosts is the value of EachHost.Parallel that sets no limit.
const AllHosts = math.MaxInt32

// EachHost says how the hosts of a rolling job take turns. The zero value means one at a time, and none after a failure.
type EachHost struct {
	// Parallel is the number of hosts at a time, up to 10,000, or AllHosts. Default: 1.
	Parallel int
	// Pause is the time for a host to settle before its slot goes to the next, at most 7 days.
	Pause time.Duration
	// OnError is "stop" if a failed or lost attempt halts the other hosts, or "continue". Default: "stop", except with AllHosts.
	OnError string
	// Group names the jobs that share slots, pause and halt with this one. It is escaped like Job.Name.
	Group string
}

type constraints struct {
	Job      string `json:"job"`
	Parallel any    `json:"parallel,omitempty"`
	PauseMs  int64  `json:"pause_ms,omitempty"`
	OnError  string `json:"on_error,omitempty"`
	Group    string `json:"group,omitempty"`
}

// leastWait is the shortest wait that is worth another request.
const leastWait = 50 * time.Millisecond

var scheduleID = regexp.MustCompile(`^[A-Za-z0-9._:@~-]{1,256}$`)

// constraints validates the option of the job with this ID. It returns nil for a job that runs on one host.
func (each *EachHost) constraints(job string) (*constraints, error) {
	switch {
	case each == nil:
		return nil, nil
	case each.Parallel < 0 || each.Parallel > 10000 && each.Parallel != AllHosts:
		return nil, invalid("job %s: EachHost.Parallel must be 1 to 10000 or AllHosts, not %d", job, each.Parallel)
	case each.Pause != 0 && each.Pause < time.Millisecond || each.Pause > 7*24*time.Hour:
		return nil, invalid("job %s: EachHost.Pause must be from a millisecond to 7 days, not %v", job, each.Pause)
	case each.OnError != "" && each.OnError != "stop" && each.OnError != "continue":
		return nil, invalid(`job %s: EachHost.OnError must be "stop" or "continue", not %q`, job, each.OnError)
	}
	group, err := EscapeName(each.Group)
	if err != nil && each.Group != "" {
		return nil, invalid("job %s: EachHost.Group must have at most 256 characters after escaping", job)
	}
	fields := &constraints{Job: job, PauseMs: each.Pause.Milliseconds(), OnError: each.OnError, Group: group}
	if each.Parallel == AllHosts {
		fields.Parallel = "all"
	} else if each.Parallel != 0 {
		fields.Parallel = each.Parallel
	}
	return fields, nil
}

// scheduleOf returns the ID under which this host runs the job.
func (c *Client) scheduleOf(job Job) (string, error) {
	id, err := EscapeName(job.Name)
	if err != nil || job.EachHost == nil {
		return id, err
	}
	if id += "@" + c.holder; !scheduleID.MatchString(id) {
		return "", invalid("holder %q doesn't fit into the id JOB@HOLDER (at most 256 of A-Z a-z 0-9 . _ : @ ~ -): set Config.Holder or BATON_HOLDER", c.holder)
	}
	return id, nil
}

// mayGetTurn tells whether a host of a rolling job keeps asking after this response.
func (r *response) mayGetTurn() bool {
	isPolled := r.BlockedBy == "halt" || r.BlockedBy == "host_down" || r.BlockedBy == "reboot"
	return r.Code == "lock_held" || r.Code == "group_full" || r.Code == "cooling_down" || isPolled
}

// awaitTurn asks until it is this host's turn or the time is up. The service queues requests for a slot, but a halt has to be polled.
func (a *acquisition) awaitTurn(ctx context.Context) (*response, error) {
	r, err := a.askUntil(ctx, now()) // The end of the window may still be unknown.
	for polls := 0; err == nil && r.mayGetTurn(); polls++ {
		until := a.turnDeadline(ctx)
		if r.SameOccurrence { // Another process of this host has the turn.
			until = 0
		}
		until = shortest(longest(until, a.waitUntil), a.closes)
		if polls > 0 {
			sleep(ctx, shortest(backoff(polls)*5/2, (until-now())/2))
		}
		if ctx.Err() != nil || until-now() < leastWait {
			return r, ctx.Err()
		}
		refusal := r
		r, err = a.askUntil(ctx, shortest(until, now()+time.Hour))
		if err == nil && r.Code == "outside_window" { // The refusal says why the turn didn't come.
			return refusal, nil
		}
	}
	return r, err
}

// turnDeadline returns the end of the firing's window, or 0 if none applies.
// It also names the firing, so that a later request cannot get the next one.
func (a *acquisition) turnDeadline(ctx context.Context) instant {
	if a.closes != never {
		return a.closes
	}
	if a.body.Timetable == nil {
		return 0
	}
	stored, err := a.call(ctx, request{method: http.MethodGet, path: "/schedules/" + a.id + "/timetable"})
	if err != nil {
		stored = &response{}
	}
	newest := parseTime(stored.LastFiring.Occurrence)
	if a.body.Occurrence == currentFiring && stored.LastFiring.State == "open" && !newest.IsZero() {
		a.body.Occurrence = stored.LastFiring.Occurrence
	}
	if stored.WindowMs != 0 {
		a.window = time.Duration(stored.WindowMs) * time.Millisecond
	}
	a.planned = parseTime(a.body.Occurrence)
	end := a.windowEnd(parseTime(stored.NextAt))
	if a.body.Occurrence != currentFiring && (a.planned.IsZero() || a.planned.Before(newest) || end <= instantOf(a.began)) {
		a.planned = time.Time{} // a backfill
		return 0
	}
	if a.closes = end; end == never { // as for a host that is early, so look again soon
		return shortest(now()+time.Second, instantOf(a.began)+time.Hour)
	}
	return end
}
