package baton

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const lookupPatience = 250 * time.Millisecond

// knownAddresses remembers where each name has led, for use when its lookup is slow or fails.
type knownAddresses struct {
	byName sync.Map // "host:port" to []string of "ip:port"
}

// acquireMark is a key in the context of an acquire.
type acquireMark struct{}

// dial connects to a "host:port". Without a known address, it waits for the lookup however long that takes.
// The address of a name that was removed may have passed to another machine, so an acquire does not use it.
func (k *knownAddresses) dial(ctx context.Context, dialer net.Dialer, network, name string, isAcquire bool) (net.Conn, error) {
	known, isKnown := k.byName.Load(name)
	byName, cancel := context.WithCancel(ctx)
	defer cancel()
	patience := time.AfterFunc(lookupPatience, func() {
		if isKnown {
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
	var lookup *net.DNSError
	isRemoved := errors.As(err, &lookup) && lookup.IsNotFound
	if err == nil || !isKnown || isResolved.Load() || isRemoved && isAcquire {
		return conn, err
	}
	patience.Stop()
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
