package platform

import (
	"errors"
	"strings"
	"testing"
	"time"
)

// times are the notations that clients send, beside what they mean.
var times = map[string]string{
	"2026-01-31T12:00:00.000Z":            "2026-01-31T12:00:00.000Z",
	"2026-01-31T12:00:00Z":                "2026-01-31T12:00:00.000Z",
	"2026-01-31t12:00:00z":                "2026-01-31T12:00:00.000Z",
	"2026-01-31T13:00:00.1239+01:00":      "2026-01-31T12:00:00.123Z",
	"2026-01-31T13:00:00,5+0100":          "2026-01-31T12:00:00.500Z",
	"2026-01-31T12:00:00.1234567890123Z":  "2026-01-31T12:00:00.123Z",
	"2026-01-31T13:00:00+01":              "2026-01-31T12:00:00.000Z",
	"2026-01-31T06:30:00-05:30":           "2026-01-31T12:00:00.000Z",
	"2026-01-31T12:00Z":                   "2026-01-31T12:00:00.000Z",
	"2026-01-31":                          "2026-01-31T00:00:00.000Z",
	"2024-02-29":                          "2024-02-29T00:00:00.000Z",
	"0000-01-01T00:00:00Z":                "0000-01-01T00:00:00.000Z",
	"9999-12-31T23:59:59.999999999-00:00": "9999-12-31T23:59:59.999Z",
	// Without a zone it is UTC.
	"2026-01-31T12:00":           "2026-01-31T12:00:00.000Z",
	"2026-01-31T12:00:00":        "2026-01-31T12:00:00.000Z",
	"2026-01-31T12:00:00.250":    "2026-01-31T12:00:00.250Z",
	"2026-01-31 12:00:00":        "2026-01-31T12:00:00.000Z",
	"2026-01-31 13:00:00 +0100":  "2026-01-31T12:00:00.000Z", // date "+%F %T %z"
	"2026-01-31 12:00:00.250 Z":  "2026-01-31T12:00:00.250Z",
	"2026-01-31T12:00:00.250 -0": "", // half an offset is none
	// A plus sign that was not escaped arrives as a blank.
	"2026-01-31T13:00:00 01:00":     "2026-01-31T12:00:00.000Z",
	"2026-01-31T13:00:00.000 0100":  "2026-01-31T12:00:00.000Z",
	"2026-01-31 13:00:00  0100":     "2026-01-31T12:00:00.000Z",
	"2026-01-31T12:00:00.000+00:00": "2026-01-31T12:00:00.000Z",
}

func TestTimes(t *testing.T) {
	for text, want := range times {
		got, err := ParseTime(text)
		if s := string(AppendTime(nil, got)); want != "" && (err != nil || s != want) {
			t.Errorf("%s = %s, %v, want %s", text, s, err, want)
		} else if want == "" && err == nil {
			t.Errorf("%s = %s", text, s)
		}
	}
}

// What is no time is refused with its place.
func TestWrongTimes(t *testing.T) {
	for text, want := range map[string]string{
		"":                            "byte 0, a year of 4 digits is missing",
		"yesterday":                   "byte 0, a year of 4 digits is missing",
		"12:00":                       "byte 0, a year",
		"1769860800":                  "byte 4, a hyphen is missing",
		"2026":                        "byte 4, a hyphen is missing",
		"31.01.2026":                  "byte 0, a year",
		"01/31/2026":                  "byte 0, a year",
		"2026-1-31":                   "byte 5, a month of 2 digits is missing",
		"2026-00-31":                  "byte 5, there is no such month",
		"2026-13-31":                  "byte 5, there is no such month",
		"2026-02-30":                  "byte 8, there is no such day",
		"2025-02-29":                  "byte 8, there is no such day",
		"2026-01-00":                  "byte 8, there is no such day",
		"2026-01-31+01:00":            "byte 10, the T between date and time is missing",
		"2026-01-31T":                 "byte 11, an hour",
		"2026-01-31T12":               "byte 13, a colon is missing",
		"2026-01-31T25:00:00Z":        "byte 11, there is no such hour",
		"2026-01-31T12:60:00Z":        "byte 14, there is no such minute",
		"2026-01-31T12:00:61Z":        "byte 17, there is no such second",
		"2026-01-31T12:00:00.Z":       "byte 20, a fraction is missing",
		"2026-01-31T12:00:00ZZ":       "byte 20, unexpected text follows the time",
		"2026-01-31T12:00:00 CET":     "byte 20, an offset in hours of 2 digits is missing",
		"2026-01-31T12:00:00CET":      "byte 19, a time zone such as Z or +01:00 is expected",
		"2026-01-31T12:00:00+19:00":   "byte 20, there is no such offset in hours",
		"2026-01-31T12:00:00+01:":     "byte 23, an offset in minutes",
		"9999-12-31T23:59:59-01:00":   "byte 0, there is no such year",
		"0000-01-01T00:00:00+01:00":   "byte 0, there is no such year",
		"2026-01-31T12:00:00\u221201": "byte 19, a time zone",
	} {
		got, err := ParseTime(text)
		if !errors.Is(err, ErrShape) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q = %v, %v, want %s", text, got, err, want)
		}
	}
}

// What RFC 3339 allows is read as Go's own reader has it, and what is read is written so
// that it is read again as the same.
func FuzzParseTime(f *testing.F) {
	for text := range times {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := ParseTime(text)
		if want, e := time.Parse(time.RFC3339Nano, text); e == nil && err == nil && !got.Equal(want) {
			t.Fatalf("%q = %v, want %v", text, got, want)
		}
		if err != nil {
			return
		}
		shown := string(AppendTime(nil, got))
		if again, err := ParseTime(shown); err != nil || !again.Equal(got.Truncate(time.Millisecond)) {
			t.Fatalf("%q = %v, shown as %s = %v, %v", text, got, shown, again, err)
		}
	})
}

func TestAppendTimeWritesUTCWithMilliseconds(t *testing.T) {
	for _, year := range []int{-1, 1, 1969, 2026, 10000} {
		for _, ns := range []int{0, 999_999, 7_000_000, 120_000_000, 999_999_999} {
			at := time.Date(year, 1, 1, 0, 30, 59, ns, time.FixedZone("", 3600))
			got := string(AppendTime([]byte("at "), at))
			if want := at.UTC().Format("at 2006-01-02T15:04:05.000Z07:00"); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	}
}
