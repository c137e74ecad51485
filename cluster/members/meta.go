package members

import (
	"encoding/binary"
	"errors"
	"fmt"

	"dormouse/codec/format"
	"dormouse/codec/ids"
)

// MaxMeta bounds encoded metadata, in bytes. It is memberlist's own bound, over
// which that panics.
const MaxMeta = 512

// Versions of the layout; see docs/formats/member.md.
const (
	metaVersion = 3 // what AppendMeta writes, and the least that ParseMeta reads
	metaSince   = 1 // the least version whose readers understand it
)

const (
	metaFixed   = 3 + 3*8 + 3*2 + 1
	metaTail    = 2 // behind the zone
	metaLevels  = 3 // behind that
	flagLeaving = 1 << 0
	flagFull    = 1 << 1
)

// ErrMeta is in the chain of every error of AppendMeta and ParseMeta.
var ErrMeta = errors.New("malformed node metadata")

// valid says what of m cannot be gossiped.
func (m Meta) valid() error {
	switch {
	case m.ID == 0:
		return fmt.Errorf("%w: the node ID must not be 0", ErrMeta)
	case m.Zone != "" && !validName(m.Zone):
		return fmt.Errorf("%w: zone %q must start with a letter or digit and consist of at most %d letters, digits, hyphens, underscores or dots", ErrMeta, m.Zone, MaxName)
	case (m.Reads != format.Range{} || m.Writes != 0) && (!m.Reads.Valid() || !m.Reads.Has(m.Writes)):
		return fmt.Errorf("%w: the node's readable format levels (%v) do not match the level that it writes (%d)", ErrMeta, m.Reads, m.Writes)
	}
	return nil
}

// AppendMeta appends m, at most metaFixed+MaxName+metaTail+metaLevels bytes, which is far below
// MaxMeta: a node with whatever valid metadata can be gossiped.
//
//	version(1) since(1) flags(1) id(8) incarnation(8) topology(8) cluster(2) link(2) http(2) length(1), zone, actors(2) oldest(1) newest(1) writes(1)
func AppendMeta(dst []byte, m Meta) ([]byte, error) {
	if err := m.valid(); err != nil {
		return dst, err
	}
	var flags byte
	if m.Leaving {
		flags |= flagLeaving
	}
	if m.Full {
		flags |= flagFull
	}
	dst = append(dst, metaVersion, metaSince, flags)
	dst = binary.BigEndian.AppendUint64(dst, uint64(m.ID))
	dst = binary.BigEndian.AppendUint64(dst, m.Incarnation)
	dst = binary.BigEndian.AppendUint64(dst, m.Topology)
	dst = binary.BigEndian.AppendUint16(dst, m.Ports.Cluster)
	dst = binary.BigEndian.AppendUint16(dst, m.Ports.Link)
	dst = binary.BigEndian.AppendUint16(dst, m.Ports.HTTP)
	dst = append(dst, byte(len(m.Zone)))
	dst = append(dst, m.Zone...)
	dst = binary.BigEndian.AppendUint16(dst, m.Ports.Actors)
	return append(dst, byte(m.Reads.Oldest), byte(m.Reads.Newest), byte(m.Writes)), nil
}

// ParseMeta reads all of b. Of a newer node that says this reader understands
// it, flags and bytes behind those known here are passed over: nodes of two
// releases run together.
func ParseMeta(b []byte) (Meta, error) {
	if len(b) < metaFixed || len(b) > MaxMeta {
		return Meta{}, fmt.Errorf("%w: invalid length of %d bytes", ErrMeta, len(b))
	}
	version, since, flags := b[0], b[1], b[2]
	if version < metaVersion {
		return Meta{}, fmt.Errorf("%w: version %d belongs to a release that cannot run in a cluster with this one", ErrMeta, version)
	}
	if since == 0 || since > version || since > metaVersion {
		return Meta{}, fmt.Errorf("%w: version %d requires a reader of version %d or later, and this node has version %d", ErrMeta, version, since, metaVersion)
	}
	zone := b[metaFixed:]
	if int(b[metaFixed-1]) > len(zone) {
		return Meta{}, fmt.Errorf("%w: the zone name should have %d bytes, but only %d remain", ErrMeta, b[metaFixed-1], len(zone))
	}
	zone, rest := zone[:b[metaFixed-1]], zone[b[metaFixed-1]:]
	const tail, known = metaTail + metaLevels, flagLeaving | flagFull
	if len(rest) < tail || version == metaVersion && (flags&^known != 0 || len(rest) > tail) {
		return Meta{}, fmt.Errorf("%w: unexpected flags (%08b) or length (%d bytes) after the zone name", ErrMeta, flags, len(rest))
	}
	m := parseFixed(b)
	m.Ports.Actors = binary.BigEndian.Uint16(rest)
	m.Reads = format.Range{Oldest: format.Level(rest[metaTail]), Newest: format.Level(rest[metaTail+1])}
	m.Writes = format.Level(rest[metaTail+2])
	m.Leaving, m.Full, m.Zone = flags&flagLeaving != 0, flags&flagFull != 0, string(zone)
	return m, m.valid()
}

func parseFixed(b []byte) Meta {
	return Meta{
		ID:          ids.Node(binary.BigEndian.Uint64(b[3:])),
		Incarnation: binary.BigEndian.Uint64(b[11:]),
		Topology:    binary.BigEndian.Uint64(b[19:]),
		Ports: Ports{
			Cluster: binary.BigEndian.Uint16(b[27:]),
			Link:    binary.BigEndian.Uint16(b[29:]),
			HTTP:    binary.BigEndian.Uint16(b[31:]),
		},
	}
}
