package baton

// What the conformance suite cannot express. tests/go runs this against a real node.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
)

// setUp returns a client, and a job whose current firing is far from its end.
func setUp(t *testing.T) (*Client, Job) {
	if os.Getenv("BATON_TEST_ENDPOINT") == "" {
		t.Skip("needs a node at BATON_TEST_ENDPOINT")
	}
	t.Parallel()
	client, err := New(Config{Endpoints: []string{os.Getenv("BATON_TEST_ENDPOINT")}, Timeout: time.Minute, Log: func(Level, string) {}})
	expect(t, err, nil)
	cron := time.Now().UTC().Add(-2 * time.Hour).Format("4 15 * * *")
	return client, Job{Name: fmt.Sprint(t.Name(), time.Now().UnixNano()), Cron: cron, Timezone: "UTC"}
}

func expect(t *testing.T, got, want any) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func api(t *testing.T, client *Client, method, path, body string, into any) {
	outgoing, _ := http.NewRequest(method, client.endpoints[0]+path, strings.NewReader(body))
	incoming, err := http.DefaultClient.Do(outgoing)
	expect(t, err, nil)
	defer incoming.Body.Close()
	expect(t, json.NewDecoder(incoming.Body).Decode(into), nil)
}

type firing struct{ State, Reason, Message string }

func lastFiring(t *testing.T, client *Client, job Job) firing {
	var ledger struct{ Firings []firing }
	api(t, client, "GET", "/schedules/"+job.Name+"/firings", "", &ledger)
	return ledger.Firings[0]
}

func awaitWaiters(t *testing.T, client *Client, job Job, count int) {
	for status := (response{Waiting: -1}); status.Waiting != count; time.Sleep(20 * time.Millisecond) {
		api(t, client, "GET", "/locks/"+job.Name, "", &status)
	}
}

func succeed(context.Context, *Lock) error { return nil }

func TestPanicIsReportedAndContinues(t *testing.T) {
	client, job := setUp(t)
	defer func() {
		expect(t, recover(), "boom")
		expect(t, lastFiring(t, client, job), firing{"failed", "exit_code", "the function panicked"})
	}()
	_, _ = client.Run(context.Background(), job, func(context.Context, *Lock) error { panic("boom") })
}

func TestReportOutputEndsWithThePlaceOfAPanic(t *testing.T) {
	client, job := setUp(t)
	job.ReportOutput = true
	defer func() {
		expect(t, recover(), "boom")
		message := lastFiring(t, client, job).Message
		if !regexp.MustCompile(`baton_test\.go:\d+\)\npanic: boom$`).MatchString(message) {
			t.Errorf("the message is %q", message)
		}
	}()
	_, _ = client.Run(context.Background(), job, func(context.Context, *Lock) error { panic("boom") })
}

func TestCallerCancels(t *testing.T) {
	client, job := setUp(t)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	waiter := make(chan error)
	result, err := client.Run(ctx, job, func(ctx context.Context, lock *Lock) error {
		go func() {
			_, err := client.Run(ctx, Job{Name: job.Name, Wait: time.Hour}, succeed)
			waiter <- err
		}()
		awaitWaiters(t, client, job, 1)
		cancel()
		expect(t, <-waiter, context.Canceled)
		expect(t, lock.Err(), context.Canceled)
		awaitWaiters(t, client, job, 0)
		return nil
	})
	expect(t, result.Ran, true)
	expect(t, err, context.Canceled)
	expect(t, lastFiring(t, client, job), firing{"failed", "interrupted", "context canceled"})
}

func TestRevocationIsTheCause(t *testing.T) {
	client, job := setUp(t)
	_, err := client.Run(context.Background(), job, func(ctx context.Context, lock *Lock) error {
		expect(t, lock.Err(), nil)
		api(t, client, "POST", "/locks/"+job.Name+"/revoke", `{"actor": "ops", "reason": "test"}`, new(any))
		<-ctx.Done()
		expect(t, lock.Err().(*Error).Code, "revoked")
		return ctx.Err()
	})
	expect(t, errors.Is(err, ErrLockLost) && errors.Is(err, context.Canceled), true)
}

