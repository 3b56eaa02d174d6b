package baton

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"
	"time"
)

// acquisition is the state of one call of acquire.
type acquisition struct {
	*session
	id         string
	body       requestBody
	defaultTTL bool
	waitUntil  instant
	standby    time.Duration // how long to wait for another host's attempt; 0 once that wait has begun
	wasBlocked bool
	window     time.Duration
	began      time.Time
	planned    time.Time // of the firing; zero while it is unknown, and for a backfill
	closes     instant   // the end of the firing's window; never while it is unknown
}

// onTime is how long after its planned instant a firing waits for another run's lock.
const onTime = time.Minute

const maxUnusedGrants = 3

// errGrantEnded means that nothing ran under a grant, so that a new request is safe.
var errGrantEnded = &Error{Kind: ErrUnavailable, Code: "grant_ended", Message: "each grant ended before it could be confirmed"}

// acquire returns a lock that is being renewed, or a skip, or an error.
func (c *Client) acquire(ctx context.Context, job Job) (*Lock, *Skip, error) {
	id, err := c.scheduleOf(job)
	if err != nil {
		return nil, nil, err
	}
	_, body, err := job.prepare()
	if err != nil {
		return nil, nil, err
	}
	body.Holder = c.holder
	if job.EachHost != nil && job.Cron == "" && job.Wait == 0 { // No window says how long to wait for the turn.
		job.Wait = time.Hour
	}
	a := acquisition{session: c.newSession(), id: id, body: body, defaultTTL: job.TTL == 0, waitUntil: now() + job.Wait, standby: time.Hour, window: job.Window}
	if body.Timetable != nil { // The service checks the window only of the firings that it names itself.
		a.planned = parseTime(body.Occurrence)
	}
	a.began, a.closes = time.Now(), a.windowEnd(time.Time{})
	if a.closes <= now() { // A backfill is late on purpose, so no window applies.
		a.planned, a.closes = time.Time{}, never
	}
	if job.Window != 0 {
		a.standby = shortest(job.Window, time.Hour)
	}
	granted, skip, err := a.try(ctx)
	for unused := 1; err == errGrantEnded && unused < maxUnusedGrants; unused++ {
		granted, skip, err = a.try(ctx)
	}
	if granted != nil {
		lock := keep(ctx, granted)
		lock.reportOutput = job.ReportOutput
		return lock, nil, nil
	}
	a.close()
	var problem *Error
	if errors.As(err, &problem) && problem.EndpointError != "" {
		c.logf(LevelError, "schedule %s cannot run: %v", id, err)
	} else if errors.Is(err, ErrUnavailable) {
		c.logf(LevelWarn, "schedule %s skipped — %v", id, err)
	}
	return nil, skip, err
}

func (a *acquisition) try(ctx context.Context) (*lease, *Skip, error) {
	r, err := a.ask(ctx)
	if err == nil && a.body.Standby && !a.wasBlocked && r.isBlocked() {
		a.wasBlocked = true
		if err = a.readWindow(ctx); err == nil && !a.planned.IsZero() && a.extendWait(shortest(instantOf(a.planned), now())+onTime) {
			r, err = a.ask(ctx)
		}
	}
	if err == nil && a.body.Standby && a.standby > 0 && r.canTakeOver() {
		if a.body.Occurrence != currentFiring {
			err = a.readWindow(ctx)
		}
		if err == nil && a.extendWait(now()+a.standby) {
			r, err = a.ask(ctx)
		}
		a.standby = 0
	}
	if err != nil {
		return nil, nil, err
	}
	var granted *lease
	if r.status/100 == 2 {
		if r.ScheduleID != a.id || r.Holder != a.holder || r.Token == 0 || r.TTLMs <= 0 {
			return nil, nil, endpointError(notBaton, "the response is not a grant of this lock: is baton at this address?")
		}
		granted = &lease{session: a.session, grant: r, ttl: time.Duration(r.TTLMs) * time.Millisecond}
	}
	if r.Timetable.Status == "invalid" {
		if granted != nil {
			granted.abandon()
		}
		return nil, nil, &Error{Kind: ErrInvalid, Code: "invalid_timetable", Message: "timetable of " + a.id + ": " + r.Timetable.Detail}
	}
	a.warn(r)
	if granted == nil {
		skip, err := a.refusal(r)
		return nil, skip, err
	}
	if err := confirm(ctx, granted); err != nil {
		granted.abandon()
		return nil, nil, err
	}
	return granted, nil, nil
}

// parseTime returns the zero time unless text is in RFC 3339.
func parseTime(text string) time.Time {
	parsed, _ := time.Parse(time.RFC3339, text)
	return parsed
}

// windowEnd returns never if the end is unknown. For a host that is early, the service's next firing is its own.
func (a *acquisition) windowEnd(nextFiring time.Time) instant {
	switch {
	case a.planned.IsZero():
		return never
	case a.window != 0:
		return instantOf(a.planned.Add(a.window))
	case !nextFiring.After(a.planned):
		return never
	}
	// A little early, because a scheduler may drop the next firing while this call is active.
	end := instantOf(nextFiring)
	if early := end - shortest(time.Second, nextFiring.Sub(a.planned)/10); early > now() {
		return early
	}
	return end
}

