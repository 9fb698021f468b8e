package pacemaker

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const day = 24 * time.Hour

// maxDuration keeps sums of durations from overflowing.
const maxDuration = 3650 * day

var durationUnits = map[string]time.Duration{
	"": time.Second, "s": time.Second, "sec": time.Second, "ms": time.Millisecond, "msec": time.Millisecond,
	"us": time.Microsecond, "usec": time.Microsecond, "m": time.Minute, "min": time.Minute, "h": time.Hour, "hr": time.Hour,
}

var isoDuration = regexp.MustCompile(`^p(?:(\d+)y)?(?:(\d+)m)?(?:(\d+)w)?(?:(\d+)d)?(?:t(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?)?$`)

// parseDuration reads Pacemaker's times: a number of seconds, a number with a unit, or an ISO 8601 duration such as PT5M.
func parseDuration(s string) (time.Duration, bool) {
	s = strings.ToLower(strings.TrimSpace(s))
	if parts := isoDuration.FindStringSubmatch(s); parts != nil {
		var sum time.Duration
		for i, unit := range []time.Duration{365 * day, 30 * day, 7 * day, day, time.Hour, time.Minute, time.Second} {
			d, ok := multiple("0"+parts[i+1], unit)
			if !ok {
				return 0, false
			}
			sum += d
		}
		return sum, strings.ContainsAny(s, "0123456789")
	}
	digits := strings.TrimRight(s, "abcdefghijklmnopqrstuvwxyz ")
	unit, ok := durationUnits[strings.TrimSpace(s[len(digits):])]
	if !ok {
		return 0, false
	}
	return multiple(digits, unit)
}

func multiple(digits string, unit time.Duration) (time.Duration, bool) {
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || n < 0 || n > int64(maxDuration/unit) {
		return 0, false
	}
	return (time.Duration(n) * unit).Truncate(time.Millisecond), true
}

func seconds(d time.Duration) *metav1.Duration { return &metav1.Duration{Duration: d} }
