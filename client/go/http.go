package baton

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const maxResponseBytes = 4 << 20

type request struct {
	method, path string
	body         *requestBody
	key          string        // the idempotency key, which only an acquire has
	timeout      time.Duration // if shorter than the client's
	waitUntil    instant
	repeatUntil  instant // if not 0, no retry starts later
	probesTLS    bool    // if the connection is dropped, find out whether the server expects TLS
}

// response is a decision of the service, with the fields of all the bodies that this package reads.
type response struct {
	status int
	sentAt instant

	ScheduleID                       string `json:"schedule_id"`
	BlockedBy                        string `json:"blocked_by"`
	Code, Detail, Holder, Occurrence string
	Field, Outcome                   string
	Token                            uint64
	Attempt, Waiting                 int
	TTLMs                            int64 `json:"ttl_ms"`
	RemainingMs                      int64 `json:"remaining_ms"`
	MinimumMs                        int64 `json:"minimum_ms"`
	MaximumMs                        int64 `json:"maximum_ms"`
	BelowFloor                       bool  `json:"below_floor"`
	SameOccurrence                   bool  `json:"same_occurrence"`
	AttemptsLeft                     int   `json:"attempts_left"`
	RetryDelay                       bool  `json:"retry_delay"`
	Standby                          *bool
	Ahead, Unplanned                 bool
	Run                              struct{ Outcome string }
	Timetable                        struct{ Status, Detail string }
	Cron                             string
	EveryMs                          int64  `json:"every_ms"`
	WindowMs                         int64  `json:"window_ms"`
	NextAt                           string `json:"next_at"`
	LastFiring                       struct {
		PlannedAt         string `json:"planned_at"`
		Occurrence, State string
	} `json:"last_firing"`
	Holders []struct {
		Token    uint64
		Revoking bool
	}
}

func (r *response) detail() string {
	if r.Code == "unknown_field" { // The node's own message assumes a typing error.
		return fmt.Sprintf("the node does not know the field %q, and may need an upgrade", r.Field)
	}
	ms := func(value int64) string { return fmt.Sprintf("%d ms", value) }
	return strings.NewReplacer("minimum_ms", ms(r.MinimumMs), "maximum_ms", ms(r.MaximumMs), "remaining_ms", ms(r.RemainingMs)).Replace(r.Detail)
}

func (r *response) canTakeOver() bool {
	return r.status == http.StatusConflict && (r.RetryDelay || r.SameOccurrence && r.AttemptsLeft > 0) && (r.Standby == nil || *r.Standby)
}

// isBlocked tells whether a run of something other than this firing holds the lock.
func (r *response) isBlocked() bool {
	return r.Code == "lock_held" && !r.SameOccurrence && (r.Standby == nil || *r.Standby)
}

func (r *response) err() error {
	kind := ErrInvalid
	switch r.status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusTooManyRequests:
		kind = ErrDenied
	case http.StatusInsufficientStorage:
		kind = ErrUnavailable
	}
	return &Error{Kind: kind, Code: r.Code, Message: r.detail()}
}

// cause is why an attempt failed.
type cause string

const (
	outage           cause = ""
	dropped          cause = "dropped" // the connection ended without a response, as it may with the wrong scheme
	wrongCredentials cause = "credentials"
	deferred         cause = "deferred" // nothing was sent; see lookupPlan

	// The values of Error.EndpointError.
	badCertificate cause = "certificate"
	unknownHost    cause = "unknown_host"
	wrongScheme    cause = "wrong_scheme"
	notBaton       cause = "not_baton"
)

// failure is an attempt without a decision. Another attempt may succeed.
type failure struct {
	why             string
	retryAfter      time.Duration
	cause           cause
	status          int  // of the response, if there was one
	mayBeRestarting bool // a 404 that is not baton's, as some proxies send while the service restarts
}

// session holds the connections of one run.
type session struct {
	*Client
	transport *http.Transport
	close     func()
}

func (c *Client) newSession() *session {
	// net/http lets a dial or handshake outlive its request, so connections are tied to the session.
	alive, cancel := context.WithCancel(context.Background())
	transport := &http.Transport{
		Proxy:                 proxyFor,
		TLSClientConfig:       &tls.Config{RootCAs: c.roots(), MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout:   c.timeout,
		ExpectContinueTimeout: hedgeAfter / 2,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := c.addresses.dial(alive, net.Dialer{Timeout: c.timeout}, network, address, ctx.Value(lookupPlanKey{}).(*lookupPlan))
			if err != nil {
				return nil, err
			}
			return closeWith(alive, conn), nil
		},
	}
	return &session{c, transport, cancel}
}

type boundConn struct {
	net.Conn
	cancel func()
}

func (c boundConn) Close() error {
	defer c.cancel()
	return c.Conn.Close()
}

func closeWith(ctx context.Context, conn net.Conn) net.Conn {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		<-ctx.Done()
		conn.Close()
	}()
	return boundConn{conn, cancel}
}

