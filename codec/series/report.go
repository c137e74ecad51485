package series

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/wire"
)

// Report holds the fields that stored events and alarms have in common.
type Report struct {
	Type, Text string
	Created    time.Time // according to the server's clock
	Updated    time.Time
	Other      []byte // additional fields as one JSON object; nil if there are none
}

// Event is the stored record of a device's event. The event's time and device are part of its Key.
type Event struct {
	Report
	File *File // the attached file; nil if there is none
	// Cause is a hash of the resource value that caused the event, including its path and device
	// timestamp, or 0 if there is none.
	Cause uint64
	// Arrived is when the event's data arrived, if it had to wait before it was stored. It decides which subscriptions the
	// event belongs to, so it is set only while the change log keeps the former facts of devices.
	Arrived time.Time
}

// Arrival returns when the event's data reached the server.
func (e *Event) Arrival() time.Time { return cmp.Or(e.Arrived, e.Created) }

// File holds the metadata of the file attached to an event.
type File struct {
	Name, Type string
	Size       int64
	Upload     uint64 // identifies the file's content in wire.ClassBytes
}

// Severity is the severity of an alarm. Its numeric values are stored, so they must not change.
type Severity uint8

// The alarm severities, from most to least severe.
const (
	Critical Severity = iota + 1
	Major
	Minor
	Warning
)

// Severities lists the API names of the alarm severities, starting with Critical.
var Severities = []string{"CRITICAL", "MAJOR", "MINOR", "WARNING"}

func (s Severity) String() string { return nameOf(Severities, int(s)) }

// ParseSeverity returns the Severity with the given upper-case API name, or false if the name is
// unknown.
func ParseSeverity(name string) (Severity, bool) {
	i := slices.Index(Severities, name) + 1
	return Severity(i), i > 0
}

// Status is the status of an alarm. Its numeric values are stored, so they must not change.
type Status uint8

// The possible statuses of an alarm.
const (
	Active Status = iota + 1
	Acknowledged
	Cleared
)

// Statuses lists the API names of the alarm statuses, starting with Active.
var Statuses = []string{"ACTIVE", "ACKNOWLEDGED", "CLEARED"}

func (s Status) String() string { return nameOf(Statuses, int(s)) }

// ParseStatus returns the Status with the given upper-case API name, or false if the name is unknown.
func ParseStatus(name string) (Status, bool) {
	i := slices.Index(Statuses, name) + 1
	return Status(i), i > 0
}

func nameOf(names []string, i int) string {
	if i < 1 || i > len(names) {
		return fmt.Sprintf("unknown %d", i)
	}
	return names[i-1]
}

// Alarm is the stored record of a device's open or cleared alarm.
type Alarm struct {
	Report
	Severity Severity
	Status   Status
	Count    uint64 // the number of times that the alarm was raised
	First    Key    // the key of the first occurrence, which is also the alarm's ID
	Time     int64  // when the alarm was last raised, in Unix milliseconds

	Announced Announced
	// Earliest is the time of an occurrence that lies before First but was reported later, in Unix milliseconds. It is
	// 0 if no such occurrence has been reported.
	Earliest int64
	// Recurred is when the server last learned of a further occurrence. It decides which subscriptions the alarm belongs to,
	// so it is set only while the change log keeps the former facts of devices.
	Recurred time.Time
}

// FirstOccurrence returns the time of the alarm's earliest occurrence.
func (a *Alarm) FirstOccurrence() time.Time {
	return time.UnixMilli(cmp.Or(a.Earliest, a.First.Time)).UTC()
}

// reportVersion is the first byte of every record in wire.ClassReport. The second byte is the record's
// type.
const reportVersion = 1

const (
	isEvent byte = iota + 1
	isAlarm
	isMoved // a pointer from an alarm's ID to the later key under which the alarm is stored
)

// The tags of the optional sections in a stored event or alarm.
const (
	tagOther byte = iota + 1
	tagFile
	tagCause
	tagAnnounced
	tagEarliest
	tagArrival
)

func (r *Report) append(dst []byte) []byte {
	dst = wire.AppendText(wire.AppendText(dst, r.Type), r.Text)
	return wire.AppendTime(wire.AppendTime(dst, r.Created), r.Updated)
}

func (r *Report) parse(f *wire.Fields) {
	*r = Report{Type: f.Text(), Text: f.Text(), Created: f.Time(), Updated: f.Time()}
}

func (r *Report) appendOther(dst []byte) []byte {
	start := len(dst)
	return wire.CloseSection(append(dst, r.Other...), start, tagOther)
}

