package peers

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"dormouse/cluster/ring"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Record is what the cluster knows of a node (wire.ClassMeta of ids.System, key
// "n" and the ID): version(1) flags(1) weight(1) name zone address(text), and behind
// that in version 2 oldest(1) newest(1).
type Record struct {
	ID       ids.Node
	Name     string
	Zone     string
	Addr     netip.AddrPort // where it gossips
	Weight   int
	Draining bool         // it shall hold nothing, and then go
	Removed  bool         // it is lost, or has gone: its ID never comes back
	Reads    format.Range // of its program
}

const (
	recordVersion1 = 1 // only read; it has no format levels
	recordVersion2 = 2

	flagDraining = 1 << 0
	flagRemoved  = 1 << 1
)

var (
	nodePrefix  = []byte("n")
	topologyKey = []byte("topology")
	outagesKey  = []byte("outages")
)

func nodeKey(n ids.Node) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

func (r *Record) key() []byte { return append(append([]byte(nil), nodePrefix...), nodeKey(r.ID)...) }

func (r *Record) append(dst []byte) []byte {
	var flags byte
	if r.Draining {
		flags |= flagDraining
	}
	if r.Removed {
		flags |= flagRemoved
	}
	dst = append(dst, recordVersion2, flags, byte(r.Weight))
	for _, s := range []string{r.Name, r.Zone, r.Addr.String()} {
		dst = wire.AppendText(dst, s)
	}
	return append(dst, byte(r.Reads.Oldest), byte(r.Reads.Newest))
}

// oldestOnly is what the program reads whose record has version 1.
var oldestOnly = format.Range{Oldest: format.OldestOpened, Newest: format.OldestOpened}

func parseRecord(id ids.Node, b []byte) (r Record, err error) {
	f := wire.NewFields(b)
	version, flags := f.Byte(), f.Byte()
	r = Record{ID: id, Weight: int(f.Byte()), Name: f.Text(), Zone: f.Text(), Draining: flags&flagDraining != 0, Removed: flags&flagRemoved != 0, Reads: oldestOnly}
	addr := f.Text()
	if version == recordVersion2 {
		r.Reads = format.Range{Oldest: format.Level(f.Byte()), Newest: format.Level(f.Byte())}
	}
	if f.Err() != nil || version != recordVersion1 && version != recordVersion2 || !r.Reads.Valid() {
		return Record{}, fmt.Errorf("cannot decode the membership record of node %v: %w", id, wire.ErrFields)
	}
	if r.Addr, err = netip.ParseAddrPort(addr); err != nil {
		return Record{}, fmt.Errorf("cannot decode the membership record of node %v: %w", id, err)
	}
	return r, nil
}

// ReadRecords returns the stored records of all nodes, including removed ones, in the order of their IDs.
func ReadRecords(state wire.Reader) (list []Record, err error) {
	err = wire.EachRecord(state, ids.System, wire.ClassMeta, nodePrefix, func(key, value []byte) error {
		if len(key) != len(nodePrefix)+8 {
			return nil
		}
		r, err := parseRecord(ids.Node(binary.BigEndian.Uint64(key[len(nodePrefix):])), value)
		if err == nil {
			list = append(list, r)
		}
		return err
	})
	return list, err
}

// records is ReadRecords for this node. It also notes the result for Members.
func (p *Peers) records() ([]Record, error) {
	list, err := ReadRecords(p.o.State)
	if err == nil {
		p.readRecords.Store(new(slices.DeleteFunc(slices.Clone(list), func(r Record) bool { return r.Removed })))
	}
	return list, err
}

// Members returns the nodes that have not been removed, as they were last read from the store. The list must not be changed.
func (p *Peers) Members() []Record {
	if list := p.readRecords.Load(); list != nil {
		return *list
	}
	return nil
}

func (p *Peers) record(n ids.Node) (r Record, found bool, err error) {
	value, found, err := p.o.State.Get(ids.System, wire.ClassMeta, (&Record{ID: n}).key(), nil)
	if err != nil || !found {
		return Record{ID: n}, false, err
	}
	r, err = parseRecord(n, value)
	return r, err == nil, err
}

// topology is the one in force as far as this node knows; version 0: none.
func (p *Peers) topology() (t ring.Topology, err error) {
	value, found, err := p.o.State.Get(ids.System, wire.ClassMeta, topologyKey, nil)
	if err != nil || !found {
		return ring.Topology{}, err
	}
	return ring.ParseTopology(value)
}
