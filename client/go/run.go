package baton

import (
	"context"
	"fmt"
)

// Func is a function that runs under a lock. It must stop soon after ctx is cancelled; lock.Err says why it was.
type Func func(ctx context.Context, lock *Lock) error

// Result says what became of a call of Run.
type Result struct {
	Ran  bool  // the function was started
	Skip *Skip // not nil if the service refused the lock, which is no error
}

// Skip says why a job was not to run on this host.
type Skip struct {
	// Code is lock_held, occurrence_done, attempts_exhausted, outside_window, frozen, group_full or cooling_down.
	Code   string
	Holder string // the peer, for lock_held
	Detail string
	// BlockedBy says what kept a host from its turn: parallel, pause, stage, order, reboot, halt or host_down. It is empty for other skips.
	BlockedBy string
}

// Run calls fn if this process gets the lock, renews the lock meanwhile, and reports the outcome.
//
// The error is that of fn, that of ctx, or an *Error. A function whose context was cancelled may have returned early, so
// it never counts as a success. A panic is reported as a failure and continues.
func (c *Client) Run(ctx context.Context, job Job, fn Func) (Result, error) {
	if fn == nil {
		return Result{}, invalid("Run needs a function")
	}
	lock, skip, err := c.acquire(ctx, job)
	if lock == nil {
		return Result{Skip: skip}, err
	}
	if err := lock.abandonIfCancelled(); err != nil {
		return Result{}, err
	}
	return Result{Ran: true}, lock.run(fn)
}

// abandonIfCancelled releases the lock, and returns why, if a function must not start under it.
func (l *Lock) abandonIfCancelled() error {
	err := l.Err()
	if err != nil {
		l.finish(ending{outcome: "abandoned"})
	}
	return err
}

// runUnlessCancelled is run for the adapters, which need no Result.
func (l *Lock) runUnlessCancelled(fn Func) error {
	if err := l.abandonIfCancelled(); err != nil {
		return err
	}
	return l.run(fn)
}

// run calls fn and releases the lock.
func (l *Lock) run(fn Func) error {
	returned := false
	defer func() {
		if returned {
			return
		}
		value := recover()
		if value == nil {
			l.finish(ending{outcome: "failed", message: "the goroutine exited"})
			return
		}
		l.finish(l.failure("the function panicked", fmt.Sprint(panicFrames(), "panic: ", value)))
		panic(value)
	}()
	err := fn(lockContext{l.ctx, l}, l)

	end, cancellation := ending{outcome: "succeeded"}, l.cancellation()
	if cancellation != nil {
		end = ending{outcome: "failed", reason: "interrupted", message: cancellation.Error()}
	} else if err != nil {
		end = l.failure("the function returned an error", err.Error())
	}
	returned = true
	if lost := l.finish(end); lost != nil {
		return &Error{Kind: ErrLockLost, Code: lost.Code, Message: lost.Message, Err: err}
	}
	if err == nil {
		return cancellation
	}
	return err
}