func TestStandbyTakesOver(t *testing.T) {
	client, job := setUp(t)
	job.Attempts, job.Wait = 2, time.Hour
	attempt, failure := make(chan int, 1), errors.New("first attempt")
	_, err := client.Run(context.Background(), job, func(context.Context, *Lock) error {
		go func() {
			defer close(attempt)
			_, _ = client.Run(context.Background(), job, func(_ context.Context, lock *Lock) error { attempt <- lock.Attempt; return nil })
		}()
		awaitWaiters(t, client, job, 1)
		return failure
	})
	expect(t, err, failure)
	expect(t, <-attempt, 2)
	<-attempt
	expect(t, lastFiring(t, client, job).State, "succeeded")
}

func TestDefaultTTLFollowsThePolicy(t *testing.T) {
	client, job := setUp(t)
	api(t, client, "PUT", "/schedules/"+job.Name, `{"estimated_duration_ms": 600000}`, new(any))
	_, err := client.Run(context.Background(), job, func(_ context.Context, lock *Lock) error {
		expect(t, lock.lease.ttl, 630*time.Second)
		return nil
	})
	expect(t, err, nil)
}

func TestLockerRefusesWhatItCannotName(t *testing.T) {
	client, job := setUp(t)
	locker, err := NewLocker[Unlocker](client, job)
	expect(t, err, nil)
	_, err = locker.Lock(context.Background(), job.Name+"-unlisted")
	expect(t, errors.Is(err, ErrInvalid) && strings.Contains(err.Error(), "NewLocker"), true)
	expect(t, errors.Is(locker.Task(job.Name, succeed)(), ErrInvalid), true)
	lock, err := locker.Lock(context.Background(), job.Name)
	expect(t, err, nil)
	expect(t, lock.Unlock(context.Background()), nil)
	_, err = locker.Lock(context.Background(), job.Name)
	expect(t, errors.Is(err, ErrSkipped), true)
}

func TestTaskDoesNotStartUnderALostLock(t *testing.T) {
	client, job := setUp(t)
	locker, err := NewLocker[Unlocker](client, job)
	expect(t, err, nil)
	_, err = locker.Lock(context.Background(), job.Name)
	expect(t, err, nil)
	api(t, client, "POST", "/locks/"+job.Name+"/revoke", `{"actor": "ops", "reason": "test", "force": true}`, new(any))
	<-locker.pending[job.Name][0].ctx.Done()
	err = locker.Task(job.Name, func(context.Context, *Lock) error { t.Error("the task ran"); return nil })()
	expect(t, errors.Is(err, ErrLockLost), true)
}

func TestJobWrapperGuardsOneJob(t *testing.T) {
	type cronJob interface{ Run() }
	client, job := setUp(t)
	_, err := JobWrapper[cronJob](client, Job{Name: "no cron"})
	expect(t, errors.Is(err, ErrInvalid), true)
	wrap, err := JobWrapper[cronJob](client, job)
	expect(t, err, nil)
	wrap(Func(succeed))
	defer func() { expect(t, strings.Contains(fmt.Sprint(recover()), "second job"), true) }()
	wrap(Func(succeed))
}

func TestRobfigDayFields(t *testing.T) {
	for from, to := range map[string]string{"0 4 */2 * sat": "0 4 1-31/2 * sat", "0 4 */2 * *": "0 4 */2 * *", "@daily": "@daily"} {
		job, err := scheduled(Job{Name: "job", Cron: from, Timezone: "UTC"})
		expect(t, err, nil)
		expect(t, job.Cron, to)
	}
}

func TestInvalidJobs(t *testing.T) {
	for _, job := range []Job{{TTL: 60}, {TTL: -time.Second}, {Wait: 2 * time.Hour}, {Attempts: 2}} {
		job.Name = "job"
		_, _, err := job.prepare()
		expect(t, errors.Is(err, ErrInvalid), true)
	}
}

func TestTokenIsRedacted(t *testing.T) {
	config := Config{Token: "hunter2"}
	client, err := New(config)
	expect(t, err, nil)
	expect(t, strings.Contains(fmt.Sprintf("%v %#v %+v", config, config, client), "hunter2"), false)
}
