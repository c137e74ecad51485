package fleet

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/service/groups"
)

const (
	// TakeNameFor is how long a claim holds whose object does not have the name.
	TakeNameFor = 10 * time.Minute
	// GiveNameWithin is how old a claim may be when its object gets the name: then nobody can
	// have taken it meanwhile.
	GiveNameWithin = TakeNameFor / 2
	// MaxNames bounds the external IDs of an object.
	MaxNames = 100
)

// ErrNameRecord says that bytes are no name.
var ErrNameRecord = errors.New("malformed record")

// Name is an external ID with whose it is. The Stamp tells it from one that was there before.
type Name struct {
	Tenant string `json:"tenant,omitempty"` // as records name it
	platform.ExternalID
	Stamp groups.Stamp `json:"stamp"`
}

// Identity is the hash of what must be one: tenant, type and ID.
func (n *Name) Identity(key ids.Key) ids.Identity {
	text := []byte("external ID\x00")
	for _, s := range []string{n.Tenant, n.Type, n.ID} {
		text = wire.AppendText(text, s)
	}
	return key.Identity(text)
}

// NameClaimKey is that of the claim (wire.ClassName), in the shard of the identity.
func NameClaimKey(i ids.Identity) []byte { return i.Append(make([]byte, 0, 8)) }

// NameKey is that of the object's end (wire.ClassExternal), in the shard of the object.
func NameKey(o ids.Object, i ids.Identity) []byte { return i.Append(o.Append(make([]byte, 0, 16))) }

const version = 1

// Append appends version stamp(8) object(8) tenant type ID: both ends have the same.
func (n *Name) Append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, version), uint64(n.Stamp))
	dst = n.Object.Append(dst)
	return wire.AppendText(wire.AppendText(wire.AppendText(dst, n.Tenant), n.Type), n.ID)
}

// ParseName reads what Append wrote. ErrNameRecord is wrapped.
func ParseName(b []byte) (n Name, err error) {
	f := wire.NewFields(b)
	v := f.Byte()
	n.Stamp, n.Object = groups.Stamp(f.Uint64()), ids.Object(f.Uint64())
	n.Tenant, n.Type, n.ID = f.Text(), f.Text(), f.Text()
	if f.Err() != nil || v != version {
		return Name{}, fmt.Errorf("%w: the record of an external ID has the unsupported version %d", ErrNameRecord, v)
	}
	return n, nil
}

// Same reports the same name, whosever it is.
func (n *Name) Same(other *Name) bool {
	return n.Tenant == other.Tenant && n.Type == other.Type && n.ID == other.ID
}
