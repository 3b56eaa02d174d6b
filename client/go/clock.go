package baton

import (
	"context"
	"crypto/rand"
	"math"
	"time"
)

// instant is a reading of now, which is monotonic.
type instant = time.Duration

const never instant = math.MaxInt64

// instantOf converts a time of the wall clock. One that is over a year ahead counts as a year ahead, so that the sum cannot overflow.
func instantOf(wall time.Time) instant {
	const year = 366 * 24 * time.Hour
	return now() + shortest(time.Until(wall), year)
}

func shortest(a, b time.Duration) time.Duration {
	if a < b {
		return a
	}
	return b
}

func longest(a, b time.Duration) time.Duration { return -shortest(-a, -b) }

// sleep returns whether ctx is still alive.
func sleep(ctx context.Context, duration time.Duration) bool {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// jitter is random and below limit. Before Go 1.20, math/rand gives every host the same sequence.
func jitter(limit time.Duration) time.Duration {
	var random [1]byte
	_, _ = rand.Read(random[:])
	return limit / 256 * time.Duration(random[0])
}

// backoff grows from 0.1 s to about 2 s.
func backoff(failures int) time.Duration {
	pause := 2 * time.Second
	if failures < 5 {
		pause = 100 * time.Millisecond << failures
	}
	return pause/2 + jitter(pause)
}

var start = time.Now()

func sinceStart() instant { return time.Since(start) }
