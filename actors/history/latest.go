package history

import (
	"bytes"
	"strings"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/notation"
)

// LatestFragment is the name of the JSON field in which an alarm holds the most recent resource value that triggered
// it.
const LatestFragment = "dormouse_Latest"

// maxLatestText is the maximum length in bytes of a string value in LatestFragment.
const maxLatestText = 60

// RaiseByReading raises an alarm that was triggered by a resource value, at the given server time. If the triggering
// reading is set, it is stored in the alarm's [LatestFragment] field. Unlike [Recorder.Raise], it gives an open alarm
// of a lower severity the severity, the status and the text of a.
func (r *Recorder) RaiseByReading(at time.Time, a *series.Alarm, latest devicetype.Reading, b *wire.Batch) error {
	if err := r.admitReport(at.UnixMilli(), b); err != nil {
		return err
	}
	_, _, err := r.raise(at, false, a, &latest, MaxAlarms, b)
	return err
}

// withLatest returns an alarm's JSON fields with [LatestFragment] set to the reading that triggered the alarm. It
// returns them unchanged if they hold a newer reading of another resource, or if the result would be too large.
func withLatest(other []byte, latest devicetype.Reading) []byte {
	if latest.At.IsZero() {
		return other
	}
	const usualSize = 128
	dst := append(make([]byte, 0, len(other)+usualSize), '{')
	var before []byte
	members := 1
	filter.Members(other, func(name, value []byte) bool {
		if string(name) == LatestFragment {
			before = value
		} else {
			dst = append(append(append(dst, '"'), name...), `":`...)
			dst = append(append(dst, value...), ',')
			members++
		}
		return true
	})
	dst = append(dst, `"`+LatestFragment+`":`...)
	start := len(dst)
	dst = latest.Path.AppendTo(append(dst, `{"path":"`...))
	dst = platform.AppendValue(append(dst, `","value":`...), shortValue(latest.Value))
	dst = append(platform.AppendTime(append(dst, `,"time":"`...), latest.At), `"}`...)
	oldPath, oldTime := pathAndTime(before)
	path, at := pathAndTime(dst[start:])
	overtaken := oldPath != nil && !bytes.Equal(path, oldPath) && bytes.Compare(at, oldTime) < 0 // these timestamps sort correctly as text
	if overtaken || members > platform.MaxMembers || len(dst) >= platform.MaxBody {
		return other
	}
	return append(dst, '}')
}

// pathAndTime returns the raw JSON values of the "path" and "time" fields of a LatestFragment.
func pathAndTime(fragment []byte) (path, at []byte) {
	filter.Members(fragment, func(name, value []byte) bool {
		switch string(name) {
		case "path":
			path = value
		case "time":
			at = value
		}
		return true
	})
	return path, at
}

// shortValue prepares a value for LatestFragment. It redacts passwords in URLs, truncates long text,
// and rounds a float to the precision with which measurements are stored.
func shortValue(v lwm2m.Value) lwm2m.Value {
	if v.Text() == "" {
		return notation.Stored(v)
	}
	text := changelog.BlankURLs(v.String()) // redact first: a truncated URL might not be recognized
	if len(text) > maxLatestText {
		text = strings.ToValidUTF8(text[:maxLatestText], "") + "…"
	}
	return lwm2m.String(text)
}
