package history

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/reading"
	"dormouse/internal/util/timing"
)

const (
	cutoffVersion         = 1
	cutoffVersionMisdated = 2 // has Misdated
	// maxMoves is the number of moves beyond which a Cutoff keeps only the newest move out of a tenant.
	maxMoves = 64
)

// Cutoff says up to which time a tenant has erased the data of an endpoint name. It follows a move and outlives the
// device. A device that has moved has a Cutoff even if nothing was erased, because an erasure must find its former tenants.
type Cutoff struct {
	Endpoint     string
	Until        time.Time // data before this time is erased; zero if nothing is
	Erased       time.Time // when the last erasure began
	IsUnfinished bool      // some data before Until may still be stored
	Discarded    uint64    // the readings that have been rejected because they lie before Until
	Former       []FormerTenant
	Misdated     Misdated // must be empty below format level 9
}

// FormerTenant is a tenant out of which a device has moved.
type FormerTenant struct {
	Tenant string // the stored name
	Left   time.Time
	Until  time.Time // the device's data before this time is erased in that tenant too; zero if nothing is
}

// Begin records the start of an erasure. A cut-off never moves back. The argument created is when the present device
// was created. A tenant that the name had left before then may have used it again, and keeps what it has stored since.
func (c *Cutoff) Begin(now, until, created time.Time) {
	c.Until = timing.Max(c.Until, until)
	c.Erased = now
	c.IsUnfinished = true
	for i := range c.Former {
		former := &c.Former[i]
		reach := until
		if created.After(former.Left) {
			reach = timing.Min(until, former.Left)
		}
		former.Until = timing.Max(former.Until, reach)
	}
}

// Inherit adds the cut-off that a device brings from the tenant that it leaves now.
func (c *Cutoff) Inherit(now time.Time, tenant string, old *Cutoff) {
	c.Until = timing.Max(c.Until, old.Until)
	c.Erased = timing.Max(c.Erased, old.Erased)
	c.IsUnfinished = c.IsUnfinished || old.IsUnfinished
	c.Discarded = max(c.Discarded, old.Discarded)
	c.Misdated = c.Misdated.With(old.Misdated)
	for _, former := range old.Former {
		c.AddFormer(former)
	}
	c.AddFormer(FormerTenant{tenant, now, old.Until})
}

// AddFormer records a move out of a tenant. If the move is known, it keeps the later of the two cut-offs.
func (c *Cutoff) AddFormer(move FormerTenant) {
	i := slices.IndexFunc(c.Former, func(f FormerTenant) bool {
		return f.Tenant == move.Tenant && (f.Left.Equal(move.Left) || len(c.Former) >= maxMoves)
	})
	if i < 0 {
		c.Former = append(c.Former, move)
		return
	}
	c.Former[i].Left = timing.Max(c.Former[i].Left, move.Left)
	c.Former[i].Until = timing.Max(c.Former[i].Until, move.Until)
}

// Append appends the encoding of c, a record of wire.ClassCutoff, to dst.
func (c *Cutoff) Append(dst []byte) []byte {
	var flags byte
	if c.IsUnfinished {
		flags = 1
	}
	version := byte(cutoffVersion)
	if len(c.Misdated) > 0 {
		version = cutoffVersionMisdated
	}
	dst = wire.AppendText(append(dst, version, flags), c.Endpoint)
	dst = binary.AppendUvarint(wire.AppendTime(wire.AppendTime(dst, c.Until), c.Erased), c.Discarded)
	if version == cutoffVersionMisdated {
		dst = binary.AppendUvarint(dst, uint64(len(c.Misdated)))
	}
	for _, s := range c.Misdated {
		dst = binary.AppendVarint(binary.AppendVarint(binary.AppendVarint(dst, s.From), s.To), s.Until)
	}
	for _, f := range c.Former {
		dst = wire.AppendTime(wire.AppendTime(wire.AppendText(dst, f.Tenant), f.Left), f.Until)
	}
	return dst
}

// ParseCutoff decodes what [Cutoff.Append] has written. It returns series.ErrRecord if the record is malformed.
func ParseCutoff(record []byte) (Cutoff, error) {
	f := wire.NewFields(record)
	version := f.Byte()
	flags := f.Byte()
	c := Cutoff{Endpoint: f.Text(), Until: f.Time(), Erased: f.Time(), IsUnfinished: flags == 1, Discarded: f.Uvarint()}
	if version == cutoffVersionMisdated {
		for n := f.Uvarint(); n > 0 && !f.CutOff(); n-- {
			c.Misdated = append(c.Misdated, MisdatedSpan{reading.Span{From: f.Varint(), To: f.Varint()}, f.Varint()})
		}
	}
	for f.Len() > 0 && !f.CutOff() {
		c.Former = append(c.Former, FormerTenant{f.Text(), f.Time(), f.Time()})
	}
	if f.Err() != nil || version != cutoffVersion && version != cutoffVersionMisdated || flags > 1 {
		return Cutoff{}, series.ErrRecord
	}
	return c, nil
}

// CutoffKey returns the key of the cut-off that a tenant, given by its stored name, has for a device.
func CutoffKey(tenant string, device ids.Object) []byte {
	return wire.DeletionKey(tenant, device.Endpoint())
}

// ReadCutoff returns the cut-off that a tenant has for a device, or the zero Cutoff if it has none.
func ReadCutoff(s wire.Getter, shard ids.Shard, tenant string, device ids.Object) (c Cutoff, err error) {
	record, found, err := s.Get(shard, wire.ClassCutoff, CutoffKey(tenant, device), nil)
	if err == nil && found {
		c, err = ParseCutoff(record)
	}
	if err != nil {
		return c, fmt.Errorf("cannot read up to when the data of device %s is erased: %w", device, err)
	}
	return c, nil
}

// StoredCutoff is a Cutoff with the tenant and the device to which it belongs.
type StoredCutoff struct {
	Cutoff
	Tenant string // the stored name
	Device ids.Object
}

// WalkCutoffs calls visit for a shard's cut-offs with keys in [from, to), until visit returns false.
func WalkCutoffs(s wire.Scanner, shard ids.Shard, from, to []byte, visit func(*StoredCutoff) bool) error {
	err := wire.Walk(s, shard, wire.ClassCutoff, from, to, false, func(key, record []byte) (bool, error) {
		tenant, id, _ := bytes.Cut(key, []byte{0})
		c, err := ParseCutoff(record)
		if err != nil || len(id) != 8 {
			return false, series.ErrRecord
		}
		return visit(&StoredCutoff{c, string(tenant), ids.Object(binary.BigEndian.Uint64(id))}), nil
	})
	if err != nil {
		return fmt.Errorf("cannot list the erasures in shard %d: %w", shard, err)
	}
	return nil
}
