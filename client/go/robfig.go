package baton

import (
	"context"
	"sync/atomic"
)

// Run lets a Func be passed to a JobWrapper as a cron.Job. It panics if it is scheduled without one.
func (Func) Run() { panic("baton: a Func must be wrapped by JobWrapper, as the innermost wrapper") }

type runner func()

func (r runner) Run() { r() }

// JobWrapper returns a cron.JobWrapper of robfig/cron for one job. J is cron.Job:
//
//	wrap, err := baton.JobWrapper[cron.Job](client, baton.Job{Name: "report", Cron: spec})
//	scheduler.AddJob(spec, wrap(job))
//
// Job.Cron is required, and must be the expression that the job is scheduled by. If you add the wrapped job with several
// expressions, list them all, separated by ";". A wrapped Func gets the context and the lock, and can fail.
// Any other job fails only by panicking, and cannot be cancelled. Errors are logged.
// robfig/cron tells no job of its removal, so call Client.WithdrawJob after Remove.
//
// The wrapper panics if it is applied twice, as cron.WithChain would do: the jobs would share one name, and only one would run.
func JobWrapper[J interface{ Run() }](client *Client, job Job) (func(J) J, error) {
	plan, err := client.plan(job)
	if err != nil {
		return nil, err
	}
	if _, ok := any(runner(nil)).(J); !ok {
		return nil, invalid("the type argument of JobWrapper must be cron.Job")
	}
	var used atomic.Bool
	return func(inner J) J {
		if used.Swap(true) {
			panic("baton: the JobWrapper of " + job.Name + " was applied to a second job; make one for each job")
		}
		fn, ok := any(inner).(Func)
		if !ok {
			fn = func(context.Context, *Lock) error { inner.Run(); return nil }
		}
		return any(runner(func() {
			lock, _, err := plan.acquire(context.Background(), client)
			if lock != nil {
				err = lock.runUnlessCancelled(fn)
			}
			client.logUnseen(job, err)
		})).(J)
	}, nil
}
