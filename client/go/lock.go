package baton

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	pollInterval       = time.Second
	clockCheckInterval = 250 * time.Millisecond // Timers do not count suspension.
)

// Lock describes the lock under which a function runs.
type Lock struct {
	ScheduleID string // the escaped name
	Token      uint64 // the fencing token
	Occurrence string // empty for a plain lock
	Attempt    int    // 0 for a plain lock

	lease      *lease
	caller     context.Context
	ctx        context.Context
	cancel     func(error)
	stop       func()
	background sync.WaitGroup

	reportOutput bool

	mutex    sync.Mutex
	lost     *Error
	finished bool
}

// Err says why the function's context was cancelled: an error that matches ErrLockLost, or that of the caller's context.
// It is nil while the function may go on. From Go 1.20, context.Cause also tells.
func (l *Lock) Err() error {
	l.checkClock()
	return l.cancellation()
}

func (l *Lock) cancellation() error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.lost != nil {
		return l.lost
	}
	return l.ctx.Err()
}

// lockContext checks the clock in Err, so that a process that was paused does not depend on a timer firing first.
type lockContext struct {
	context.Context
	lock *Lock
}

func (c lockContext) Err() error {
	c.lock.checkClock()
	return c.Context.Err()
}

// keep renews a confirmed lease until finish is called.
func keep(parent context.Context, granted *lease) *Lock {
	grant := granted.grant
	l := &Lock{ScheduleID: grant.ScheduleID, Token: grant.Token, Occurrence: grant.Occurrence, Attempt: grant.Attempt, lease: granted, caller: parent}
	l.ctx, l.cancel = withCancelCause(parent)
	running, stop := context.WithCancel(context.Background())
	l.stop = stop
	l.background.Add(2)
	go l.watchClock(running)
	go l.renewUntilStopped(running)
	return l
}

// untilCancel leaves the last quarter of the TTL for the function to stop.
func (l *Lock) untilCancel() time.Duration { return l.lease.left() - l.lease.ttl/4 }

// checkClock returns the time until it would cancel the function.
func (l *Lock) checkClock() time.Duration {
	left := l.untilCancel()
	if left <= 0 {
		l.lose(l.lease.lost("deadline"))
	}
	return left
}

func (l *Lock) lose(cause *Error) {
	l.mutex.Lock()
	first := l.lost == nil && !l.finished
	if first {
		l.lost = cause
		l.cancel(cause)
	}
	l.mutex.Unlock()
	if first {
		level := LevelWarn
		if cause.Code == "lock_lost" {
			level = LevelError
		}
		l.lease.logf(level, "%s", cause.Message)
	}
}

func (l *Lock) watchClock(running context.Context) {
	defer l.background.Done()
	for left := l.checkClock(); left > 0 && sleep(running, shortest(left, clockCheckInterval)); {
		left = l.checkClock()
	}
}

func (l *Lock) nextRenewal() instant {
	return now() + l.lease.left() - l.lease.ttl/10*7 + jitter(l.lease.ttl/15)
}

// renewUntilStopped continues after a cancellation, so that a function that is slow to stop keeps the lock if it can.
func (l *Lock) renewUntilStopped(running context.Context) {
	defer l.background.Done()
	renewAt, failures := l.nextRenewal(), 0
	for sleep(running, shortest(renewAt-now(), pollInterval)) {
		timeout := shortest(renewAt-now(), 3*pollInterval)
		if timeout > 0 && (timeout < pollInterval/10 || !l.lease.looksLost(running, timeout)) {
			continue
		}
		var problem *Error
		switch err := l.lease.renew(running, l.untilCancel()); {
		case err == nil:
			renewAt, failures = l.nextRenewal(), 0
		case errors.As(err, &problem) && problem.Kind == ErrLockLost:
			l.lose(problem)
			return
		case running.Err() == nil:
			l.lease.logf(LevelDebug, "schedule %s: the lock isn't renewed yet: %v", l.ScheduleID, err)
			renewAt = now() + shortest(backoff(failures), l.lease.ttl/10)
			failures++
		}
	}
}

// finish stops the renewal and reports the ending. It returns nil unless the lock was lost before.
func (l *Lock) finish(end ending) *Error {
	overran := l.lease.left() <= 0
	l.mutex.Lock()
	l.finished = true
	lost := l.lost
	l.mutex.Unlock()
	l.cancel(nil)
	l.stop()
	l.background.Wait()
	defer l.lease.close()
	revoked := l.lease.report(l.caller, end)
	switch {
	case lost != nil:
		return lost
	case revoked:
		return l.lease.lost("revoked")
	case overran:
		return l.lease.lost("deadline")
	}
	return nil
}
