package baton

import (
	"context"
	"net/http"
	"strings"
	"time"
)

const (
	hedgeAfter      = time.Second
	maxOpenAttempts = 4
	leastRounds     = 3 // before wrong endpoints end a call: a load balancer may have one bad node
	firstQueueCheck = 4 * time.Second
	maxQueueCheck   = 32 * time.Second
)

type target struct {
	index     int
	notBefore instant
	failure   failure // of its last attempt
	drops     int
}

type attempt struct {
	target   *target
	cancel   func()
	lookup   lookupPlan
	response *response
	failure  *failure
}

// call sends a request until a node decides it. A silent attempt stays open while the next one starts (hedging), so a
// paused node costs a second and a slow cluster still gets to respond. Every request of this package is safe to repeat.
type call struct {
	*session
	request
	targets    []*target
	open       []*attempt // oldest first
	finished   chan *attempt
	continued  chan struct{}
	started    int
	failures   int
	deadline   instant
	patience   time.Duration
	hedgeAt    instant       // when the open attempts count as silent
	queueCheck time.Duration // nonzero once a node has confirmed a waiting acquire

	hasMetOutage    bool // a node or a proxy took a request and then failed, so later failures belong to that outage
	mayBeRestarting bool // wrong endpoints are retried until the deadline; a call that may wait has asked for that
	hasWarned       bool
}

