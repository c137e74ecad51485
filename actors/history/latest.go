package history

import (
	"bytes"
	"strings"
	"time"

	"dormouse/codec/filter"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/notation"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
)

// LatestFragment is the member of a mapping's alarm that has the newest value that raised it.
const LatestFragment = "dormouse_Latest"

// maxLatestText bounds a text in LatestFragment, in bytes.
const maxLatestText = 60

// RaiseByReading is Raise for a mapping's alarm. It also sets LatestFragment, unless latest is zero.
func (r *Recorder) RaiseByReading(at time.Time, a *series.Alarm, latest mapping.Reading, b *wire.Batch) error {
	_, _, err := r.raise(at, false, a, latest, MaxAlarms, b)
	return err
}

// withLatest returns the further members of an alarm with a reading as LatestFragment. They stay as
// they are if they have a newer reading of another path, or no room.
func withLatest(other []byte, latest mapping.Reading) []byte {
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
			dst, members = append(append(dst, value...), ','), members+1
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
	overtaken := oldPath != nil && !bytes.Equal(path, oldPath) && bytes.Compare(at, oldTime) < 0 // these times sort as texts
	if overtaken || members > platform.MaxMembers || len(dst) >= platform.MaxBody {
		return other
	}
	return append(dst, '}')
}

// pathAndTime returns these members of LatestFragment, as JSON.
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

// shortValue cuts a long text, and gives a float the digits that its measurement has.
func shortValue(v lwm2m.Value) lwm2m.Value {
	if v.Text() == "" {
		return notation.Stored(v)
	}
	text := changelog.BlankURLs(v.String()) // after the cut, nobody could tell a password in a URL
	if len(text) > maxLatestText {
		text = strings.ToValidUTF8(text[:maxLatestText], "") + "…"
	}
	return lwm2m.String(text)
}
