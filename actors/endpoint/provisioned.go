package endpoint

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// Provision is the record of what an operator says of a device (wire.ClassProvision):
// its bootstrap follows from it, and its credentials were made of it.
type Provision struct {
	Serial  uint64 // grows with each change
	Changed time.Time
	Device  provision.Device // without its keys; see Open
	Keys    []byte           // sealed where they are stored

	Gate keyring.PlainGate // from format level 8 on; its changes leave Serial as it is

	ring keyring.Ring // the ring of a device without Credentials, with its keys, encrypted as they would be there
}

const (
	provisionVersion         = 1
	provisionVersionWithRing = 2 // from format level 7 on
	provisionVersionWithGate = 3 // from format level 8 on; the gate is followed by a record of another version
)

// Append appends the stored form (docs/formats/provision.md). Keys are sealed.
func (p *Provision) Append(dst []byte) []byte {
	if !p.Gate.IsZero() {
		dst = p.Gate.Append(append(dst, provisionVersionWithGate))
	}
	if p.ring.IsZero() {
		dst = append(dst, provisionVersion)
	} else {
		dst = p.ring.Append(append(dst, provisionVersionWithRing))
	}
	dst = wire.AppendTime(binary.AppendUvarint(dst, p.Serial), p.Changed)
	dst = wire.AppendText(dst, string(p.Device.AppendRecord(nil)))
	return append(dst, p.Keys...)
}

// ParseProvision reads what Append wrote. Keys, sealed, alias b.
func ParseProvision(b []byte) (p Provision, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	if version == provisionVersionWithGate {
		p.Gate = keyring.ParsePlainGate(&f)
		version = f.Byte()
	}
	if version == provisionVersionWithRing {
		p.ring = keyring.Parse(&f)
	}
	p.Serial, p.Changed = f.Uvarint(), f.Time()
	record := f.Bytes()
	p.Keys = f.Rest()
	if f.Err() != nil || version != provisionVersion && version != provisionVersionWithRing {
		return Provision{}, ErrRecord
	}
	if p.Device, err = provision.ParseRecord(record); err != nil {
		return Provision{}, fmt.Errorf("%w: %w", ErrRecord, err)
	}
	return p, nil
}

// Open is the device with its keys, by whoever may open them. place is the record's
// key (wire.EndpointKey).
func (p *Provision) Open(s nodeenv.Sealer, place []byte) (provision.Device, error) {
	d := p.Device
	plain, err := s.Open(nil, p.Keys, nodeenv.SealPlace(wire.ClassProvision, place))
	if err == nil {
		err = d.SetKeys(plain)
	}
	if err != nil {
		return provision.Device{}, fmt.Errorf("cannot decrypt the stored keys of %q: %w", d.Endpoint, err)
	}
	return d, nil
}

// SealKeys puts the keys of a device into the record, sealed.
func (p *Provision) SealKeys(s nodeenv.Sealer, place []byte, d *provision.Device) {
	p.Keys = s.Seal(nil, d.AppendKeys(nil), nodeenv.SealPlace(wire.ClassProvision, place))
}

// Identities are those of its credentials and of its bootstrap account that a device
// must have for itself.
func Identities(d *provision.Device) (list []string) {
	for _, identity := range []string{d.Identity(), d.BootstrapIdentity(), provision.KeyIdentity(d.RawPublicKey), d.BootstrapKey()} {
		if identity != "" && !slices.Contains(list, identity) {
			list = append(list, identity)
		}
	}
	return list
}
