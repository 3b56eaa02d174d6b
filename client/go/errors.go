package baton

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
)

// The kinds of errors, for errors.Is.
var (
	// ErrInvalid is a bad argument or configuration. Retrying does not help, unless Error.EndpointError is set.
	ErrInvalid = errors.New("invalid argument")
	// ErrDenied means that the API token is missing, unknown or not allowed to take this lock.
	ErrDenied = errors.New("access denied")
	// ErrUnavailable means that the service gave no decision in time, or that Error.EndpointError is set. The function did not run.
	ErrUnavailable = errors.New("lock service unavailable")
	// ErrLockLost means that the lock was lost while the function ran.
	// Error.Code is "lock_lost", "revoked" or "deadline".
	ErrLockLost = errors.New("lock lost")
	// ErrSkipped is how Locker.Lock reports a skip. Client.Run returns a Result instead.
	ErrSkipped = errors.New("skipped")
)

// Error is the type of this package's errors.
type Error struct {
	Kind    error  // one of the Err variables
	Code    string // the service's error code, if it sent one
	Message string
	Err     error // for ErrLockLost: the function's own error, if any

	// EndpointError says why no endpoint led to the service: "certificate", "unknown_host", "wrong_scheme" or "not_baton".
	// That may be a mistake or an outage, so the error matches both ErrInvalid and ErrUnavailable. It is empty for any other error.
	EndpointError string
}

func (e *Error) Error() string {
	if e.EndpointError != "" {
		return e.Message
	}
	return e.Kind.Error() + ": " + e.Message
}

// Is matches e.Kind, and also ErrUnavailable if e.EndpointError is set.
func (e *Error) Is(target error) bool {
	return target == e.Kind || target == ErrUnavailable && e.EndpointError != ""
}

func (e *Error) Unwrap() error { return e.Err }

func invalid(format string, args ...any) error {
	return &Error{Kind: ErrInvalid, Message: fmt.Sprintf(format, args...)}
}

func endpointError(why cause, message string) error {
	return &Error{Kind: ErrInvalid, Message: message, EndpointError: string(why)}
}

func unavailable(format string, args ...any) error {
	return &Error{Kind: ErrUnavailable, Message: fmt.Sprintf(format, args...)}
}

// withoutControls also replaces invalid UTF-8.
func withoutControls(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}
