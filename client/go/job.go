package baton

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const currentFiring = "@firing"

// Job says which lock to take. Only Name is required.
type Job struct {
	// Name is any text. EscapeName turns it into the schedule ID.
	Name string
	// TTL is how long the lock outlives a dead holder; a live one renews it.
	// The service refuses less than 30 s, unless the schedule's policy has a smaller safety_margin_ms.
	// Default: one minute, or what the schedule's policy requires.
	TTL time.Duration
	// Wait is how long to wait for the lock instead of skipping, at most an hour.
	// With EachHost and without Cron, the default is an hour.
	Wait time.Duration
	// Cron says when the job fires. Each firing then succeeds at most once, and the service records missed ones.
	// It may list up to 8 expressions, as in "0 12 * * *; 30 17 * * *".
	Cron string
	// Timezone is the IANA time zone of Cron. Default: the host's.
	Timezone string
	// Attempts is the number of starts per firing of Cron, on any host. Default: 1.
	// Above 1, a host waits for another's attempt, for up to Window or an hour, and takes over if it fails.
	// The firing also waits for an earlier run's lock, until a minute after its planned instant.
	Attempts int
	// NoStandby skips instead of waiting for another host's attempt or an earlier run.
	NoStandby bool
	// Window is how long after its planned instant a firing may start. Default: until the next one.
	Window time.Duration
	// RetryDelay is the minimum time between two attempts.
	RetryDelay time.Duration
	// Occurrence identifies the firing, preferably by its planned instant in RFC 3339.
	// Default: the current firing of Cron. With neither, the lock only prevents overlapping runs.
	Occurrence string
	// ReportOutput reports the last lines of an error, or of a panic with its stack, with secrets masked.
	// Default: only that the function returned an error or panicked.
	ReportOutput bool
	// EachHost runs each firing on every host in turn, under the schedule NAME@HOLDER. &EachHost{} has the defaults.
	// A host waits for its turn until the firing's window ends, or without Cron for up to an hour. Its holder name must be unique and stable.
	EachHost *EachHost
}

type timetable struct {
	Cron         string `json:"cron"`
	Timezone     string `json:"timezone,omitempty"`
	MaxAttempts  int    `json:"max_attempts,omitempty"`
	WindowMs     int64  `json:"window_ms,omitempty"`
	RetryDelayMs int64  `json:"retry_delay_ms,omitempty"`
}

// requestBody has the fields of an acquire and of a renewal.
type requestBody struct {
	Holder      string     `json:"holder,omitempty"`
	Token       uint64     `json:"token,omitempty"`
	TTLMs       int64      `json:"ttl_ms"`
	WaitMs      int64      `json:"wait_ms,omitempty"`
	Occurrence  string     `json:"occurrence,omitempty"`
	Timetable   *timetable `json:"timetable,omitempty"`
	Provisional bool       `json:"provisional,omitempty"`
	Standby     bool       `json:"standby,omitempty"`

	Constraints *constraints `json:"constraints,omitempty"`
}

// EscapeName returns the schedule ID of a name, as the baton command and the dashboard show it.
func EscapeName(name string) (string, error) {
	var id strings.Builder
	for i, b := range []byte(name) {
		alphanumeric := 'a' <= b && b <= 'z' || 'A' <= b && b <= 'Z' || '0' <= b && b <= '9'
		if i == 0 && !alphanumeric {
			id.WriteString("x~~")
		}
		if alphanumeric || strings.IndexByte("._:@-", b) >= 0 {
			id.WriteByte(b)
		} else {
			fmt.Fprintf(&id, "~%02X", b)
		}
	}
	if id.Len() == 0 || id.Len() > 256 {
		return "", invalid("the job name must have 1 to 256 characters after escaping, not %d", id.Len())
	}
	return id.String(), nil
}

// prepare validates the job, and returns its schedule ID and the body of its acquire.
func (job Job) prepare() (id string, body requestBody, err error) {
	if id, err = EscapeName(job.Name); err != nil {
		return "", body, err
	}
	if problem := job.problem(); problem != "" {
		return "", body, invalid("job %s: %s", id, problem)
	}
	body = requestBody{TTLMs: job.TTL.Milliseconds(), Occurrence: job.Occurrence, Provisional: true}
	if body.Constraints, err = job.EachHost.constraints(id); err != nil {
		return "", body, err
	}
	body.Standby = job.Attempts > 1 && !job.NoStandby
	if job.TTL == 0 {
		body.TTLMs = time.Minute.Milliseconds()
	}
	if job.Cron == "" {
		return id, body, nil
	}
	if body.Occurrence == "" {
		body.Occurrence = currentFiring
	}
	zone := job.Timezone
	countsFromEpoch := strings.Contains(job.Cron, "@every") && len(strings.Fields(job.Cron)) <= 2
	if zone == "" && !strings.Contains(job.Cron, "TZ=") && !countsFromEpoch {
		zone, err = hostZone()
	}
	body.Timetable = &timetable{job.Cron, zone, job.Attempts, job.Window.Milliseconds(), job.RetryDelay.Milliseconds()}
	return id, body, err
}

func (job Job) problem() string {
	for _, duration := range []time.Duration{job.TTL, job.Wait, job.Window, job.RetryDelay} {
		if duration != 0 && duration < time.Millisecond {
			return fmt.Sprintf("the duration %v is negative or lacks a unit such as time.Second", duration)
		}
	}
	switch {
	case job.TTL != 0 && job.TTL < time.Second:
		return "TTL must be at least a second"
	case job.Wait > time.Hour:
		return "Wait must be at most an hour"
	case job.Attempts < 0:
		return "Attempts must not be negative"
	case job.Cron == "" && (job.Timezone != "" || job.Attempts != 0 || job.Window != 0 || job.RetryDelay != 0):
		return "Timezone, Attempts, Window and RetryDelay require Cron"
	}
	return ""
}

// hostZone finds the IANA name of time.Local, which Go calls "Local" unless TZ names it.
func hostZone() (string, error) {
	path := time.Local.String()
	if path == "Local" {
		path = "/etc/localtime"
	} else if !filepath.IsAbs(path) {
		return path, nil
	}
	target, _ := os.Readlink(path)
	_, linked, _ := strings.Cut(path+" "+target, "zoneinfo/")
	linked, _, _ = strings.Cut(linked, " ")
	configured, _ := os.ReadFile("/etc/timezone")
	for _, name := range []string{linked, strings.TrimSpace(string(configured)), "UTC"} {
		if name != "" && agreesWithLocal(name) {
			return name, nil
		}
	}
	return "", invalid("the host's time zone has no IANA name; set Job.Timezone")
}

// agreesWithLocal detects a stale name, as when a container mounts the host's /etc/localtime over its own.
func agreesWithLocal(name string) bool {
	zone, err := time.LoadLocation(name)
	for month := 0; err == nil && month < 12; month++ {
		at := time.Now().AddDate(0, month, 0)
		if at.Format("-0700") != at.In(zone).Format("-0700") {
			return false
		}
	}
	return err == nil
}
