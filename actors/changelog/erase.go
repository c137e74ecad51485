package changelog

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Erasure removes what a device has reported and done before a time from the rows of a change log. An erased change
// leaves a placeholder without a kind, which no reader selects, so that the other changes keep their cursors.
type Erasure struct {
	Device ids.Object
	Until  time.Time
	// Survives reports whether the alarm or the operation that an old change describes is still stored, for example
	// because it is still open. The change then stays.
	Survives func(*Change) (bool, error)
}

// RowRange returns the range of the keys of a tenant's rows in wire.ClassChange, up to and including a row number.
func RowRange(tenant string, last uint64) (from, to []byte) {
	return recordKey(tenant, 0), recordKey(tenant, last+1)
}

// Apply writes a stored row to b again if the erasure changes it. The row must not be deleted before b is committed.
func (x *Erasure) Apply(key, value []byte, b *wire.Batch) error {
	if !bytes.Contains(value, x.Device.Append(nil)) {
		return nil
	}
	row, err := parseRow(key, value)
	if err != nil {
		return err
	}
	var changes []byte
	for f := wire.NewFields(row.changes); f.Len() > 0; {
		c := readChange(&f)
		if f.CutOff() {
			return fmt.Errorf("cannot decode row %d: %w", row.Number, wire.ErrFields)
		}
		if c.Device == x.Device {
			c, err = x.remainder(c)
		}
		if err != nil {
			return err
		}
		changes = c.append(changes)
	}
	if !bytes.Equal(changes, row.changes) {
		row.changes = changes
		b.Put(wire.ClassChange, key, row.append(nil))
	}
	return nil
}

// remainder returns what stays of one of the device's changes. The zero Change means that nothing does.
func (x *Erasure) remainder(c Change) (Change, error) {
	isErased := c.Time.Before(x.Until)
	switch {
	case c.Kind == Alarms:
		return x.remainderOfAlarm(c)
	case c.Action == Deleted: // a deletion has no content, and tells a reader to remove its copy
		isErased = false
	case c.Kind == Values:
		return x.remainderOfValues(c), nil
	case c.Kind == Measurements, c.Kind == Events:
		f := wire.NewFields(c.Body)
		isErased = readKey(&c, &f).Time < x.Until.UnixMilli()
	case c.Kind == Devices: // it may hold a position; the erasure logs the device's present state instead
		isErased = isErased && c.Action == Updated && bytes.HasPrefix(c.Body, []byte{byte(OfDevice)})
	case c.Kind == Operations && isErased:
		survives, err := x.Survives(&c)
		if err != nil || survives {
			return c, err
		}
	}
	if isErased {
		return Change{}, nil
	}
	return c, nil
}

func (x *Erasure) remainderOfValues(c Change) Change {
	set, err := ParseValues(&c)
	isErased := func(v Value) bool { return v.Time.Before(x.Until) }
	if err == nil && !slices.ContainsFunc(set.Values, isErased) {
		return c
	}
	kept := slices.DeleteFunc(set.Values, isErased)
	if len(kept) == 0 {
		return Change{}
	}
	c.Body = []byte{byte(set.Source), set.Registration.Count}
	last := c.Time.UnixMilli() * int64(time.Millisecond)
	for _, v := range kept {
		c.Body = v.append(c.Body, last)
		last = v.Time.UnixNano()
	}
	return c
}

// remainderOfAlarm keeps the end of an erased alarm without its texts and fields, because a reader that has received
// the alarm must also learn of its end.
func (x *Erasure) remainderOfAlarm(c Change) (Change, error) {
	name, a, err := ParseAlarm(&c)
	if err != nil || a == nil || a.Time >= x.Until.UnixMilli() {
		return c, nil // a change that cannot be decoded is not delivered with its content
	}
	survives, err := x.Survives(&c)
	if err != nil || survives {
		return c, err
	}
	if a.Status != series.Cleared || c.Action == Created {
		return Change{}, nil
	}
	a.Text = ""
	a.Other = nil
	for i, state := range a.Announced.States {
		a.Announced.States[i] = series.AlarmState{Severity: state.Severity, Count: state.Count}
	}
	var head []byte
	if c.Action == Deleted {
		head = Deletion{ID: a.First.ID(), Type: a.Type}.append(nil)
	}
	c.Body = a.Append(wire.AppendText(head, name))
	return c, nil
}
