package endpoint

import (
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// KeyStatus describes the pre-shared keys that this cluster accepts from a device, whichever records hold them.
type KeyStatus struct {
	HasKey       bool // for the LwM2M server, for the bootstrap server, or for both
	HasServerKey bool
	Ring         keyring.Ring // for judging the device, and not for storing
}

// KeyStatusOf combines the records of a device. The credentials c are the zero value if the device has none. The
// configuration p is nil if the device has none, and is ignored if c holds a pre-shared key.
func KeyStatusOf(c Credentials, p *Provision) KeyStatus {
	if c.HasPreSharedKey() {
		return KeyStatus{HasKey: true, HasServerKey: true, Ring: c.Ring()}
	}
	if p == nil || !p.Device.HasOnlyBootstrapKey() {
		return KeyStatus{}
	}
	c.AdoptRing(p)
	return KeyStatus{HasKey: true, Ring: c.ring.WithoutServerKey()}
}

// ReadKeyStatus is [KeyStatusOf] for the stored records of an endpoint in any tenant.
func ReadKeyStatus(state wire.Reader, shard ids.Shard, id ids.Endpoint) (KeyStatus, error) {
	var c Credentials
	record, found, err := state.Get(shard, wire.ClassCredentials, wire.EndpointKey(id), nil)
	if found {
		c, err = ParseCredentials(record)
	}
	if err != nil || c.HasPreSharedKey() {
		return KeyStatusOf(c, nil), err
	}
	record, found, err = state.Get(shard, wire.ClassProvision, wire.EndpointKey(id), nil)
	if !found {
		return KeyStatus{}, err
	}
	p, err := ParseProvision(record)
	return KeyStatusOf(c, &p), err
}

// State returns the status of the device's key rotation as it is shown to users.
func (k KeyStatus) State() keyring.State {
	if !k.HasKey {
		return keyring.StateNone
	}
	return k.Ring.State()
}

func (e *Endpoint) keys() KeyStatus { return KeyStatusOf(e.keyRecords()) }

// keysIn returns the zero value unless the device belongs to the tenant.
func (e *Endpoint) keysIn(tenant string) KeyStatus {
	owner, _ := e.tenant() // a failed read fails the event
	if owner != tenant {
		return KeyStatus{}
	}
	return e.keys()
}
