package baton

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

const (
	maxMessageBytes    = 1024
	maxCancelledReport = 5 * time.Minute
	successOvertime    = time.Minute // a success that is reported late still prevents another attempt
)

// lease is a grant: its deadline, its renewal and its release.
type lease struct {
	*session
	grant    *response
	ttl      time.Duration
	deadline atomic.Int64 // the instant by which the job must have stopped; set by the confirming renewal
}

type ending struct {
	outcome, reason, message string
	output                   string // instead of message, and sent as it is
}

func (l *lease) path() string { return "/locks/" + l.grant.ScheduleID }

func (l *lease) left() time.Duration { return instant(l.deadline.Load()) - now() }

func (l *lease) lost(code string) *Error {
	what := map[string]string{"lock_lost": "is lost", "revoked": "was revoked", "deadline": "could not be renewed in time"}[code]
	return &Error{Kind: ErrLockLost, Code: code, Message: fmt.Sprintf("schedule %s: the lock %s", l.grant.ScheduleID, what)}
}

func (l *lease) renew(ctx context.Context, timeout time.Duration) error {
	startedAt := now()
	body := &requestBody{Token: l.grant.Token, TTLMs: l.grant.TTLMs}
	r, err := l.call(ctx, request{method: http.MethodPost, path: l.path() + "/renew", body: body, timeout: timeout})
	switch {
	case err != nil:
		return err
	case r.Code == "lock_lost" && r.Run.Outcome == "revoked":
		return l.lost("revoked")
	case r.Code == "lock_lost":
		return l.lost("lock_lost")
	case r.status/100 != 2:
		return r.err()
	case r.Token != l.grant.Token:
		return unavailable("the response is not a renewal of this lock")
	}
	const lessDrift = 999 * time.Microsecond // per millisecond
	const rounding = 2 * time.Millisecond    // the cluster counts whole milliseconds
	end := shortest(startedAt+time.Duration(l.grant.TTLMs)*lessDrift, r.sentAt+time.Duration(r.RemainingMs)*lessDrift)
	l.deadline.Store(int64(end - rounding))
	return nil
}

// looksLost reads whether the lock is revoked or gone. Unlike a renewal, that writes nothing to the service's log.
func (l *lease) looksLost(ctx context.Context, timeout time.Duration) bool {
	r, err := l.call(ctx, request{method: http.MethodGet, path: l.path(), timeout: timeout})
	if err != nil || r.status != http.StatusOK {
		return false
	}
	for _, holder := range r.Holders {
		if holder.Token == l.grant.Token {
			return holder.Revoking
		}
	}
	return true
}

// abandon gives back a grant under which nothing ran. If that fails, it expires.
func (l *lease) abandon() { _, _ = l.release(ending{outcome: "abandoned"}, time.Second) }

// report releases the lock, in rounds of one timeout until its deadline.
func (l *lease) report(caller context.Context, end ending) (revoked bool) {
	began := now()
	until := began + longest(l.left(), 0)
	if (end.outcome == "succeeded" || end.outcome == "ended") && l.grant.AttemptsLeft > 0 {
		until += successOvertime
	}
	r, err := l.release(end, l.timeout)
	for err != nil && now() < until && (caller.Err() == nil || now() < began+maxCancelledReport) {
		time.Sleep(200 * time.Millisecond)
		r, err = l.release(end, l.timeout)
	}
	if err == nil && r.status/100 != 2 && r.Code != "lock_lost" {
		err = r.err()
	}
	if err != nil {
		l.logf(LevelWarn, "schedule %s: the outcome (%s) was not reported: %v", l.grant.ScheduleID, end.outcome, err)
		return false
	}
	return r.Outcome == "revoked" || r.Run.Outcome == "revoked"
}

// release ignores the caller's context, so that a cancelled run is reported too.
func (l *lease) release(end ending, timeout time.Duration) (*response, error) {
	query := url.Values{"token": {fmt.Sprint(l.grant.Token)}, "outcome": {end.outcome}}
	if end.reason != "" {
		query.Set("reason", end.reason)
	}
	if end.output != "" {
		query.Set("message", end.output)
	} else if message := withoutControls(end.message); len(message) > maxMessageBytes {
		query.Set("message", strings.ToValidUTF8(message[:maxMessageBytes], ""))
	} else if message != "" {
		query.Set("message", message)
	}
	path := l.path() + "?" + strings.ReplaceAll(query.Encode(), "+", "%20")
	r, err := l.call(context.Background(), request{method: http.MethodDelete, path: path, timeout: timeout})

	// A proxy may limit the URL's length, and the outcome matters more than the details.
	plain := ending{outcome: end.outcome}
	if err == nil && (r.status == http.StatusBadRequest || r.status == http.StatusRequestURITooLong) && end != plain {
		return l.release(plain, timeout)
	}
	return r, err
}
