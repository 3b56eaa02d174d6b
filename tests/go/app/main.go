// A host for tests/conformance/contention.py. Its argument is the adapter to use: robfig or gocron.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/robfig/cron/v3"

	"baton.example/baton"
)

const everySecond = "* * * * * *"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func emit(fields map[string]string) { fmt.Println(string(must(json.Marshal(fields)))) }

func job(name string) baton.Job {
	return baton.Job{Name: os.Getenv("JOB_PREFIX") + name, Cron: everySecond}
}

func fast(_ context.Context, lock *baton.Lock) error {
	emit(map[string]string{"event": "ran", "job": lock.ScheduleID, "occurrence": lock.Occurrence})
	return nil
}

func failing(ctx context.Context, lock *baton.Lock) error {
	_ = fast(ctx, lock)
	return errors.New("disk full")
}

func plain() { emit(map[string]string{"event": "plain"}) }

// delayed is the schedule of a host whose clock is late. libfaketime has no effect on Go programs.
type delayed struct {
	cron.Schedule
	by time.Duration
}

func (d delayed) Next(after time.Time) time.Time { return d.Schedule.Next(after.Add(-d.by)).Add(d.by) }

// delayedParser delays every job of a scheduler, so that a host is always refused after the other has finished.
type delayedParser time.Duration

func (by delayedParser) Parse(spec string) (cron.Schedule, error) {
	schedule, err := cron.NewParser(cron.Second | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow).Parse(spec)
	return delayed{schedule, time.Duration(by)}, err
}

func robfigJobs(client *baton.Client) (jobs []cron.Job) {
	for name, inner := range map[string]cron.Job{"fast": baton.Func(fast), "failing": baton.Func(failing), "plain": cron.FuncJob(plain)} {
		var wrapper cron.JobWrapper = must(baton.JobWrapper[cron.Job](client, job(name)))
		jobs = append(jobs, cron.NewChain(cron.Recover(cron.DefaultLogger), wrapper).Then(inner))
	}
	return jobs
}

// addAsInTheGuide is the example of docs/guides/go.md.
func addAsInTheGuide(scheduler *cron.Cron, client *baton.Client, job baton.Job, backup baton.Func) error {
	wrap, err := baton.JobWrapper[cron.Job](client, job)
	if err == nil {
		_, err = scheduler.AddJob(job.Cron, wrap(baton.Func(backup)))
	}
	return err
}

// The shape of gocron's interfaces. Debian's gocron 1.18 predates them.
type (
	gocronLock   interface{ Unlock(context.Context) error }
	gocronLocker interface {
		Lock(context.Context, string) (gocronLock, error)
	}
)

// gocronJobs calls the locker as gocron does: it skips a run on any error, and unlocks afterwards without a result.
func gocronJobs(client *baton.Client) (jobs []cron.Job) {
	locker := must(baton.NewLocker[gocronLock](client, job("fast"), job("failing"), job("plain")))
	add := func(locker gocronLocker, name string, task func() error) {
		jobs = append(jobs, cron.FuncJob(func() {
			if lock, err := locker.Lock(context.Background(), name); err == nil {
				_ = task()
				_ = lock.Unlock(context.Background())
			}
		}))
	}
	add(locker, job("fast").Name, locker.Task(job("fast").Name, fast))
	add(locker, job("failing").Name, locker.Task(job("failing").Name, failing))
	add(locker, job("plain").Name, func() error { plain(); return nil })
	return jobs
}

func main() {
	levels := map[baton.Level]string{baton.LevelDebug: "debug", baton.LevelWarn: "warning", baton.LevelError: "error"}
	client := must(baton.New(baton.Config{Log: func(level baton.Level, line string) {
		emit(map[string]string{"event": "log", "level": levels[level], "line": line})
	}}))
	delay, _ := time.ParseDuration(os.Getenv("DELAY"))
	scheduler := cron.New(cron.WithParser(delayedParser(delay)))
	must(0, addAsInTheGuide(scheduler, client, job("guide"), fast))
	for _, guarded := range map[string]func(*baton.Client) []cron.Job{"robfig": robfigJobs, "gocron": gocronJobs}[os.Args[1]](client) {
		must(scheduler.AddJob(everySecond, guarded))
	}
	scheduler.Start()
	must(os.Stdin.Read(make([]byte, 1)))
	<-scheduler.Stop().Done()
}
