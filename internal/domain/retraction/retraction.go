// Package retraction defines the entries with which a cluster tells Parquet archives to remove readings, and the
// fingerprints by which both sides recognize readings (docs/formats/parquet-archive.md).
//
// An archive never removes a reading merely because the cluster lacks it. Apart from erasures, which have records of
// their own, a reading leaves an archive only through an [Entry].
package retraction

import (
	"encoding/binary"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

const (
	version = 1
	// Lifetime is how long a shard keeps an entry. An archive that is updated less often misses entries.
	Lifetime = 400 * 24 * time.Hour
	// MaxMarks is the largest number of marks in one entry. It is even, so that no pair is split.
	MaxMarks = 4096
)

// Kind says what an entry means. The values are stored.
type Kind uint8

// These are the kinds of entries.
const (
	Start     Kind = iota // an archive exists, so the shard keeps entries from now on
	Readings              // the readings with the entry's marks have been deleted
	Range                 // the readings that match the entry's filter have been deleted
	TenantEnd             // the tenant has been removed, so later entries with its ID concern another tenant
	Replaced              // the marks select the old and the new values of a series and time
	Redated               // the marks are pairs of an old reading and its replacement, which has another time
	Erased                // a removed tenant had erased the source up to To; from format level 9 on
)

// Entry is one record of a shard's log of retractions.
type Entry struct {
	// Sequence grows with each entry of a shard. It is also roughly the time of the entry, in Unix microseconds.
	Sequence int64      `json:"sequence"`
	Kind     Kind       `json:"kind"`
	Tenant   string     `json:"tenant"`                 // the stored name
	At       int64      `json:"at"`                     // a time at which the tenant existed, in Unix milliseconds
	Source   ids.Object `json:"source,string,omitzero"` // 0 in a Range of all sources

	// These fields are the filter of a Range. An empty text matches everything.
	From     int64  `json:"from,omitempty"` // Unix milliseconds
	To       int64  `json:"to,omitempty"`   // exclusive
	Type     string `json:"type,omitempty"`
	Fragment string `json:"fragment,omitempty"`
	Series   string `json:"series,omitempty"`

	Endpoint string `json:"endpoint,omitempty"` // the name of the source, for the kind Erased

	Marks []Mark `json:"marks,omitempty"`
}

// Everything returns the entry that retracts all readings of a source.
func Everything(source ids.Object) Entry {
	return Entry{Kind: Range, Source: source, To: series.MaxTime + 1}
}

// WholeTenant returns the entry that retracts all readings of a tenant. It takes the tenant's stored name, and the time of
// its creation in Unix milliseconds.
func WholeTenant(tenant string, created int64) Entry {
	e := Everything(0)
	e.Tenant = tenant
	e.At = created
	return e
}

// Made returns when the entry was made, in Unix milliseconds. The field At can be much earlier.
func (e *Entry) Made() int64 { return max(e.At, e.Sequence/1000) }

// Matches reports whether the filter of a Range selects a reading. The argument name has the form "fragment.series".
func (e *Entry) Matches(ms int64, measurementType, name string) bool {
	switch {
	case ms < e.From || ms >= e.To || e.Type != "" && e.Type != measurementType:
		return false
	case e.Fragment != "" && e.Series != "":
		return name == e.Fragment+"."+e.Series
	case e.Fragment != "":
		return strings.HasPrefix(name, e.Fragment+".")
	}
	return e.Series == "" || strings.HasSuffix(name, "."+e.Series)
}

// Key returns the key of the record of wire.ClassRetraction with a sequence number.
func Key(sequence int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(sequence)) }

// Append appends the value of the entry's record to dst.
func (e *Entry) Append(dst []byte) []byte {
	dst = wire.AppendText(append(dst, version, byte(e.Kind)), e.Tenant)
	dst = e.Source.Append(dst)
	for _, ms := range [...]int64{e.At, e.From, e.To} {
		dst = binary.AppendVarint(dst, ms)
	}
	for _, text := range [...]string{e.Type, e.Fragment, e.Series} {
		dst = wire.AppendText(dst, text)
	}
	if e.Kind == Erased {
		dst = wire.AppendText(dst, e.Endpoint)
	}
	previous := int64(0)
	for _, m := range e.Marks {
		dst = binary.AppendVarint(dst, m.Time-previous)
		dst = binary.BigEndian.AppendUint32(dst, m.Print)
		previous = m.Time
	}
	return dst
}

// Parse decodes a record. It returns wire.ErrFields if the record is malformed.
func Parse(key, value []byte) (Entry, error) {
	f := wire.NewFields(value)
	if f.Byte() != version || len(key) != 8 {
		return Entry{}, wire.ErrFields
	}
	e := Entry{
		Sequence: int64(binary.BigEndian.Uint64(key)), Kind: Kind(f.Byte()), Tenant: f.Text(), Source: ids.Object(f.Uint64()),
		At: f.Varint(), From: f.Varint(), To: f.Varint(), Type: f.Text(), Fragment: f.Text(), Series: f.Text(),
	}
	if e.Kind == Erased {
		e.Endpoint = f.Text()
	}
	for ms := int64(0); f.Len() > 0 && !f.CutOff(); {
		ms += f.Varint()
		e.Marks = append(e.Marks, Mark{ms, uint32(f.Uint16())<<16 | uint32(f.Uint16())})
	}
	if f.Err() != nil || e.Kind > Erased {
		return Entry{}, wire.ErrFields
	}
	return e, nil
}
