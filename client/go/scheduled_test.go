package baton

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"
)

func TestVetoedFiringIsLeftToAnotherHost(t *testing.T) {
	client, job := setUp(t)
	for _, vetoes := range []bool{true, false} {
		locker, err := NewLocker[Unlocker](client, job)
		expect(t, err, nil)
		task := locker.Task(job.Name, succeed)
		lock, err := locker.Lock(context.Background(), job.Name)
		expect(t, err, nil)
		if !vetoes {
			expect(t, task(), nil)
		}
		expect(t, lock.Unlock(context.Background()), nil)
	}
	expect(t, lastFiring(t, client, job).State, "succeeded")
}

func TestRepeatedTimeHasOneNameWithoutATimetable(t *testing.T) {
	second := time.Date(2025, 10, 26, 1, 30, 0, 0, time.UTC) // 02:30 again
	for cron, want := range map[string]time.Time{"30 2 * * *": second.Add(-time.Hour), "30 * * * *": second, "*/30 2 * * *": second} {
		parsed, err := parseSpec(cron, "Europe/Berlin")
		expect(t, err, nil)
		planned, _ := parsed.lastFiring(second)
		expect(t, planned.Unix(), want.Unix())
	}
}

func TestRobfigExpressions(t *testing.T) {
	for from, to := range map[string]string{
		"*/90 */48 * * *":                "*/60 */24 * * *",
		"0 +5,,007 ? * ? *-3":            "0 5,7 * * * *",
		"0 4 5,* * MON":                  "0 4 * * MON",
		"0 4 ?/2 * 1/9":                  "0 4 1-31/2 * 1/7",
		"0 4 L * 7":                      "0 4 L * 7",
		"0 12 * * *; 30 17 * * *":        "0 12 * * *; 30 17 * * *",
		"@every 1.5h":                    "@every 5400s",
		"@every 10ms":                    "@every 1s",
		"TZ=europe/berlin */5 0-6 * * *": "DST=cron */5 0-6 * * *",
		"TZ=Europe/Berlin */5 3-6 * * *": "*/5 3-6 * * *",
		"TZ=Europe/Berlin 30 2 * * *":    "30 2 * * *",
	} {
		plan, err := scheduled(Job{Name: "job", Cron: from, Timezone: "UTC"})
		expect(t, err, nil)
		expect(t, plan.Cron, to)
	}
}

func TestMistakeInAScheduleIsLoggedAndStopsNoOtherJob(t *testing.T) {
	client, good := setUp(t)
	for _, job := range []Job{{Cron: "0 3 * *"}, {Cron: ", 3 * * *"}, {Cron: "@every 9000h"}, {Cron: "TZ=UTC"}, {Cron: "@daily", Timezone: "UTC+2"}} {
		job.Name = good.Name + "-bad"
		logged, ran := 0, false
		client.log = func(level Level, _ string) {
			if level == LevelError {
				logged++
			}
		}
		wrap, err := JobWrapper[interface{ Run() }](client, job)
		expect(t, err, nil)
		expect(t, logged, 1)
		wrap(runner(func() { ran = true })).Run()
		expect(t, ran, false)
		expect(t, logged, 2)

		locker, err := NewLocker[Unlocker](client, job, good)
		expect(t, err, nil)
		_, err = locker.Lock(context.Background(), job.Name)
		expect(t, errors.Is(err, ErrInvalid), true)
	}
	locker, err := NewLocker[Unlocker](client, Job{Name: "bad", Cron: "0 3 * *"}, good)
	expect(t, err, nil)
	lock, err := locker.Lock(context.Background(), good.Name)
	expect(t, err, nil)
	expect(t, lock.Unlock(context.Background()), nil)
}

func TestZoneThatThisHostLacksIsLeftToTheService(t *testing.T) {
	plan, err := scheduled(Job{Name: "job", Cron: "0 4 */2 * sat", Timezone: "Only/There"})
	expect(t, errors.Is(err, ErrInvalid), true)
	expect(t, plan.Cron+" "+plan.Timezone, "0 4 1-31/2 * sat Only/There")
}

func TestScheduledJobGivesUpWhatTheServiceRefuses(t *testing.T) {
	client, job := setUp(t)
	job.TTL = 20 * time.Second
	api(t, client, "PUT", "/schedules/"+job.Name, `{"estimated_duration_ms": 300000}`, new(any))
	plan, err := scheduled(job)
	expect(t, err, nil)
	plan.Timezone = "Only/Here" // as if the service lacked the zone
	lock, _, err := plan.acquire(context.Background(), client)
	expect(t, err, nil)
	defer lock.finish(ending{outcome: "succeeded"})
	planned := parseTime(lock.Occurrence)
	expect(t, lock.lease.ttl, 330*time.Second)
	expect(t, planned.Format("4 15 * * *"), job.Cron)
	expect(t, time.Since(planned).Round(time.Hour), 2*time.Hour)
}

func TestScheduledJobJoinsAndLeavesARollingJob(t *testing.T) {
	client, job := setUp(t)
	job.EachHost, client.holder = &EachHost{}, "db/1"
	_, err := JobWrapper[interface{ Run() }](client, job)
	expect(t, errors.Is(err, ErrInvalid), true)
	_, err = NewLocker[Unlocker](client, job)
	expect(t, errors.Is(err, ErrInvalid), true)

	client.holder = "db-1"
	plan, err := scheduled(job)
	expect(t, err, nil)
	for _, plan.Timezone = range []string{"Only/Here", "UTC"} { // without and with a timetable
		lock, _, err := plan.acquire(context.Background(), client)
		expect(t, err, nil)
		expect(t, lock.ScheduleID, job.Name+"@db-1")
		lock.finish(ending{outcome: "abandoned"})
	}
	for _, code := range []string{"", "not_found"} {
		var timetable response
		api(t, client, "GET", "/schedules/"+job.Name+"@db-1/timetable", "", &timetable)
		expect(t, timetable.Code, code)
		expect(t, client.WithdrawJob(context.Background(), job), nil)
	}
}

func TestSlowRequestDoesNotTakeTheNextInterval(t *testing.T) {
	client, job := setUp(t)
	node, err := url.Parse(client.endpoints[0])
	expect(t, err, nil)
	arrivals, forward := make(chan time.Time, 100), httputil.NewSingleHostReverseProxy(node)
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && r.URL.Path == "/locks/"+job.Name {
			arrivals <- time.Now()
			time.Sleep(1300 * time.Millisecond)
		}
		forward.ServeHTTP(w, r)
	}))
	defer slow.Close()
	client.endpoints[0], job.Cron = slow.URL, "@every 1s"
	plan, err := scheduled(job)
	expect(t, err, nil)
	lock, _, err := plan.acquire(context.Background(), client)
	expect(t, err, nil)
	defer lock.finish(ending{outcome: "succeeded"})
	expect(t, parseTime(lock.Occurrence).After((<-arrivals).Add(time.Second/4)), false)
}

func TestIntervalRunsAtAnyPhaseUntilWithdrawn(t *testing.T) {
	client, job := setUp(t)
	job.Cron, job.Window = "@every 24h", time.Second
	wrap, err := JobWrapper[interface{ Run() }](client, job)
	expect(t, err, nil)
	ran := false
	wrap(runner(func() { ran = true })).Run()
	expect(t, ran, true)
	for i := 0; i < 2; i++ {
		expect(t, client.Withdraw(context.Background(), job.Name), nil)
		var timetable response
		api(t, client, "GET", "/schedules/"+job.Name+"/timetable", "", &timetable)
		expect(t, timetable.Code, "not_found")
	}
}
