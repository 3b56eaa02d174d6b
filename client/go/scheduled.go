package baton

// What the adapters share. No caller handles a scheduled job's error, so a job that the service refuses for its options would never run.

import (
	"context"
	"errors"
	"strings"
	"time"
)

// scheduledJob is a job whose Cron is in the service's grammar.
type scheduledJob struct {
	Job
	spec *spec // nil for a job that only the service can name
}

// plan validates a job for a scheduler that does not reveal the planned instant. A mistake in the expression or the zone is only logged:
// an error would stop the application with all its other jobs, and the service may know a zone that this host lacks.
func (c *Client) plan(job Job) (scheduledJob, error) {
	if _, _, err := job.prepare(); err != nil {
		return scheduledJob{}, err
	}
	if job.Cron == "" || job.Occurrence != "" {
		return scheduledJob{}, invalid("job %q needs Cron and no Occurrence, or a host that starts late would repeat it", job.Name)
	}
	if _, err := c.scheduleOf(job); err != nil {
		return scheduledJob{}, err
	}
	plan, err := scheduled(job)
	c.logUnseen(job, err)
	return plan, nil
}

// scheduled translates a job's Cron from robfig's grammar. Even with an error, it returns a job that the service can judge.
func scheduled(job Job) (scheduledJob, error) {
	spec, err := parseSpec(job.Cron, job.Timezone)
	if err != nil {
		err = invalid("%v", err)
	}
	if spec == nil {
		return scheduledJob{Job: job}, err
	}
	job.Cron, job.Timezone = strings.Join(spec.words, " "), spec.zoneName
	if spec.every != 0 {
		job.Window = 0 // An interval counts from the start of the scheduler and a timetable from the epoch, so every call could miss it.
	}
	if spec.needsDSTMarker(time.Now()) {
		job.Cron = "DST=cron " + job.Cron
	}
	if err == nil {
		_, _, err = job.prepare()
	}
	return scheduledJob{Job: job, spec: spec}, err
}

// acquire takes the lock for the current firing. It gives up a TTL or a timetable that the service refuses.
func (plan scheduledJob) acquire(ctx context.Context, client *Client) (*Lock, *Skip, error) {
	job, firedAt := plan.Job, time.Now()
	if plan.spec != nil && plan.spec.every != 0 {
		// An interval may fire just before the service moves on to the next firing. A slow request would then take that one,
		// and the next call would be skipped. So name the firing here, with the service's allowance for an early host.
		planned, _ := plan.spec.lastFiring(firedAt.Add(shortest(time.Minute, plan.spec.every/4)))
		job.Occurrence = planned.UTC().Format(time.RFC3339)
	}
	for {
		lock, skip, err := client.acquire(ctx, job)
		var problem *Error
		if !errors.As(err, &problem) {
			return lock, skip, err
		}
		isTimetableRefused := job.Cron != "" && (problem.Code == "no_timetable" || problem.Code == "invalid_timetable")
		switch {
		case job.TTL != 0 && (problem.Code == "ttl_too_short" || problem.Code == "ttl_too_long"):
			client.logf(LevelWarn, "job %q uses the default TTL instead of %v: %s", job.Name, job.TTL, problem.Message)
			job.TTL = 0
		case isTimetableRefused && plan.spec != nil:
			planned, known := plan.spec.lastFiring(firedAt)
			if !known {
				return nil, nil, err
			}
			client.logf(LevelWarn, "job %q has no timetable, so missed firings aren't recorded: %s", job.Name, problem.Message)
			job = Job{Name: job.Name, TTL: job.TTL, Wait: job.Wait, Occurrence: planned.UTC().Format(time.RFC3339), ReportOutput: job.ReportOutput, EachHost: job.EachHost}
		default:
			return nil, nil, err
		}
	}
}

// logUnseen logs an error that a scheduler would discard. An outage has been logged already.
func (c *Client) logUnseen(job Job, err error) {
	if err != nil && !errors.Is(err, ErrUnavailable) && !errors.Is(err, context.Canceled) {
		c.logf(LevelError, "job %q: %v", job.Name, err)
	}
}
