package human

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

// Duration formats d briefly, in one unit or in two if the first is small: 48 s, 18 min, 3 h 20 min, 5 days.
func Duration(d time.Duration) string {
	d = d.Abs()
	switch {
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 2*time.Minute:
		return fmt.Sprintf("%.0f s", math.Round(d.Seconds()))
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0f min", math.Round(d.Minutes()))
	case d < 10*time.Hour:
		minutes := d.Round(10*time.Minute) / time.Minute
		return strings.TrimSuffix(fmt.Sprintf("%d h %d min", minutes/60, minutes%60), " 0 min")
	case d < 2*day:
		return fmt.Sprintf("%.0f h", math.Round(d.Hours()))
	}
	return fmt.Sprintf("%.0f days", math.Round(d.Hours()/24))
}

// spelledUnits lists the units that sentences spell out, from the largest to the smallest.
var spelledUnits = [...]struct {
	length time.Duration
	name   string
}{{day, "day"}, {time.Hour, "hour"}, {time.Minute, "minute"}, {time.Second, "second"}}

// ExactDuration spells out d in the largest unit that divides it evenly, such as "90 minutes".
func ExactDuration(d time.Duration) string {
	for _, u := range spelledUnits {
		if d != 0 && d%u.length == 0 {
			return Count(int64(d/u.length), u.name)
		}
	}
	return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) + " seconds"
}

// RoughDuration spells out d, rounded down to the largest unit that fits into it at least twice, such as
// "23 hours".
func RoughDuration(d time.Duration) string {
	for _, u := range spelledUnits {
		if d >= 2*u.length {
			return ExactDuration(d.Truncate(u.length))
		}
	}
	return ExactDuration(d.Truncate(time.Second))
}

// SingleUnitDuration formats a whole number of seconds in the largest unit that divides it evenly, such as
// "90m" or "1d".
func SingleUnitDuration(d time.Duration) string {
	for _, u := range spelledUnits {
		if d%u.length == 0 {
			return fmt.Sprintf("%d%.1s", d/u.length, u.name)
		}
	}
	return d.String()
}

// CompactDuration formats d as time.Duration does, but without trailing zero units: "2h" instead of "2h0m0s".
func CompactDuration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// StoredDuration formats d in a form that every release can parse. That is the form of CompactDuration,
// or one like "7d" for a whole number of days from two days on.
func StoredDuration(d time.Duration) string {
	if d > day && d%day == 0 {
		return fmt.Sprintf("%dd", d/day)
	}
	return CompactDuration(d)
}
