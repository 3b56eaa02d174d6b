// The conformance driver of client/go. ../../README.md describes the protocol.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/pprof"
	"strings"
	"time"

	"baton.example/baton"
)

type fields = map[string]any

type call struct {
	Endpoints, Holder, Name, Occurrence, Cron, Timezone string
	TokenFile                                           string        `json:"token_file"`
	CAFile                                              string        `json:"ca_file"`
	TimeoutMs                                           time.Duration `json:"timeout_ms"`
	TTLMs                                               time.Duration `json:"ttl_ms"`
	WaitMs                                              time.Duration `json:"wait_ms"`
	WindowMs                                            time.Duration `json:"window_ms"`
	Attempts, Batch                                     int
	Standby                                             *bool
	ReportOutput                                        bool      `json:"report_output"`
	EachHost                                            *eachHost `json:"each_host"`
}

type eachHost struct {
	Parallel any
	PauseMs  time.Duration `json:"pause_ms"`
	OnError  string        `json:"on_error"`
	Group    string
}

func (e *eachHost) option() *baton.EachHost {
	if e == nil {
		return nil
	}
	parallel, _ := e.Parallel.(float64)
	if e.Parallel == "all" {
		parallel = baton.AllHosts
	}
	return &baton.EachHost{Parallel: int(parallel), Pause: e.PauseMs * time.Millisecond, OnError: e.OnError, Group: e.Group}
}

type jobError struct{ error }

var input = json.NewDecoder(os.Stdin)

func read(into any) {
	if err := input.Decode(into); err != nil {
		panic(err)
	}
}

func emit(event string, values fields) {
	values["event"] = event
	line, _ := json.Marshal(values)
	fmt.Println(string(line))
}

func job(ctx context.Context, lock *baton.Lock) error {
	emit("started", fields{"token": lock.Token, "occurrence": lock.Occurrence})
	var command struct{ Do, Message string }
	received := make(chan struct{})
	go func() {
		read(&command)
		close(received)
	}()
	select {
	case <-ctx.Done():
		emit("cancelled", fields{})
		<-received
	case <-received:
	}
	if command.Do == "fail" {
		return jobError{errors.New(command.Message)}
	}
	return nil
}

func runBatch(client *baton.Client, c call) {
	results := make(chan bool)
	for number := 0; number < c.Batch; number++ {
		go func(name string) {
			result, err := client.Run(context.Background(), baton.Job{Name: name}, func(context.Context, *baton.Lock) error { return nil })
			results <- err == nil && result.Skip == nil
		}(fmt.Sprintf("%s.%d", c.Name, number))
	}
	ran := 0
	for number := 0; number < c.Batch; number++ {
		if <-results {
			ran++
		}
	}
	emit("batch", fields{"ran": ran})
	read(new(fields))
}

func run(c call) (baton.Result, error) {
	levels := map[baton.Level]string{baton.LevelDebug: "debug", baton.LevelWarn: "warning", baton.LevelError: "error"}
	config := baton.Config{Holder: c.Holder, TokenFile: c.TokenFile, CAFile: c.CAFile, Timeout: c.TimeoutMs * time.Millisecond}
	config.Log = func(level baton.Level, line string) { emit("log", fields{"level": levels[level], "line": line}) }
	if c.Endpoints != "" {
		config.Endpoints = strings.Split(c.Endpoints, ",")
	}
	client, err := baton.New(config)
	if err != nil {
		return baton.Result{}, err
	}
	if c.Batch > 0 {
		runBatch(client, c)
	}
	return client.Run(context.Background(), baton.Job{
		Name: c.Name, TTL: c.TTLMs * time.Millisecond, Wait: c.WaitMs * time.Millisecond,
		Occurrence: c.Occurrence, Cron: c.Cron, Timezone: c.Timezone, Attempts: c.Attempts,
		Window: c.WindowMs * time.Millisecond, NoStandby: c.Standby != nil && !*c.Standby, ReportOutput: c.ReportOutput,
		EachHost: c.EachHost.option(),
	}, job)
}

func describe(result baton.Result, err error) fields {
	kinds := map[string]error{"lost": baton.ErrLockLost, "invalid": baton.ErrInvalid, "denied": baton.ErrDenied, "unavailable": baton.ErrUnavailable}
	var problem *baton.Error
	for name, kind := range kinds {
		if errors.Is(err, kind) && errors.As(err, &problem) {
			if errors.Is(err, baton.ErrInvalid) && errors.Is(err, baton.ErrUnavailable) {
				name = "endpoint"
			}
			return fields{"result": name, "message": err.Error(), "endpoint_error": problem.EndpointError}
		}
	}
	switch {
	case errors.As(err, new(jobError)):
		return fields{"result": "failed", "message": err.Error()}
	case err != nil:
		panic(err)
	case result.Skip != nil:
		return fields{"result": "skipped", "code": result.Skip.Code, "holder": result.Skip.Holder, "blocked_by": result.Skip.BlockedBy}
	}
	return fields{"result": "ran"}
}

func main() {
	var c call
	read(&c)
	emit("result", describe(run(c)))

	// A leaked goroutine would not keep a Go program alive, so look for one.
	for began := time.Now(); runtime.NumGoroutine() > 1; time.Sleep(5 * time.Millisecond) {
		if time.Since(began) > 20*time.Second {
			_ = pprof.Lookup("goroutine").WriteTo(os.Stderr, 1)
			os.Exit(1)
		}
	}
}
