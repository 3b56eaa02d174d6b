// Package baton runs a scheduled function on one host only, using the baton lock service.
//
// Client.Run guards a function. JobWrapper and Locker connect robfig/cron and gocron without importing them.
package baton

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"log"
	"net"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"
)

// Level is the severity of a log line. Its values are those of slog.Level.
type Level int

// The levels that Config.Log receives.
const (
	LevelDebug Level = -4
	LevelWarn  Level = 4
	LevelError Level = 8
)

// Config configures a Client. Every field is optional.
type Config struct {
	// Endpoints are the nodes' URLs. Default: BATON_ENDPOINT (comma-separated), or http://127.0.0.1:7420.
	Endpoints []string
	// Holder is the name that peers see. Only Job.EachHost needs a unique one. Default: BATON_HOLDER, or the host name.
	Holder string
	// Token is the API token.
	Token Secret
	// TokenFile holds the API token, and is read for each request. Default: BATON_TOKEN_FILE.
	TokenFile string
	// CAFile replaces the system's CAs, and is read for each run. Default: BATON_CA_FILE.
	CAFile string
	// Timeout limits one request, over all endpoints and retries. Default: BATON_TIMEOUT, or 10 s.
	Timeout time.Duration
	// Log may be called concurrently. Default: warnings and errors go to package log.
	Log func(level Level, line string)
}

// Secret is a string that is redacted when it is printed or marshalled.
type Secret string

// Format implements fmt.Formatter.
func (Secret) Format(state fmt.State, _ rune) { fmt.Fprint(state, "[redacted]") }

// MarshalText implements encoding.TextMarshaler.
func (Secret) MarshalText() ([]byte, error) { return []byte("[redacted]"), nil }

// Client is safe for concurrent use. It holds no connection between runs, so it needs no Close.
type Client struct {
	endpoints []string
	preferred atomic.Int32 // index of the endpoint that responded last
	reached   atomic.Bool  // some endpoint has been the service
	addresses knownAddresses
	holder    string
	timeout   time.Duration
	token     func() string
	roots     func() *x509.CertPool
	log       func(Level, string)
}

// New validates the configuration without connecting. Its errors match ErrInvalid.
func New(config Config) (*Client, error) {
	client := &Client{holder: setting(config.Holder, "BATON_HOLDER"), log: config.Log}
	if client.holder == "" {
		client.holder, _ = os.Hostname()
	}
	if !isWord(client.holder, 256) {
		return nil, invalid("holder %q must be 1 to 256 printable ASCII characters without spaces", client.holder)
	}
	caFile, scheme := setting(config.CAFile, "BATON_CA_FILE"), "http"
	if caFile != "" {
		scheme = "https"
	}
	var err error
	if client.endpoints, err = parseEndpoints(config.Endpoints, scheme); err != nil {
		return nil, err
	}
	if client.timeout, err = timeoutOf(config); err != nil {
		return nil, err
	}
	if client.token, err = tokenOf(config); err != nil {
		return nil, err
	}
	if client.roots, err = reloading("CA file", caFile, parseCAs); err != nil {
		return nil, err
	}
	return client, nil
}

func (c *Client) logf(level Level, format string, args ...any) {
	line := withoutControls(fmt.Sprintf(format, args...))
	if c.log != nil {
		c.log(level, line)
	} else if level >= LevelWarn {
		log.Print("baton: ", line)
	}
}

func setting(value, variable string) string {
	if value != "" {
		return value
	}
	return trim(os.Getenv(variable))
}

// trim removes the byte order mark and the white space that an editor may have left around a value.
func trim(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return r == '\ufeff' || unicode.IsSpace(r) })
}

func isWord(text string, limit int) bool {
	return text != "" && len(text) <= limit && strings.IndexFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) < 0
}

