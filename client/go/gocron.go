package baton

import (
	"context"
	"sync"
)

// Unlocker has the method of gocron.Lock.
type Unlocker interface {
	Unlock(ctx context.Context) error
}

// Locker is a gocron.Locker if L is gocron.Lock:
//
//	locker, err := baton.NewLocker[gocron.Lock](client, baton.Job{Name: "report", Cron: spec})
//	scheduler, err := gocron.NewScheduler(gocron.WithDistributedLocker(locker))
//	scheduler.NewJob(gocron.CronJob(spec, false), gocron.NewTask(locker.Task("report", report)), gocron.WithName("report"))
//
// gocron tells a locker neither the schedule nor the result, and gives the job no way to learn of a lost lock.
// NewLocker supplies the first, and Task the others. A job without Task is recorded as "ended", even if a listener vetoed it.
// gocron tells a locker of no removal either, so call Client.WithdrawJob after RemoveJob or RemoveByTags.
type Locker[L Unlocker] struct {
	client *Client
	jobs   map[string]scheduledJob

	mutex   sync.Mutex
	pending map[string][]*Lock // by name: granted, and taken by neither Task nor Unlock yet
	hasTask map[string]bool    // by name: the job runs through Task, so a lock that Task has not taken was not used
}

// NewLocker returns a locker for jobs whose names are those given to gocron. Each needs Cron.
// A job that is not listed runs only if the service already has a timetable for it.
func NewLocker[L Unlocker](client *Client, jobs ...Job) (*Locker[L], error) {
	if _, ok := any(unlocker(nil)).(L); !ok {
		return nil, invalid("the type argument of NewLocker must be gocron.Lock")
	}
	locker := &Locker[L]{client: client, jobs: map[string]scheduledJob{}, pending: map[string][]*Lock{}, hasTask: map[string]bool{}}
	for _, job := range jobs {
		job, err := client.plan(job)
		if err != nil {
			return nil, err
		}
		if _, exists := locker.jobs[job.Name]; exists {
			return nil, invalid("two jobs are named %q", job.Name)
		}
		locker.jobs[job.Name] = job
	}
	return locker, nil
}

type unlocker func() error

func (u unlocker) Unlock(context.Context) error { return u() }

// Lock takes the lock for the current firing of a job, and renews it until Unlock. A skip matches ErrSkipped.
func (l *Locker[L]) Lock(ctx context.Context, key string) (none L, err error) {
	job, listed := l.jobs[key]
	if !listed {
		job.Job = Job{Name: key, Occurrence: currentFiring}
	}
	lock, skip, err := job.acquire(ctx, l.client)
	if skip != nil {
		return none, &Error{Kind: ErrSkipped, Code: skip.Code, Message: skip.Detail}
	}
	if problem, ok := err.(*Error); ok && !listed && problem.Code == "no_timetable" {
		problem.Message = "pass this job to NewLocker, with its Cron"
	}
	if err != nil {
		l.client.logUnseen(job.Job, err)
		return none, err
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.pending[key] = append(l.pending[key], lock)
	unused := ending{outcome: "ended"}
	if l.hasTask[key] {
		unused = ending{outcome: "abandoned", message: "gocron did not start the task"}
	}
	return any(unlocker(func() error {
		if l.take(key, lock) == nil {
			return nil
		}
		if lost := lock.finish(unused); lost != nil {
			return lost
		}
		return nil
	})).(L), nil
}

// Task adapts fn for gocron.NewTask. It runs under the lock that gocron took for the job of this name, and its result is reported. Errors are logged.
// If a listener vetoes the task, the lock is given back, and another host may run the firing.
func (l *Locker[L]) Task(name string, fn Func) func() error {
	l.setHasTask(name, true)
	return func() error {
		lock := l.take(name, nil)
		l.setHasTask(name, lock != nil) // Without a lock, this task is scheduled under another name, and the job of this name may be a plain one.
		if lock == nil {
			err := invalid("gocron holds no lock of this name; check WithName and WithDistributedLocker")
			l.client.logUnseen(Job{Name: name}, err)
			return err
		}
		err := lock.runUnlessCancelled(fn) // gocron runs listeners between Lock and the task
		l.client.logUnseen(Job{Name: name}, err)
		return err
	}
}

func (l *Locker[L]) setHasTask(name string, hasTask bool) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.hasTask[name] = hasTask
}

// take removes a pending lock: the given one, or the oldest if that is nil.
func (l *Locker[L]) take(name string, wanted *Lock) *Lock {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	locks := l.pending[name]
	for i, lock := range locks {
		if wanted == nil || lock == wanted {
			l.pending[name] = append(locks[:i], locks[i+1:]...)
			return lock
		}
	}
	return nil
}