// send makes one attempt. With onContinue it sends "Expect: 100-continue", and calls that when a node confirms it.
func (s *session) send(ctx context.Context, endpoint string, req request, onContinue func()) (*response, *failure) {
	var body []byte
	if req.body != nil {
		body, _ = json.Marshal(req.body) // strings and numbers cannot fail
	}
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{Got100Continue: onContinue})
	outgoing, err := http.NewRequestWithContext(ctx, req.method, endpoint+req.path, bytes.NewReader(body))
	if err != nil {
		return nil, &failure{why: err.Error()}
	}
	outgoing.Header.Set("User-Agent", "baton-go/1.3.0")
	if body != nil {
		outgoing.Header.Set("Content-Type", "application/json")
	}
	if token := s.token(); token != "" {
		outgoing.Header.Set("Authorization", "Bearer "+token)
	}
	if req.key != "" {
		outgoing.Header.Set("Idempotency-Key", req.key)
	}
	if onContinue != nil {
		outgoing.Header.Set("Expect", "100-continue")
	}
	sentAt := now()
	incoming, err := s.transport.RoundTrip(outgoing) // follows no redirects
	if err != nil {
		failed := failureOf(err, outgoing)
		if failed.cause == dropped && req.probesTLS && outgoing.URL.Scheme == "http" && speaksTLS(ctx, outgoing.URL) {
			failed = &failure{why: "the server expects TLS: use https://", cause: wrongScheme}
		}
		return nil, failed
	}
	defer incoming.Body.Close()
	return readResponse(incoming, req, sentAt)
}

func failureOf(err error, outgoing *http.Request) *failure {
	proxy, _ := proxyFor(outgoing)
	var lookup *net.DNSError
	var network *net.OpError
	switch {
	case errors.Is(err, errDeferred):
		return &failure{cause: deferred}
	case errors.As(err, new(tls.RecordHeaderError)):
		return &failure{why: "the server does not speak TLS: use http://", cause: wrongScheme}
	case isUntrusted(err):
		return &failure{why: fmt.Sprintf("untrusted certificate (%v): check the host name and CAFile", err), cause: badCertificate}
	case strings.Contains(err.Error(), "malformed HTTP"): // net/http has no type for it
		return &failure{why: "the response is not HTTP: is baton at this address?", cause: notBaton}
	case proxy != nil:
	case errors.As(err, &lookup) && lookup.IsNotFound:
		return &failure{why: "the host name does not resolve", cause: unknownHost}
	case outgoing.URL.Scheme == "http" && !(errors.As(err, &network) && network.Op == "dial"),
		errors.Is(err, io.EOF), errors.As(err, &network) && network.Op == "read":
		return &failure{why: "the connection ended without a response: " + err.Error(), cause: dropped}
	}
	return &failure{why: err.Error()}
}

// speaksTLS tries a handshake. Nothing is sent over the connection, so any certificate will do.
func speaksTLS(ctx context.Context, endpoint *url.URL) bool {
	port := endpoint.Port()
	if port == "" {
		port = "80"
	}
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}}
	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(endpoint.Hostname(), port))
	if err == nil {
		conn.Close()
	}
	return err == nil || isUntrusted(err)
}

// isOtherServer tells whether a response that is not baton's comes from another web server, and not from a proxy during an outage.
func isOtherServer(incoming *http.Response) bool {
	switch status := incoming.StatusCode; status {
	case http.StatusRequestTimeout, http.StatusTooManyRequests:
		return false
	case http.StatusNotImplemented:
		return true
	default:
		return status/100 == 3 || status/100 == 4 || status/100 == 2 && !strings.Contains(incoming.Header.Get("Content-Type"), "json")
	}
}

func isUntrusted(err error) bool {
	return errors.As(err, new(x509.UnknownAuthorityError)) || errors.As(err, new(x509.HostnameError)) ||
		errors.As(err, new(x509.CertificateInvalidError)) || errors.As(err, new(x509.SystemRootsError))
}

func readResponse(incoming *http.Response, req request, sentAt instant) (*response, *failure) {
	content, err := io.ReadAll(io.LimitReader(incoming.Body, maxResponseBytes))
	if err != nil {
		return nil, &failure{why: err.Error()}
	}
	status := incoming.StatusCode
	r := &response{status: status, sentAt: sentAt}
	isJSON := json.Unmarshal(content, r) == nil
	isProblem := isJSON && r.Code != ""
	seconds, _ := strconv.ParseUint(incoming.Header.Get("Retry-After"), 10, 16)
	failed := &failure{why: r.Detail, retryAfter: time.Duration(seconds) * time.Second, status: status}
	failed.mayBeRestarting = status == http.StatusNotFound && !isProblem
	switch {
	case status == http.StatusRequestURITooLong && req.method == http.MethodDelete:
		return &response{status: status, Detail: "the URL is too long"}, nil
	case req.key != "" && isJSON && (status/100 == 2 && r.ScheduleID == "" || status == http.StatusNotFound || status == http.StatusMethodNotAllowed):
		failed.why, failed.cause = fmt.Sprintf("HTTP %d for an acquire: is baton at this address and path?", status), notBaton
	case isJSON && status/100 == 2, isProblem && (status/100 == 4 || status == http.StatusInsufficientStorage):
		return r, nil
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		failed.why, failed.cause = fmt.Sprintf("a proxy or another server responded with HTTP %d", status), wrongCredentials
	case !isProblem:
		failed.why = fmt.Sprintf("unexpected HTTP %d response: is baton at this address?", status)
		if isOtherServer(incoming) {
			failed.cause = notBaton
		}
	}
	return nil, failed
}
