// Guard runs a command on one machine only, under a lock of baton:
//
//	go build guard.go && ./guard SCHEDULE -- COMMAND…
//
// Go 1.19 on Linux, standard library only. README.md beside it has the settings and the exit codes.
package main

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	grace = 5 * time.Second // for the command to end, before the lock does

	skipped, lost, unavailable = 75, 76, 125 // exit codes; any other one is the command's
)

var (
	endpoints = strings.Split(setting("BATON_ENDPOINT", "http://127.0.0.1:7420"), ",")
	turn      atomic.Int64 // which of them is asked
	ttl       = milliseconds(setting("BATON_TTL_MS", "60000"))
	patience  = min(10*time.Second, ttl/4) // until the service counts as unavailable
	client    = http.Client{Timeout: 3 * time.Second}
)

type AcquireRequest struct {
	Holder              string         `json:"holder"`
	TTLMs               int64          `json:"ttl_ms,omitempty"`
	EstimatedDurationMs int64          `json:"estimated_duration_ms,omitempty"`
	Occurrence          string         `json:"occurrence,omitempty"`
	WaitMs              int64          `json:"wait_ms,omitempty"`
	Metadata            map[string]any `json:"metadata,omitempty"`
}

type RenewRequest struct {
	Token int64 `json:"token"`
	TTLMs int64 `json:"ttl_ms,omitempty"`
}

type Lock struct {
	ScheduleID  string         `json:"schedule_id"`
	Holder      string         `json:"holder"`
	Token       int64          `json:"token"`
	TTLMs       int64          `json:"ttl_ms"`
	RemainingMs int64          `json:"remaining_ms"`
	AcquiredAt  time.Time      `json:"acquired_at"`
	ExpiresAt   time.Time      `json:"expires_at"`
	Occurrence  *string        `json:"occurrence"`
	Attempt     *int           `json:"attempt"`
	Metadata    map[string]any `json:"metadata"`
}

type Problem struct {
	Type   string `json:"type"`
	Title  string `json:"title"`
	Status int    `json:"status"`
	Code   string `json:"code"`
	Detail string `json:"detail"`
}

func setting(name, otherwise string) string {
	if value := os.Getenv(name); value != "" {
		return value
	}
	return otherwise
}

func milliseconds(text string) time.Duration {
	ms, err := strconv.Atoi(text)
	if err != nil {
		fail(64, "BATON_TTL_MS: %v", err)
	}
	return time.Duration(ms) * time.Millisecond
}

func min(a, b time.Duration) time.Duration {
	if a < b {
		return a
	}
	return b
}

func say(format string, values ...any) {
	fmt.Fprintf(os.Stderr, format+"\n", values...)
}

func fail(code int, format string, values ...any) {
	say(format, values...)
	os.Exit(code)
}

// now reads a clock that nobody sets and that goes on while the machine sleeps; Go's own one doesn't.
func now() time.Duration {
	text, err := os.ReadFile("/proc/uptime")
	if err != nil {
		panic(err)
	}
	seconds, _, _ := strings.Cut(string(text), " ")
	uptime, err := time.ParseDuration(seconds + "s")
	if err != nil {
		panic(err)
	}
	return uptime
}

// trust lets the authorities in a file, and no others, vouch for the nodes.
func trust(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(text) {
		return fmt.Errorf("%s has no certificate", file)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{RootCAs: authorities}
	client.Transport = transport
	return nil
}

// decision is what a node answered, and when it was asked.
type decision struct {
	status int
	body   []byte
	sent   time.Duration
}

func (d *decision) problem() (problem Problem) {
	if json.Unmarshal(d.body, &problem) != nil {
		problem.Detail = fmt.Sprintf("answer %d: %s", d.status, d.body)
	}
	return problem
}

// ask sends a request to one node after the other until one decides. All requests here may be repeated.
func ask(method, path, key string, body any, patience time.Duration) (*decision, error) {
	data, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	if body == nil {
		data = nil
	}
	for until := now() + patience; ; time.Sleep(200 * time.Millisecond) {
		answer, err := askOnce(method, endpoints[int(turn.Load())%len(endpoints)]+path, key, data)
		if err == nil || now() > until {
			return answer, err
		}
		turn.Add(1)
	}
}

func askOnce(method, url, key string, data []byte) (*decision, error) {
	request, err := http.NewRequest(method, url, bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	if key != "" {
		request.Header.Set("Idempotency-Key", key)
	}
	if file := os.Getenv("BATON_TOKEN_FILE"); file != "" {
		secret, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(secret)))
	}
	sent := now()
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer := &decision{status: response.StatusCode, sent: sent}
	if answer.body, err = io.ReadAll(response.Body); err != nil {
		return nil, err
	}
	switch answer.status {
	case 429, 502, 503, 504:
		return nil, errors.New(answer.problem().Detail)
	}
	return answer, nil
}

// held is a lock that is ours. The command has to be stopped at stopAt.
type held struct {
	path   string
	token  int64
	stopAt atomic.Int64
}

