package baton

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// knownAddresses remembers where each name has led, for use when its lookup is slow or fails.
type knownAddresses struct {
	byName sync.Map // "host:port" to []string of "ip:port"
}

// lookupPlan connects an attempt with its dial. It is in the request's context, under the key lookupPlanKey{}.
type lookupPlan struct {
	mayDefer        bool // the call has endpoints that it has not asked yet, and they come before a last known address
	patience        time.Duration
	usedLastAddress atomic.Bool
}

type lookupPlanKey struct{}

var errDeferred = errors.New("the lookup of the host name failed")

// dial connects to a "host:port". If it may not defer and knows no address, it waits for the lookup however long that takes.
func (k *knownAddresses) dial(ctx context.Context, dialer net.Dialer, network, name string, plan *lookupPlan) (net.Conn, error) {
	known, isKnown := k.byName.Load(name)
	_, notNumeric := netip.ParseAddrPort(name)
	canGiveUp := notNumeric != nil && (isKnown || plan.mayDefer)
	byName, cancel := context.WithCancel(ctx)
	defer cancel()
	patience := time.AfterFunc(plan.patience, func() {
		if canGiveUp {
			cancel()
			k.refresh(name)
		}
	})
	defer patience.Stop()

	var isResolved atomic.Bool
	watched := dialer
	watched.Control = func(string, string, syscall.RawConn) error { // runs after the lookup, for each address
		if patience.Stop() {
			isResolved.Store(true)
		}
		return nil
	}
	conn, err := watched.DialContext(byName, network, name)
	if err == nil {
		k.byName.Store(name, []string{conn.RemoteAddr().String()})
	}
	if err == nil || !canGiveUp || isResolved.Load() {
		return conn, err
	}
	patience.Stop()
	if plan.mayDefer {
		return nil, errDeferred
	}
	plan.usedLastAddress.Store(true)
	return dialFirst(ctx, dialer, network, known.([]string))
}

// refresh waits for a lookup, so that a slow name service can still move a name. Package net merges simultaneous lookups.
func (k *knownAddresses) refresh(name string) {
	host, port, _ := net.SplitHostPort(name)
	addresses, err := net.DefaultResolver.LookupIPAddr(context.Background(), host)
	if err != nil || len(addresses) == 0 {
		return
	}
	found := make([]string, len(addresses))
	for i, address := range addresses {
		found[i] = net.JoinHostPort(address.String(), port)
	}
	k.byName.Store(name, found)
}

// dialFirst returns a connection to the first address that accepts one. The addresses share the dialer's timeout.
func dialFirst(ctx context.Context, dialer net.Dialer, network string, addresses []string) (conn net.Conn, err error) {
	dialer.Timeout /= time.Duration(len(addresses))
	for _, address := range addresses {
		if conn, err = dialer.DialContext(ctx, network, address); err == nil {
			break
		}
	}
	return conn, err
}
