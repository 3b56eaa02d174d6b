package baton

// The end of an error or a panic, as Job.ReportOutput sends it: masked, harmless as text, and within the limit of a message.

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"sort"
	"strings"
)

const minSecretLength = 4 // Shorter values, such as "1" or "no", occur in any text.

var (
	secretName = regexp.MustCompile(`(?i)PASS|PWD|SECRET|TOKEN|KEY`)
	shellName  = regexp.MustCompile(`^(OLD)?PWD$`)
	errorName  = regexp.MustCompile(`(Error|Exception)$`)
	valueLabel = regexp.MustCompile(`(?i)([\w-]{0,3}(?:PASS|PWD|SECRET|TOKEN|KEY)[\w-]{0,64})(=| = |::|[\\"']* *: *)|Bearer +`)
	quotedPart = regexp.MustCompile(`^(?:"(?:\\.|[^"\\\n])*|'(?:\\.|[^'\\\n])*)`)
	plainPart  = regexp.MustCompile(`^\S*`)
	pathStart  = regexp.MustCompile(`^["']?/`)
	// A password may hold an unescaped @ or /, unless what precedes the / is a port.
	urlPassword    = regexp.MustCompile(`(://[^\s/:]*:)(?:(?:\d*[^\s\d/@]|/)[^\s@]{0,256})?[^\s/]*@`)
	dsnPassword    = regexp.MustCompile(`(:)\S+(@(?:[\w-]*\(|(?:tcp)?/))`) // MySQL's user:password@tcp(host)/database
	escapeSequence = regexp.MustCompile(`\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b\n]*(?:\x07|\x1b\\))`)
	controlCode    = regexp.MustCompile(`[\x00-\x09\x0b-\x1f\x7f-\x9f\x{2028}-\x{202e}\x{2066}-\x{2069}]`)
)

func plainText(text string) string {
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.ToValidUTF8(text, "\uFFFD"))
	return strings.TrimSpace(controlCode.ReplaceAllString(escapeSequence.ReplaceAllString(text, ""), " "))
}

// PWD is the shell's directory, but also an ODBC password. Colons also follow the names of errors, as in KeyError: and PKey::Error.
func isHarmless(label, value string) bool {
	parts := valueLabel.FindStringSubmatch(label)
	name, separator := parts[1], parts[2]
	if shellName.MatchString(name) {
		return pathStart.MatchString(value)
	}
	return separator == "::" || (strings.Contains(separator, ":") && errorName.MatchString(name))
}

// A value ends at white space outside its opening quotes. It may hold the next label, so values can overlap.
func maskValues(text string) string {
	var kept strings.Builder
	end := 0
	for _, label := range valueLabel.FindAllStringIndex(text, -1) {
		start := label[1]
		rest := start + len(quotedPart.FindString(text[start:]))
		if rest < end || isHarmless(text[label[0]:start], text[start:]) {
			continue
		}
		if stop := rest + len(plainPart.FindString(text[rest:])); stop > start {
			if start > end {
				kept.WriteString(text[end:start] + "***")
			}
			end = stop
		}
	}
	return kept.String() + text[end:]
}

func maskSecrets(text string) string {
	var secrets []string
	for _, variable := range os.Environ() {
		if name, value, _ := strings.Cut(variable, "="); secretName.MatchString(name) && !shellName.MatchString(name) {
			value = plainText(value)
			secrets = append(append(secrets, value), strings.Split(value, "\n")...)
		}
	}
	sort.Slice(secrets, func(i, j int) bool { return len(secrets[i]) > len(secrets[j]) })
	for _, secret := range secrets {
		if len(secret) >= minSecretLength {
			text = strings.ReplaceAll(text, secret, "***")
		}
	}
	return maskValues(dsnPassword.ReplaceAllString(urlPassword.ReplaceAllString(text, "${1}***@"), "${1}***${2}"))
}

// lastLines returns the last lines that fit; only a long one is cut.
// Masking comes first, because a cut could split a secret.
func lastLines(text string) string {
	text = maskSecrets(plainText(text))
	start := len(text) - maxMessageBytes
	if start <= 0 {
		return text
	}
	if _, lines, _ := strings.Cut(text[start-1:], "\n"); len(lines) >= maxMessageBytes/2 {
		return lines
	}
	return strings.ToValidUTF8(text[start:], "")
}

// panicFrames lists the callers of the deferred function that calls it, outermost first, so that a cut keeps the place of the panic.
func panicFrames() string {
	const ownFrames = 3 // runtime.Callers, this function and the deferred one
	counters := make([]uintptr, 32)
	frames, trace := runtime.CallersFrames(counters[:runtime.Callers(ownFrames, counters)]), ""
	for more := true; more; {
		var frame runtime.Frame
		if frame, more = frames.Next(); !strings.HasPrefix(frame.Function, "runtime.") {
			trace = fmt.Sprintf("at %s (%s:%d)\n", frame.Function, frame.File, frame.Line) + trace
		}
	}
	return trace
}

// failure is the ending of a function that returned an error or panicked.
// The details may contain a password, so they leave the host only with ReportOutput.
func (l *Lock) failure(summary, details string) ending {
	if l.reportOutput {
		return ending{outcome: "failed", output: lastLines(details)}
	}
	return ending{outcome: "failed", message: summary}
}
