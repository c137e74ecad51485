package endpoint

import (
	"errors"
	"fmt"
	"time"

	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
)

// Reseal seals again what was sealed under a key that is to go.
type Reseal struct{ Reply func(error) }

func (ev *Reseal) handle(e *Endpoint, _ time.Time, fx *Effects) { e.reseal(ev, fx) }
func (ev *Reseal) refuse(err error)                             { ev.Reply(err) }

// reseal writes the sealed records from what is in memory: what is stored may be
// older than a session or credentials whose commit is under way.
func (e *Endpoint) reseal(ev *Reseal, fx *Effects) {
	err := e.conn().Reseal(fx)
	if err == nil {
		err = e.resealCredentials(fx)
	}
	if err == nil {
		err = e.resealProvision(fx)
	}
	if err == nil {
		e.saveRegistration = e.saveRegistration || e.known && e.reg().Settings.has(firmwareURLSetting)
		e.firmware().Save(fx)
		e.campaigns().Save(fx)
		err = e.resealCommands(fx)
	}
	replyError(ev.Reply, err, fx)
}

// ErrNotResealed is returned by Sealed for a class whose secrets the event Reseal does not encrypt again.
var ErrNotResealed = errors.New("no code re-encrypts these records")

// Sealed returns the encrypted parts of a stored record whose row in package records is Sealed. They alias value. It fails
// for a class that reseal does not know.
func Sealed(class wire.Class, value []byte) (parts [][]byte, err error) {
	var ring keyring.Ring
	switch class {
	case wire.ClassContact:
		parts, err = sealedPartsOfContact(value)
	case wire.ClassSecret, wire.ClassResumption:
		parts = [][]byte{value}
	case wire.ClassRegistration:
		sealed := sealedPartOfRegistration(value)
		if sealed != nil {
			parts = [][]byte{sealed}
		}
	case wire.ClassFirmware, wire.ClassCampaigns:
		sealed, _ := sealedrecord.Cut(value)
		if sealed != nil {
			parts = [][]byte{sealed}
		}
	case wire.ClassProvision:
		var p Provision
		p, err = ParseProvision(value)
		parts = [][]byte{p.Keys}
		ring = p.ring
	case wire.ClassCredentials:
		var c Credentials
		c, err = ParseCredentials(value)
		parts = [][]byte{c.Key}
		ring = c.Ring()
	default:
		err = fmt.Errorf("%w: class %q", ErrNotResealed, class)
	}
	for _, key := range ring.SealedKeys() {
		parts = append(parts, *key)
	}
	return parts, err
}

func (e *Endpoint) resealCredentials(fx *Effects) error {
	c, found, err := e.credentials()
	if err != nil || !found {
		return err
	}
	ring := c.Ring()
	changed, err := e.resealKeys(append(ring.SealedKeys(), &c.Key))
	if changed {
		c.setRing(ring)
		e.putCredentials(&c, fx)
	}
	return err
}

// resealKeys calls resealKey for each key. After an error, changed is false.
func (e *Endpoint) resealKeys(keys []*[]byte) (changed bool, err error) {
	for _, key := range keys {
		isNew, err := e.resealKey(key)
		if err != nil {
			return false, fmt.Errorf("endpoint %016x: cannot re-encrypt the credentials: %w", uint64(e.id), err)
		}
		changed = changed || isNew
	}
	return changed, nil
}

// resealKey seals a key of the credentials under the key that seals now.
func (e *Endpoint) resealKey(sealed *[]byte) (changed bool, err error) {
	seal, place := e.shard.Env.Seal, nodeenv.SealPlace(wire.ClassCredentials, wire.EndpointKey(e.id))
	if seal.Current(*sealed) {
		return false, nil
	}
	plain, err := seal.Open(nil, *sealed, place)
	if err == nil {
		*sealed = seal.Seal(nil, plain, place)
	}
	return err == nil, err
}

// resealProvision leaves the serial as it is: nothing else changes.
func (e *Endpoint) resealProvision(fx *Effects) error {
	stored, err := e.provisioned()
	if err != nil || stored == nil {
		return err
	}
	p := *stored
	seal := e.shard.Env.Seal
	changed, err := e.resealKeys(p.ring.SealedKeys())
	if err != nil || !changed && seal.Current(p.Keys) {
		return err
	}
	d, err := p.Open(seal, wire.EndpointKey(e.id))
	if err == nil {
		p.SealKeys(seal, wire.EndpointKey(e.id), &d)
		e.storeProvision(&p, fx)
	}
	return err
}