// leastGap returns a lower bound for the time between firings.
// It stands in for the firing after a past instant, which the service does not tell.
func leastGap(timetable *response) time.Duration {
	first, _, _ := strings.Cut(timetable.Cron, ";") // No expression of a list has seconds.
	fields := strings.Fields(strings.TrimPrefix(first, "DST=cron"))
	switch {
	case timetable.EveryMs != 0:
		return time.Duration(timetable.EveryMs) * time.Millisecond
	case len(fields) == 6 && strings.Trim(fields[0], "0123456789") != "":
		return time.Second
	}
	return time.Minute
}

// readWindow reads the firing's planned instant and the end of its window from the timetable, unless they are known or do not apply.
// Only the error of ctx is returned.
func (a *acquisition) readWindow(ctx context.Context) error {
	if a.closes != never || a.planned.IsZero() && a.body.Occurrence != currentFiring {
		return nil
	}
	r, err := a.call(ctx, request{method: http.MethodGet, path: "/schedules/" + a.id + "/timetable"})
	if err != nil {
		return ctx.Err()
	}
	if a.body.Occurrence == currentFiring {
		a.planned = parseTime(r.LastFiring.PlannedAt)
	} else if a.began.Sub(a.planned) >= leastGap(r) {
		a.planned = time.Time{} // It may be a backfill.
	}
	a.closes = a.windowEnd(parseTime(r.NextAt))
	return nil
}

// extendWait returns whether any time is left to wait.
func (a *acquisition) extendWait(until instant) bool {
	a.waitUntil = longest(a.waitUntil, until)
	return shortest(a.waitUntil, a.closes) > now()
}

func (a *acquisition) ask(ctx context.Context) (*response, error) {
	if a.body.Constraints != nil {
		return a.awaitTurn(ctx)
	}
	return a.askUntil(ctx, a.waitUntil)
}

func (a *acquisition) askUntil(ctx context.Context, until instant) (*response, error) {
	var key [16]byte
	if _, err := rand.Read(key[:]); err != nil {
		return nil, unavailable("no random idempotency key: %v", err)
	}
	body, waitUntil := a.body, shortest(until, a.closes)
	if waitUntil <= now() { // A member that will wait says so, or it would overtake the hosts before it.
		body.Standby = body.Constraints != nil && body.Timetable != nil
	}
	send := func() (*response, error) {
		if now() >= a.closes {
			return &response{status: http.StatusConflict, Code: "outside_window", Detail: "the firing's window has closed"}, nil
		}
		sent := body // A hedged attempt may still be reading the previous one.
		return a.call(ctx, request{
			method: http.MethodPost, path: "/locks/" + a.id, body: &sent, key: hex.EncodeToString(key[:]), waitUntil: waitUntil, repeatUntil: a.closes,
		})
	}
	r, err := send()
	if err == nil && a.defaultTTL && (r.Code == "ttl_too_short" || r.Code == "ttl_too_long") {
		if body.TTLMs = r.MinimumMs; r.Code == "ttl_too_long" {
			body.TTLMs = r.MaximumMs
		}
		r, err = send()
	}
	return r, err
}

func (a *acquisition) refusal(r *response) (*Skip, error) {
	skip := &Skip{Code: r.Code, Detail: r.detail(), BlockedBy: r.BlockedBy}
	switch r.Code {
	case "lock_held":
		skip.Holder, skip.Detail = r.Holder, "lock held by peer "+r.Holder
	case "occurrence_done", "attempts_exhausted", "outside_window", "frozen", "group_full", "cooling_down":
	case "grant_ended":
		return nil, errGrantEnded
	default:
		return nil, r.err()
	}
	a.logf(LevelDebug, "schedule %s skipped — %s", a.id, skip.Detail)
	return skip, nil
}

// confirm renews a provisional grant. A renewal that took a third of the TTL is repeated, because the next one is already due.
func confirm(ctx context.Context, granted *lease) error {
	for _, leastLeft := range []time.Duration{granted.ttl / 3 * 2, granted.ttl / 2} {
		err := granted.renew(ctx, 0)
		if errors.Is(err, ErrLockLost) {
			return errGrantEnded
		}
		if err != nil || granted.left() > leastLeft {
			return err
		}
	}
	return unavailable("it responds too slowly for a TTL of %v", granted.ttl)
}

func (a *acquisition) warn(r *response) {
	warnIf := func(condition bool, text string) {
		if condition {
			a.logf(LevelWarn, "schedule %s: %s", a.id, text)
		}
	}
	occurrence := "occurrence " + a.body.Occurrence
	warnIf(r.BelowFloor, occurrence+" is rejected because it is older than the service's retained history; it may not have run. Check this host's clock")
	warnIf(r.Ahead, occurrence+" is more than an hour ahead of the service's clock. Check this host's clock")
	warnIf(r.Unplanned, occurrence+" isn't a firing of the schedule's timetable, so the job may run twice. Use the same timetable on every host")
	warnIf(r.Timetable.Detail != "", "the timetable wasn't declared: "+r.Timetable.Detail)
}
