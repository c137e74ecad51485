package mail

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/util/timing"
	"dormouse/node/service/dataout/feed"
)

// These constants limit the size of a summary of alarms.
const (
	maxNamed        = 10   // alarms that are listed individually
	maxCountedTypes = 1000 // alarm types that are counted separately; further types share one count
	maxNameLength   = 120  // characters of an alarm type or a device name
	maxTextLength   = 400  // characters of an alarm's text
)

// event is what happened to an alarm: it was raised, repeated or cleared. A summary lists alarms in
// that order.
type event int

const (
	raised   event = iota
	repeated       // raised again, changed or reopened; messages do not distinguish these cases
	cleared
)

var eventNames = [...]string{"raised", "repeated", "cleared"}

// counts holds the numbers of raised, repeated and cleared alarms, indexed by event.
type counts [len(eventNames)]int

func (c counts) sum() int { return c[raised] + c[repeated] + c[cleared] }

// alarm holds the details of one alarm that an email shows. In a summary, each of its texts has been
// reduced to a single line.
type alarm struct {
	ID, Type, Text, Severity, Status string
	Count                            uint64
	Source                           struct{ Name string }

	event     event
	isDeleted bool
	device    ids.Object
	endpoint  string
	time      time.Time // when the alarm changed
	// attributes are those that the device had when the subscription selected it. Without a selection, the field is nil.
	attributes *attributes.Set
}

// summary accumulates the alarm messages for one email. Its size is limited, regardless of how many
// messages it counts. The zero value is an empty summary.
type summary struct {
	total       counts
	bySeverity  map[string]counts
	byType      map[string]counts
	first, last time.Time
	named       []alarm

	gaps           int
	gapFrom, gapTo time.Time
	restored       time.Time // when the server was restored from a backup; zero if no gap has that reason
	isTest         bool

	attributes map[ids.Object]attributes.Set // of the devices of the named alarms
}

// messages returns the number of alarm and gap messages that the summary reports.
func (s *summary) messages() int { return s.total.sum() + s.gaps }

// add adds a message to the summary. The deletion of an open alarm counts as clearing it, and other
// deletions are ignored. Updates of an acknowledged alarm are also ignored until it is cleared, because
// somebody already knows about that alarm.
func (s *summary) add(m *feed.Message) {
	var a alarm
	switch {
	case m.Type == feed.TypeTest:
		s.isTest = true
		return
	case m.Action == changelog.Deleted:
		if !parseAlarm(m.Data, &a) || a.Status != "CLEARED" { // only the deletion of an open alarm contains the alarm, with status CLEARED
			return
		}
		a.event = cleared
		a.isDeleted = true
	case m.Kind != changelog.Alarms || m.Type == feed.TypeUnreadable || !parseAlarm(m.Data, &a):
		s.addGap(m)
		return
	case m.Action == changelog.Created:
		a.event = raised
	case a.Status == "CLEARED":
		a.event = cleared
	case a.Status == "ACKNOWLEDGED":
		return
	default:
		a.event = repeated
	}
	a.device = m.Device
	a.endpoint = m.Endpoint
	a.time = m.Time
	a.attributes = m.Attributes
	a.Type = oneLine(a.Type, maxNameLength)
	s.count(&a)
	s.listAlarm(a)
}

// parseAlarm decodes an alarm's JSON into a, and reports whether it succeeded. It matches field names
// case-sensitively, because encoding/json would otherwise mistake a user's fragment "Status" for the
// alarm's status.
func parseAlarm(data []byte, a *alarm) bool {
	var members map[string]json.RawMessage
	if json.Unmarshal(data, &members) != nil {
		return false
	}
	for name, field := range map[string]any{"id": &a.ID, "type": &a.Type, "text": &a.Text, "severity": &a.Severity, "status": &a.Status, "count": &a.Count, "source": &a.Source} {
		if json.Unmarshal(members[name], field) != nil {
			return false
		}
	}
	return true
}

func (s *summary) addGap(m *feed.Message) {
	gap := struct {
		From, To time.Time
		Reason   string
	}{From: m.Time, To: m.Time}
	if m.Type == feed.TypeGap {
		_ = json.Unmarshal(m.Data, &gap) // if this fails, the message's own time is used
	}
	if gap.Reason == changelog.Restored.String() {
		s.restored = timing.Max(s.restored, gap.To)
	}
	s.gaps++
	widen(&s.gapFrom, &s.gapTo, gap.From)
	widen(&s.gapFrom, &s.gapTo, gap.To)
}

// widen extends the time range between *from and *to so that it includes t.
func widen(from, to *time.Time, t time.Time) {
	if from.IsZero() || t.Before(*from) {
		*from = t
	}
	*to = timing.Max(*to, t)
}

// count adds an alarm to the summary's totals, to its counts by severity and by type, and to its time
// range.
func (s *summary) count(a *alarm) {
	if s.byType == nil {
		s.byType = map[string]counts{}
		s.bySeverity = map[string]counts{}
	}
	increment := func(in map[string]counts, key string) {
		c := in[key]
		c[a.event]++
		in[key] = c
	}
	s.total[a.event]++
	increment(s.bySeverity, a.Severity)
	if _, known := s.byType[a.Type]; known || len(s.byType) < maxCountedTypes {
		increment(s.byType, a.Type)
	}
	widen(&s.first, &s.last, a.time)
}

// listAlarm adds an alarm to the list of alarms that the email describes individually. The list is sorted by event
// (raised, repeated, cleared) and then by time, and keeps only its first maxNamed entries. If the alarm is
// already listed, its entry is updated.
func (s *summary) listAlarm(a alarm) {
	if i := slices.IndexFunc(s.named, func(b alarm) bool { return b.ID == a.ID }); i >= 0 {
		old := s.named[i]
		if old.event == raised || old.event == a.event {
			a.event = old.event
			a.time = old.time
		}
		s.named = slices.Delete(s.named, i, i+1)
	}
	i, _ := slices.BinarySearchFunc(s.named, a, func(b, a alarm) int {
		return cmp.Or(cmp.Compare(b.event, a.event), b.time.Compare(a.time), -1)
	})
	if i < maxNamed {
		a.Text = oneLine(a.Text, maxTextLength)
		a.Source.Name = oneLine(a.Source.Name, maxNameLength)
		a.endpoint = oneLine(a.endpoint, maxNameLength)
		s.named = slices.Insert(s.named, i, a)
		s.named = s.named[:min(len(s.named), maxNamed)]
	}
}

// oneLine returns text as a single line, truncated with "…" after length characters. It replaces white
// space with spaces, and unprintable characters, including those that change the writing direction,
// with U+FFFD.
func oneLine(text string, length int) string {
	var line strings.Builder
	for _, r := range text {
		length--
		switch {
		case length < 0:
			return line.String() + "…"
		case unicode.IsSpace(r):
			r = ' '
		case !unicode.IsPrint(r):
			r = utf8.RuneError
		}
		line.WriteRune(r)
	}
	return line.String()
}