// Append appends the stored encoding of the event to dst.
func (e *Event) Append(dst []byte) []byte {
	dst = e.appendOther(e.append(append(dst, reportVersion, isEvent)))
	if start := len(dst); e.File != nil {
		dst = wire.AppendText(wire.AppendText(dst, e.File.Name), e.File.Type)
		dst = binary.AppendUvarint(dst, uint64(e.File.Size))
		dst = wire.CloseSection(binary.BigEndian.AppendUint64(dst, e.File.Upload), start, tagFile)
	}
	if start := len(dst); e.Cause != 0 {
		dst = wire.CloseSection(binary.BigEndian.AppendUint64(dst, e.Cause), start, tagCause)
	}
	return appendArrival(dst, e.Arrived)
}

func appendArrival(dst []byte, at time.Time) []byte {
	if at.IsZero() {
		return dst
	}
	return wire.CloseSection(wire.AppendTime(dst, at), len(dst), tagArrival)
}

// Append appends the stored encoding of the alarm to dst.
func (a *Alarm) Append(dst []byte) []byte {
	dst = a.append(append(dst, reportVersion, isAlarm))
	dst = binary.AppendUvarint(append(dst, byte(a.Severity), byte(a.Status)), a.Count)
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(a.First.Time)), uint64(a.First.N))
	dst = a.appendOther(binary.AppendUvarint(dst, uint64(a.Time)))
	dst = wire.CloseSection(a.Announced.append(dst), len(dst), tagAnnounced)
	if a.Earliest != 0 {
		dst = wire.CloseSection(binary.AppendUvarint(dst, uint64(a.Earliest)), len(dst), tagEarliest)
	}
	return appendArrival(dst, a.Recurred)
}

// AppendMoved appends a redirect record that points to the given key. An alarm's ID is the key of its first
// occurrence, but a cleared alarm may be stored under a later key. The redirect is then stored under the
// first key, so that the alarm can still be found by its ID.
func AppendMoved(dst []byte, to Key) []byte {
	dst = binary.AppendUvarint(append(dst, reportVersion, isMoved), uint64(to.Time))
	return binary.AppendUvarint(dst, uint64(to.N))
}

// ClassifyReport reports whether a record of wire.ClassReport is an event or an alarm, without decoding it. A
// forwarding entry is neither.
func ClassifyReport(b []byte) (event, alarm bool) {
	return len(b) > 1 && b[1] == isEvent, len(b) > 1 && b[1] == isAlarm
}

// ParseReport decodes a stored event or alarm: a record of wire.ClassReport, or an alarm of wire.ClassAlarm.
// On success, exactly one of three results is not nil: the event e, the alarm a, or moved, the key that a
// redirect record points to (see [AppendMoved]).
//
// Of the argument device, only the field Device is used. The results do not refer to b.
func ParseReport(device Key, b []byte) (e *Event, a *Alarm, moved *Key, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	what := f.Byte()
	if version != reportVersion {
		return nil, nil, nil, ErrRecord
	}
	var r *Report
	switch what {
	case isEvent:
		e = &Event{}
		r = &e.Report
		r.parse(&f)
	case isAlarm:
		a = &Alarm{}
		r = &a.Report
		r.parse(&f)
		a.Severity = Severity(f.Byte())
		a.Status = Status(f.Byte())
		a.Count = f.Uvarint()
		a.First = Key{device.Device, int64(f.Uvarint()), uint16(f.Uvarint())}
		a.Time = int64(f.Uvarint())
	case isMoved:
		moved = &Key{device.Device, int64(f.Uvarint()), uint16(f.Uvarint())}
	default:
		return nil, nil, nil, ErrRecord
	}
	for r != nil {
		tag, body, ok := f.Section()
		if !ok {
			break
		}
		switch {
		case tag == tagOther:
			r.Other = slices.Clone(body.Rest())
		case tag == tagFile && e != nil:
			e.File = &File{body.Text(), body.Text(), int64(body.Uvarint()), body.Uint64()}
		case tag == tagCause && e != nil:
			e.Cause = body.Uint64()
		case tag == tagAnnounced && a != nil:
			a.Announced.parse(&body)
		case tag == tagEarliest && a != nil:
			a.Earliest = int64(body.Uvarint())
		case tag == tagArrival && e != nil:
			e.Arrived = body.Time()
		case tag == tagArrival && a != nil:
			a.Recurred = body.Time()
		}
		if body.Err() != nil {
			return nil, nil, nil, ErrRecord
		}
	}
	if f.Err() != nil {
		return nil, nil, nil, ErrRecord
	}
	return e, a, moved, nil
}
