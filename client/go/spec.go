package baton

// Reads the expressions of robfig/cron, which gocron uses too, and translates them into the service's grammar.
// Text that means the same in both is kept, so that other clients' declarations of it do not conflict.
// So is text that robfig does not accept, such as L: a scheduler may have another parser.

import (
	"fmt"
	"math/bits"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const (
	secondField = iota
	minuteField
	hourField
	dayField
	monthField
	weekdayField
	fieldCount
)

const (
	oneDay   = 24 * time.Hour
	maxEvery = 366 * oneDay
)

// field describes one position of an expression.
type field struct {
	least, most int
	names       string // three letters for each value, with a space after them
}

var fields = [fieldCount]field{
	{0, 59, ""}, {0, 59, ""}, {0, 23, ""}, {1, 31, ""}, {1, 12, "jan feb mar apr may jun jul aug sep oct nov dec "}, {0, 6, "sun mon tue wed thu fri sat "},
}

var nicknames = map[string]string{
	"@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0", "@monthly": "0 0 1 * *",
	"@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
}

// spec is an expression with its time zone.
type spec struct {
	words    []string       // in the service's grammar, without the zone
	zoneName string         // empty for the host's zone
	zone     *time.Location // nil if this host does not know the zone
	every    time.Duration
	values   [fieldCount]uint64 // bit n: the value n. 0 for a field that robfig does not accept
	isAny    [fieldCount]bool   // an element is * or ? without a step above 1
}

// parseSpec returns the spec along with the error if only its zone is unknown.
func parseSpec(text, timezone string) (*spec, error) {
	s := &spec{words: strings.Fields(text), zoneName: timezone}
	zoneErr := s.parseZone()
	if err := s.parseWords(); err != nil {
		return nil, err
	}
	return s, zoneErr
}

func (s *spec) parseWords() error {
	switch count := len(s.words); {
	case strings.Contains(strings.Join(s.words, ""), ";"): // A list is in the service's grammar already.
		return nil
	case count == 2 && s.words[0] == "@every":
		return s.parseEvery()
	case count == 1 && nicknames[s.words[0]] != "":
		return s.parseFields(strings.Fields(nicknames[s.words[0]]))
	case count > 0 && (s.words[0][0] == '@' || s.words[0] == "DST=cron"):
		return nil
	case count == fieldCount-1 || count == fieldCount:
		return s.parseFields(s.words)
	}
	return fmt.Errorf("Cron must have 5 fields, or 6 with seconds first, not %d; write the omitted ones too", len(s.words))
}

// parseZone removes a prefix such as CRON_TZ=Europe/Berlin. As for robfig, it overrides the scheduler's zone.
func (s *spec) parseZone() (err error) {
	if len(s.words) > 0 {
		key, name, found := strings.Cut(s.words[0], "=")
		if found && (strings.EqualFold(key, "CRON_TZ") || strings.EqualFold(key, "TZ")) {
			s.words = s.words[1:]
			if name == "" {
				s.zoneName = "UTC"
			} else if name != "Local" { // which robfig takes for the scheduler's zone
				s.zoneName = name
			}
		}
	}
	if s.zoneName == "" || s.zoneName == "Local" {
		s.zoneName, s.zone = "", time.Local
		return nil
	}
	s.zone, err = loadZone(s.zoneName)
	return err
}

// parseEvery rounds as robfig does: down to whole seconds, but to at least one.
func (s *spec) parseEvery() error {
	period, err := time.ParseDuration(s.words[1])
	if err != nil {
		return nil // The service also knows days.
	}
	if s.every = longest(period.Truncate(time.Second), time.Second); s.every > maxEvery {
		return fmt.Errorf("the period of @every must be at most 366 days, not %v; use a cron expression", period)
	}
	s.words[1] = fmt.Sprintf("%ds", s.every/time.Second)
	return nil
}

// parseFields translates five or six words in place.
func (s *spec) parseFields(words []string) error {
	first := fieldCount - len(words)
	s.values[secondField] = 1
	for i, word := range words {
		if strings.Trim(word, ",") == "" {
			return fmt.Errorf("the field %q of Cron has no value", word)
		}
		words[i], s.values[first+i], s.isAny[first+i] = fields[first+i].parse(word)
		if first == secondField && (i == hourField || i == monthField) {
			words[i] = strings.ReplaceAll(words[i], "?", "*") // The service would suspect a year field.
		}
	}
	// Either day field is enough if both are restricted. For the service, one is unrestricted if it begins with * or ?.
	for _, f := range []int{dayField, weekdayField} {
		word := &words[f-first]
		if isWildcard(*word) && s.matchesEitherDay() {
			*word = fmt.Sprint(fields[f].least, "-", fields[f].most, (*word)[1:])
		} else if !isWildcard(*word) && s.isAny[f] {
			*word = "*"
		}
	}
	return nil
}

func (s *spec) matchesEitherDay() bool { return !s.isAny[dayField] && !s.isAny[weekdayField] }

func isWildcard(word string) bool { return word[0] == '*' || word[0] == '?' }

var (
	elementPattern = regexp.MustCompile(`^(?:([*?])(?:-[^/]*)?|(\+?\w+)(?:-(\+?\w+))?)(?:/(\+?\d+))?$`)
	numberPattern  = regexp.MustCompile(`\+\d+|\d{3,}`)
)

// parse returns the word unchanged, and no values, if robfig does not accept it.
func (f field) parse(word string) (translated string, values uint64, isAny bool) {
	elements := strings.FieldsFunc(word, func(r rune) bool { return r == ',' })
	for i, element := range elements {
		parts := elementPattern.FindStringSubmatch(element)
		if parts == nil {
			return word, 0, false
		}
		wildcard, from, to, stepText := parts[1], parts[2], parts[3], parts[4]
		first, last, step := f.least, f.most, 1
		if elements[i], _, _ = strings.Cut(element, "/"); wildcard != "" {
			elements[i] = wildcard
		} else if first = f.value(from); to != "" {
			last = f.value(to)
		} else if stepText == "" {
			last = first
		}
		if stepText != "" {
			// A step beyond the field's size selects the first value, as the size does.
			if step, _ = strconv.Atoi(stepText); step > f.most-f.least+1 {
				step = f.most - f.least + 1
				stepText = strconv.Itoa(step)
			}
			elements[i] += "/" + stepText
		}
		if first < f.least || last > f.most || first > last || step == 0 {
			return word, 0, false
		}
		for value := first; value <= last; value += step {
			values |= 1 << value
		}
		isAny = isAny || wildcard != "" && step == 1
	}
	shorten := func(number string) string { return strconv.Itoa(f.value(number)) }
	return numberPattern.ReplaceAllStringFunc(strings.Join(elements, ","), shorten), values, isAny
}

// value returns -1 for anything but a number or a name.
func (f field) value(text string) int {
	if number, err := strconv.Atoi(text); err == nil {
		return number
	}
	if at := strings.Index(f.names, strings.ToLower(text)+" "); len(text) == 3 && at >= 0 {
		return f.least + at/4
	}
	return -1
}

func (s *spec) has(field, value int) bool { return s.values[field]>>value&1 != 0 }

// needsDSTMarker tells whether a wildcard expression matches an hour that a clock change skips or repeats within a year.
// robfig follows the clock there. Without the marker, the service does so only for expressions that match all hours.
func (s *spec) needsDSTMarker(now time.Time) bool {
	n := len(s.words)
	if s.zone == nil || n < fieldCount-1 || bits.OnesCount64(s.values[hourField]) == 24 || !isWildcard(s.words[n-5]) && !isWildcard(s.words[n-4]) {
		return false
	}
	for at := now.Add(-oneDay).In(s.zone); at.Before(now.AddDate(1, 0, 0)); at = at.Add(oneDay) {
		_, before := at.Zone()
		if _, after := at.Add(oneDay).Zone(); after != before {
			_, change := at.ZoneBounds()
			earlier := shortest(time.Duration(before), time.Duration(after)) * time.Second
			if s.has(hourField, change.UTC().Add(earlier).Hour()) {
				return true
			}
		}
	}
	return false
}

// lastFiring returns the newest firing up to now, within 12 years.
func (s *spec) lastFiring(now time.Time) (planned time.Time, known bool) {
	if period := int64(s.every / time.Second); period != 0 {
		return time.Unix(now.Unix()/period*period, 0), true
	}
	for _, values := range s.values {
		if values == 0 || s.zone == nil {
			return planned, false
		}
	}
	limit := now.AddDate(-12, 0, 0)
	for at := now.Truncate(time.Second).In(s.zone); at.After(limit); at = at.Add(-time.Second) {
		hour, minute, second := at.Clock()
		isDay, isWeekday := s.has(dayField, at.Day()), s.has(weekdayField, int(at.Weekday()))
		switch {
		case !(isDay && isWeekday || s.matchesEitherDay() && (isDay || isWeekday)), !s.has(monthField, int(at.Month())), !s.has(hourField, hour):
			at = at.Add(-time.Duration(minute%30*60+second) * time.Second) // Some clocks change by half an hour.
		case !s.has(minuteField, minute):
			at = at.Add(-time.Duration(second) * time.Second)
		case s.has(secondField, second):
			return s.firstPass(at), true
		}
	}
	return planned, false
}

// firstPass gives a fixed time that the clock shows twice one name, as a timetable does.
func (s *spec) firstPass(at time.Time) time.Time {
	_, before := at.Add(-oneDay).Zone()
	_, after := at.Zone()
	first := at.Add(time.Duration(after-before) * time.Second)
	if _, offset := first.Zone(); after >= before || offset != before || bits.OnesCount64(s.values[hourField]) == 24 || s.needsDSTMarker(at) {
		return at
	}
	return first
}
