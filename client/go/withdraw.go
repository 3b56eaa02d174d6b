package baton

import (
	"context"
	"net/http"
	"net/url"
)

// Withdraw withdraws this holder's declaration of a job's timetable, if there is one. The last withdrawal deletes the timetable.
// Call it when the job is removed from its scheduler, but not at a shutdown: the service records missed firings only while it has the timetable.
func (c *Client) Withdraw(ctx context.Context, name string) error {
	return c.WithdrawJob(ctx, Job{Name: name})
}

// WithdrawJob is Withdraw for any job. With Job.EachHost, this host leaves the rolling job.
func (c *Client) WithdrawJob(ctx context.Context, job Job) error {
	id, err := c.scheduleOf(job)
	if err != nil {
		return err
	}
	s := c.newSession()
	defer s.close()
	r, err := s.call(ctx, request{method: http.MethodDelete, path: "/schedules/" + id + "/timetable?holder=" + url.QueryEscape(c.holder)})
	if err != nil || r.status/100 == 2 || r.Code == "not_found" {
		return err
	}
	return r.err()
}