func (s *session) call(ctx context.Context, req request) (*response, error) {
	timeout := s.timeout
	if req.timeout > 0 {
		timeout = shortest(timeout, req.timeout)
	}
	req.waitUntil = longest(req.waitUntil, now())
	c := call{session: s, request: req, finished: make(chan *attempt), continued: make(chan struct{}, 1)}
	c.deadline, c.mayBeRestarting = req.waitUntil+timeout, req.waitUntil > now()
	c.patience = shortest(hedgeAfter, shortest(timeout/3, timeout/time.Duration(len(s.endpoints))))
	first := int(s.preferred.Load())
	for i := range s.endpoints {
		c.targets = append(c.targets, &target{index: (first + i) % len(s.endpoints), failure: failure{why: "no response"}})
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for ctx.Err() == nil {
		if r, err := c.step(ctx); r != nil || err != nil {
			return r, err
		}
	}
	return nil, ctx.Err()
}

func (c *call) step(ctx context.Context) (*response, error) {
	next := c.targets[0]
	for _, t := range c.targets {
		if t.notBefore < next.notBefore {
			next = t
		}
	}
	startAt := next.notBefore
	if len(c.open) > 0 {
		startAt = longest(startAt, c.hedgeAt)
	}
	if c.isTooLate(longest(startAt, now())) {
		startAt = never
	}
	switch {
	case now() >= c.deadline, len(c.open) == 0 && (startAt >= c.deadline || c.isFutile()):
		return nil, c.err()
	case now() < startAt:
		return c.await(ctx, shortest(startAt, c.deadline)), nil
	case c.queueCheck > 0 && now() < c.waitUntil && c.hasWaiters(ctx):
		c.expectSilence(shortest(2*c.queueCheck, maxQueueCheck))
	case !c.isTooLate(now()):
		c.start(ctx, next)
	}
	return nil, nil
}

// isFutile tells whether to give up before the deadline. An unknown name may be a pod that is being replaced, so it is retried.
func (c *call) isFutile() bool {
	seemsFutile := !c.reached.Load() && !c.hasMetOutage && c.failures >= leastRounds*len(c.targets) && !c.anyFailedBy(outage, dropped, unknownHost)
	if seemsFutile && c.mayBeRestarting && !c.hasWarned {
		c.hasWarned = true
		c.logf(LevelWarn, "retrying until the timeout: %s", c.reasons())
	}
	return seemsFutile && !c.mayBeRestarting
}

// isTooLate tells whether an attempt at this time would be a retry that the request does not allow.
func (c *call) isTooLate(at instant) bool {
	return (c.failures > 0 || len(c.open) > 0) && c.repeatUntil != 0 && at >= c.repeatUntil
}

func (c *call) start(ctx context.Context, t *target) {
	if len(c.open) == maxOpenAttempts {
		c.drop(c.open[1]) // On a slow cluster, the oldest attempt is the first to get a response.
	}
	req, continued, finished := c.request, c.continued, c.finished
	// A load balancer drops connections too, and a probe at each drop could always take its one live node's turn.
	req.probesTLS = t.drops == 1
	var onContinue func()
	if wait := c.waitUntil - now(); wait > 0 {
		body := *req.body
		body.WaitMs = wait.Milliseconds()
		req.body = &body
		if wait > c.patience {
			onContinue = func() {
				select {
				case continued <- struct{}{}:
				default:
				}
			}
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	c.started++
	a := &attempt{target: t, cancel: cancel, lookup: lookupPlan{mayDefer: c.started < len(c.targets), patience: c.patience / 4}}
	c.open = append(c.open, a)
	c.queueCheck, c.hedgeAt = 0, now()+c.patience
	t.notBefore = now() + c.patience*time.Duration(len(c.targets))
	c.preferred.Store(int32((t.index + 1) % len(c.targets)))
	go func() {
		a.response, a.failure = c.send(context.WithValue(ctx, lookupPlanKey{}, &a.lookup), c.endpoints[t.index], req, onContinue)
		if a.lookup.usedLastAddress.Load() {
			c.transport.CloseIdleConnections() // so that the next request looks the name up again
		}
		select {
		case finished <- a:
		case <-ctx.Done():
		}
	}()
}

// drop returns whether the attempt was open.
func (c *call) drop(a *attempt) bool {
	a.cancel()
	for i := range c.open {
		if c.open[i] == a {
			c.open = append(c.open[:i], c.open[i+1:]...)
			return true
		}
	}
	return false
}

func (c *call) await(ctx context.Context, until instant) *response {
	timer := time.NewTimer(until - now())
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	case <-c.continued:
		c.expectSilence(firstQueueCheck)
	case a := <-c.finished:
		if wasOpen := c.drop(a); a.response != nil {
			preferred := a.target.index
			if a.lookup.usedLastAddress.Load() {
				preferred = (preferred + 1) % len(c.targets)
			}
			c.preferred.Store(int32(preferred))
			c.reached.Store(true)
			return a.response
		} else if wasOpen && a.failure.cause == deferred {
			a.target.notBefore, c.hedgeAt = now(), 0
		} else if wasOpen {
			isOutage := a.failure.cause == outage || a.failure.cause == dropped
			c.hasMetOutage = c.hasMetOutage || isOutage && (a.failure.status != 0 || c.queueCheck > 0)
			c.mayBeRestarting = c.mayBeRestarting || a.failure.mayBeRestarting
			// A plain port rejects a handshake or just closes it, depending on its random bytes.
			if a.failure.cause != dropped || a.target.failure.cause != wrongScheme {
				a.target.failure = *a.failure
			}
			if a.failure.cause == dropped {
				a.target.drops++
			}
			a.target.notBefore = now() + longest(backoff(c.failures/len(c.targets)), a.failure.retryAfter)
			c.failures++
			c.queueCheck, c.hedgeAt = 0, 0
		}
	}
	return nil
}

// expectSilence postpones hedging: a waiting acquire keeps its place in the queue only if it is not resent.
func (c *call) expectSilence(duration time.Duration) {
	c.queueCheck, c.hedgeAt = duration, shortest(now()+duration, c.waitUntil+c.patience)
}

// hasWaiters reads the lock. No waiters means that the node with our request is paused or cut off.
func (c *call) hasWaiters(ctx context.Context) bool {
	r, err := c.session.call(ctx, request{method: http.MethodGet, path: c.path, timeout: 3 * c.patience})
	return err != nil || r.status != http.StatusOK || r.Waiting > 0
}

func (c *call) anyFailedBy(causes ...cause) bool {
	for _, t := range c.targets {
		for _, wanted := range causes {
			if t.failure.cause == wanted {
				return true
			}
		}
	}
	return false
}

func (c *call) reasons() string {
	reasons := make([]string, len(c.targets))
	for _, t := range c.targets {
		reasons[t.index] = c.endpoints[t.index] + ": " + t.failure.why
	}
	return strings.Join(reasons, "; ")
}

// err is a plain outage unless every endpoint is wrong. Names that have led to the service before are not wrong.
func (c *call) err() error {
	if c.hasMetOutage || c.anyFailedBy(outage, dropped) || c.anyFailedBy(unknownHost) && c.reached.Load() {
		return unavailable("%s", c.reasons())
	}
	if !c.anyFailedBy(badCertificate, unknownHost, wrongScheme, notBaton) {
		return &Error{Kind: ErrDenied, Message: "endpoint " + c.reasons()}
	}
	first := notBaton
	for _, t := range c.targets {
		if t.index == 0 && t.failure.cause != wrongCredentials {
			first = t.failure.cause
		}
	}
	return endpointError(first, c.reasons())
}
