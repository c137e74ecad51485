package words

import (
	"math"
	"strconv"
	"strings"
	"time"
)

// thin is a narrow no-break space. It stands between thousands and before a unit.
const thin = "\u202f"

// minus is the typographic minus sign.
const minus = "−"

// Number formats an integer, with thin spaces from five digits on: 9999, 102 418.
func Number(n int64) string {
	digits := strconv.FormatInt(n, 10)
	digits, negative := strings.CutPrefix(digits, "-")
	if len(digits) > 4 {
		var b strings.Builder
		for i, d := range digits {
			if i > 0 && (len(digits)-i)%3 == 0 {
				b.WriteString(thin)
			}
			b.WriteRune(d)
		}
		digits = b.String()
	}
	if negative {
		return minus + digits
	}
	return digits
}

// Count formats a number with its noun: 1 device, 2 devices. The plural is made with an s.
func Count(n int64, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return Number(n) + " " + noun
}

// Bytes formats a size in decimal units: 48 B, 1.2 MB.
func Bytes(n int64) string {
	if n < 1000 {
		return strconv.FormatInt(n, 10) + " B"
	}
	v := float64(n)
	unit := -1
	for v >= 999.5 && unit < 3 {
		v = v / 1000
		unit++
	}
	digits := 0
	if v < 9.95 {
		digits = 1
	}
	return strconv.FormatFloat(v, 'f', digits, 64) + " " + [...]string{"kB", "MB", "GB", "TB"}[unit]
}

// Duration formats d in one unit, or in two if the first is small: 48 s, 18 min, 3 h 20 min, 5 days.
func Duration(d time.Duration) string {
	if d < 0 {
		d = -d
	}
	switch {
	case d < time.Second:
		return strconv.FormatInt(d.Milliseconds(), 10) + " ms"
	case d < 2*time.Minute:
		return strconv.FormatInt(int64(math.Round(d.Seconds())), 10) + " s"
	case d < 2*time.Hour:
		return strconv.FormatInt(int64(math.Round(d.Minutes())), 10) + " min"
	case d < 10*time.Hour:
		minutes := int64(math.Round(d.Minutes()/10)) * 10
		if minutes%60 == 0 {
			return strconv.FormatInt(minutes/60, 10) + " h"
		}
		return strconv.FormatInt(minutes/60, 10) + " h " + strconv.FormatInt(minutes%60, 10) + " min"
	case d < 48*time.Hour:
		return strconv.FormatInt(int64(math.Round(d.Hours())), 10) + " h"
	}
	return strconv.FormatInt(int64(math.Round(d.Hours()/24)), 10) + " days"
}