func parseEndpoints(list []string, scheme string) ([]string, error) {
	joined := strings.Join(list, ",")
	if len(list) == 0 {
		if joined = setting("", "BATON_ENDPOINT"); joined == "" {
			joined = "http://127.0.0.1:7420"
		}
	}
	if strings.Contains(joined, "@") {
		return nil, invalid("an endpoint must not contain credentials; use Token or TokenFile")
	}
	endpoints := strings.Split(joined, ",")
	for i, text := range endpoints {
		var ok bool
		if endpoints[i], ok = parseEndpoint(strings.TrimSpace(text), scheme); !ok {
			shown, _, _ := strings.Cut(text, "?")
			return nil, invalid("endpoint %q is not an http or https URL such as http://10.0.0.1:7420", shown)
		}
	}
	return endpoints, nil
}

var (
	mistypedScheme = regexp.MustCompile(`(?i)^https?(:/[^/]|//)`) // would be taken for a host named "http"
	hostAndPort    = regexp.MustCompile(`^([\pL\pM\d_.-]+|\[.+\])(:(0*[1-9]\d*)?)?$`)
)

// parseEndpoint accepts a URL, or a host with an optional port, which gets the given scheme.
func parseEndpoint(text, scheme string) (string, bool) {
	if mistypedScheme.MatchString(text) {
		return "", false
	}
	hasScheme := strings.Contains(text, "://")
	if !hasScheme {
		text = scheme + "://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || !hostAndPort.MatchString(u.Host) || strings.ContainsAny(text, "?# ") {
		return "", false
	}
	if u.Port() != "" {
		_, err = strconv.ParseUint(u.Port(), 10, 16)
	} else if !hasScheme {
		u.Host = net.JoinHostPort(u.Hostname(), "7420")
	}
	return strings.TrimRight(u.String(), "/"), err == nil
}

func timeoutOf(config Config) (time.Duration, error) {
	timeout, text := config.Timeout, setting("", "BATON_TIMEOUT")
	if timeout == 0 && text == "" {
		return 10 * time.Second, nil
	}
	if timeout == 0 {
		timeout, _ = time.ParseDuration(text)
	}
	if timeout < time.Millisecond || timeout > 24*time.Hour {
		return 0, invalid("Timeout or BATON_TIMEOUT must be a duration from 1ms to 24h, such as 10s")
	}
	return timeout, nil
}

func tokenOf(config Config) (func() string, error) {
	if config.Token == "" {
		return reloading("token file", setting(config.TokenFile, "BATON_TOKEN_FILE"), parseTokenFile)
	}
	if config.TokenFile != "" {
		return nil, invalid("set either Token or TokenFile, not both")
	}
	token, problem := parseToken([]byte(config.Token))
	if problem != "" {
		return nil, invalid("the token %s", problem)
	}
	return func() string { return token }, nil
}

func parseToken(content []byte) (token, problem string) {
	token = trim(string(content))
	if !isWord(token, 4096) {
		return "", "must be one word of 1 to 4096 printable ASCII characters"
	}
	return token, ""
}

func parseTokenFile(content []byte) (token, problem string) {
	if token, problem = parseToken(content); problem != "" {
		problem += ": write only the secret, and save the file as UTF-8"
	}
	return token, problem
}

func parseCAs(content []byte) (pool *x509.CertPool, problem string) {
	content = bytes.ReplaceAll(content, []byte("\ufeff"), nil) // each part of a bundle may have a byte order mark
	if pool = x509.NewCertPool(); !pool.AppendCertsFromPEM(content) {
		return nil, "contains no PEM certificate"
	}
	return pool, ""
}

// reloading reads a file now and on each call, so that it can be rotated.
// A pipe or a half-written file yields the last good value.
func reloading[T any](what, path string, parse func([]byte) (T, string)) (func() T, error) {
	var mutex sync.Mutex
	var value T
	load := func() error {
		content, err := os.ReadFile(path)
		if err != nil {
			return invalid("cannot read the %s: %v", what, err)
		}
		parsed, problem := parse(content)
		if problem != "" {
			return invalid("the %s %s %s", what, path, problem)
		}
		value = parsed
		return nil
	}
	if path == "" {
		return func() T { return value }, nil
	}
	return func() T {
		mutex.Lock()
		defer mutex.Unlock()
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			_ = load()
		}
		return value
	}, load()
}
