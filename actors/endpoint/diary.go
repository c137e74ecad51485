package endpoint

import (
	"bytes"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/diary"
)

// An endpoint does not keep its diary in memory. Each change reads the record and writes it back, through the shard,
// which remembers the writes that are not committed yet.

// diaryWriter is a shard's state for changing the diaries of its devices.
type diaryWriter struct {
	// hoursCopied is diary.Shard.HoursCopied. It may be older than the stored time.
	hoursCopied time.Time
	uncommitted map[ids.Endpoint]*diaryWrite
}

// diaryWrite is a write to a diary that is waiting for its commit.
type diaryWrite struct {
	record    []byte   // nil for a deletion
	fx        *Effects // that contain the write
	previous  *diaryWrite
	isSettled bool
}

// discard forgets the writes of an event that has failed.
func (d *diaryWriter) discard(fx *Effects) {
	for id, w := range d.uncommitted {
		for w != nil && w.fx == fx {
			w = w.previous
		}
		if w == nil || w.isSettled {
			delete(d.uncommitted, id)
		} else {
			d.uncommitted[id] = w
		}
	}
}

// ReadDiary returns a device's stored diary. A malformed record is replaced by an empty diary that begins now.
func ReadDiary(state wire.Reader, shard ids.Shard, id ids.Endpoint, now time.Time) (diary.Device, error) {
	record, found, err := state.Get(shard, wire.ClassDiary, wire.EndpointKey(id), nil)
	if err != nil {
		return diary.Device{}, fmt.Errorf("endpoint %016x: cannot read the diary: %w", uint64(id), err)
	}
	if !found {
		return diary.Device{}, nil
	}
	return parseDiary(record, now), nil
}

func parseDiary(record []byte, now time.Time) diary.Device {
	d, err := diary.ParseDevice(record)
	if err != nil {
		return diary.Device{Since: now}
	}
	return d
}

// ReadShardDiary returns a shard's stored diary. The diary is empty if the record is missing or malformed.
func ReadShardDiary(state wire.Reader, shard ids.Shard) (diary.Shard, error) {
	record, _, err := state.Get(shard, wire.ClassMeta, diary.ShardKey, nil)
	if err != nil {
		return diary.Shard{}, fmt.Errorf("shard %d: cannot read the diary: %w", shard, err)
	}
	d, _ := diary.ParseShard(record)
	return d, nil
}

// changeDiary applies change to a device's diary, and writes the diary if it differs.
func (s *Shard) changeDiary(now time.Time, id ids.Endpoint, fx *Effects, change func(*diary.Device)) error {
	d, err := s.newestDiary(now, id)
	if err != nil {
		return err
	}
	before := d.Append(nil)
	change(&d)
	d.Expire(s.Env.MaintenanceTime(s.Env.RecordTime(now)))
	after := d.Append(make([]byte, 0, len(before)+16))
	if !bytes.Equal(before, after) {
		s.writeDiary(id, after, fx)
	}
	return nil
}

// newestDiary returns a device's diary, including the writes that are not committed yet.
func (s *Shard) newestDiary(now time.Time, id ids.Endpoint) (diary.Device, error) {
	w := s.diaries.uncommitted[id]
	if w == nil {
		return ReadDiary(s.state(), s.ID, id, now)
	}
	return parseDiary(w.record, now), nil // after a deletion, the diary of a new device begins now
}

// writeDiary stores a device's diary, or deletes it if record is nil.
func (s *Shard) writeDiary(id ids.Endpoint, record []byte, fx *Effects) {
	if record == nil {
		fx.Batch.Delete(wire.ClassDiary, wire.EndpointKey(id))
	} else {
		fx.Batch.Put(wire.ClassDiary, wire.EndpointKey(id), record)
	}
	if s.diaries.uncommitted == nil {
		s.diaries.uncommitted = map[ids.Endpoint]*diaryWrite{}
	}
	w := &diaryWrite{record: record, fx: fx, previous: s.diaries.uncommitted[id]}
	s.diaries.uncommitted[id] = w
	fx.Replies = append(fx.Replies, func(error) {
		w.isSettled = true
		w.previous = nil
		if s.diaries.uncommitted[id] == w {
			delete(s.diaries.uncommitted, id)
		}
	})
}

// CopyHeardHours copies the hours in a device's committed contact record to its diary. It does nothing if the device
// has been removed.
func (s *Shard) CopyHeardHours(now time.Time, id ids.Endpoint, fx *Effects) error {
	w := s.diaries.uncommitted[id]
	if w != nil && w.record == nil {
		return nil
	}
	record, found, err := s.state().Get(s.ID, wire.ClassContact, wire.EndpointKey(id), nil)
	var c Contact
	if err != nil || !found || c.Parse(record) != nil {
		return err
	}
	return s.changeDiary(now, id, fx, c.AddHeardHours)
}

// SetHoursCopied tells the shard the committed value of diary.Shard.HoursCopied.
func (s *Shard) SetHoursCopied(t time.Time) { s.diaries.hoursCopied = t }

// AddHeardHours adds the hours in which the device was heard, as far as c knows them, to a diary.
func (c *Contact) AddHeardHours(d *diary.Device) {
	if c.LastContact.IsZero() {
		return
	}
	facts := checkin.Facts{Beats: c.Beats, Last: c.LastContact}
	for _, hour := range facts.Hours(c.LastContact) {
		if hour.Heard {
			d.AddHeard(hour.From)
		}
	}
	d.AddHeard(c.LastContact)
}

// saveHeardHours copies the hours in the contact record to the diary if a message at the time now would discard one that
// has not been copied. That happens only while the background job is behind, such as after a long outage.
func (e *Endpoint) saveHeardHours(now time.Time) {
	if e.at.Beats.Forgets(e.at.LastContact, now, e.shard.diaries.hoursCopied) && e.shard.effects != nil {
		e.changeDiary(now, e.shard.effects, e.at.AddHeardHours)
	}
}

func (e *Endpoint) changeDiary(now time.Time, fx *Effects, change func(*diary.Device)) {
	if e.known || e.at.Secured { // nothing is stored about strangers
		fx.Fail(e.shard.changeDiary(now, e.id, fx, change))
	}
}

// CountInDiary counts in the device's diary that something has happened now.
func (e *Endpoint) CountInDiary(now time.Time, kind diary.Kind, fx *Effects) {
	e.changeDiary(now, fx, func(d *diary.Device) { d.Tallies.Add(diary.Once(kind, e.shard.Env.RecordTime(now))) })
}

// restartDiary replaces the diary of a device that moves to another tenant with an empty one that begins now.
func (e *Endpoint) restartDiary(now time.Time, fx *Effects) {
	empty := diary.Device{Since: e.shard.Env.RecordTime(now)}
	e.shard.writeDiary(e.id, empty.Append(nil), fx)
}

// CountRejections is the event that adds rejected connection attempts to a device's diary. It ignores those that
// concern another tenant, or an earlier device with the same name.
type CountRejections struct {
	Tenant  string
	Tallies diary.Tallies
	Reply   func(error)
}

func (ev *CountRejections) refuse(err error) { ev.Reply(err) }

func (ev *CountRejections) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.skipConclude = true
	tenant, err := e.tenant()
	replyError(ev.Reply, err, fx)
	if err != nil || tenant != ev.Tenant {
		return
	}
	created := e.reg().Created
	e.changeDiary(now, fx, func(d *diary.Device) {
		for _, t := range ev.Tallies {
			if !t.Last.Before(created) && !t.Last.Before(d.Since) {
				d.Tallies.Add(t)
			}
		}
	})
}