// count counts from before the question, and a thousandth less: two clocks may differ by as much.
func (h *held) count(lock *Lock, firstSent, sent time.Duration) {
	byFirst := firstSent + time.Duration(lock.TTLMs*999)*time.Microsecond
	byLast := sent + time.Duration(lock.RemainingMs*999)*time.Microsecond
	h.stopAt.Store(int64(min(byFirst, byLast) - grace))
}

// keep renews the lock as long as the process lives.
func (h *held) keep() {
	for range time.Tick(ttl / 3) {
		firstSent := now()
		answer, err := ask("POST", h.path+"/renew", "", RenewRequest{Token: h.token}, ttl)
		if err != nil {
			continue // until it is time to stop
		}
		var lock Lock
		switch answer.status {
		case 200:
			if json.Unmarshal(answer.body, &lock) == nil {
				h.count(&lock, firstSent, answer.sent)
			}
		case 409: // revoked, or over
			h.stopAt.Store(0)
		}
	}
}

func (h *held) release(outcome string) {
	_, err := ask("DELETE", fmt.Sprintf("%s?token=%d&outcome=%s", h.path, h.token, outcome), "", nil, patience)
	if err != nil {
		say("the lock isn't released, and ends by itself: %v", err)
	}
}

// run returns the command's exit code, or lost when it had to be stopped.
func (h *held) run(arguments []string) (int, error) {
	command := exec.Command(arguments[0], arguments[1:]...)
	command.Stdin, command.Stdout, command.Stderr = os.Stdin, os.Stdout, os.Stderr
	command.Env = append(os.Environ(), fmt.Sprintf("BATON_TOKEN=%d", h.token)) // let what it writes to refuse a smaller one
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := command.Start(); err != nil {
		return 127, err
	}
	group := -command.Process.Pid
	ended := make(chan struct{})
	go func() {
		command.Wait()
		close(ended)
	}()
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM)
	isLost := false
	for tick := time.NewTicker(100 * time.Millisecond); ; {
		select {
		case <-ended:
			syscall.Kill(group, syscall.SIGKILL) // nothing that it started outlives the lock
			status := command.ProcessState.Sys().(syscall.WaitStatus)
			if isLost {
				return lost, nil
			} else if status.Signaled() {
				return 128 + int(status.Signal()), nil
			}
			return status.ExitStatus(), nil
		case number := <-signals:
			syscall.Kill(group, number.(syscall.Signal))
		case <-tick.C:
			if now() >= time.Duration(h.stopAt.Load()) && !isLost {
				isLost = true
				syscall.Kill(group, syscall.SIGTERM)
				time.AfterFunc(grace/2, func() { syscall.Kill(group, syscall.SIGKILL) })
			}
		}
	}
}

func acquire(schedule string) *held {
	host, _ := os.Hostname()
	wanted := AcquireRequest{
		Holder: setting("BATON_HOLDER", host),
		TTLMs:  ttl.Milliseconds(),
		// Which firing this is, by a name that every machine gives it. Here there is one a day.
		Occurrence: setting("BATON_OCCURRENCE", time.Now().UTC().Format("2006-01-02T00:00:00Z")),
	}
	key := make([]byte, 16)
	if _, err := rand.Read(key); err != nil {
		panic(err)
	}
	path, firstSent := "/locks/"+schedule, now()
	var answer *decision
	var err error
	if file := os.Getenv("BATON_CA_FILE"); file != "" {
		err = trust(file)
	}
	if err == nil {
		answer, err = ask("POST", path, fmt.Sprintf("%x", key), wanted, patience)
	}
	var lock Lock
	if err == nil && answer.status == 409 {
		problem := answer.problem()
		if problem.Code == "lock_held" { // "schedule … skipped — lock held by peer …"
			fail(skipped, "%s", problem.Detail)
		}
		fail(skipped, "schedule %s skipped — %s", schedule, problem.Detail)
	} else if err == nil && answer.status != 201 {
		err = errors.New(answer.problem().Detail)
	} else if err == nil {
		err = json.Unmarshal(answer.body, &lock)
	}
	if err != nil {
		fail(unavailable, "schedule %s skipped — lock service unavailable: %v", schedule, err)
	}
	h := &held{path: path, token: lock.Token}
	h.count(&lock, firstSent, answer.sent)
	return h
}

func main() {
	if len(os.Args) < 4 || os.Args[2] != "--" {
		fail(64, "usage: guard SCHEDULE -- COMMAND…")
	}
	schedule, command := os.Args[1], os.Args[3:]
	h := acquire(schedule)
	go h.keep()
	code, err := h.run(command)
	switch {
	case err != nil:
		say("%v", err)
		h.release("abandoned")
	case code == 0:
		h.release("succeeded")
	case code == lost:
		say("schedule %s: the lock is lost, and the command was stopped", schedule)
		fallthrough
	default:
		h.release("failed")
	}
	os.Exit(code)
}
