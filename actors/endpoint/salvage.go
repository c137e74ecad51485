package endpoint

import (
	"slices"

	"dormouse/actors/operations"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// MendRecords adds to b the writes that make a device usable again after some of its stored records were lost. The
// device may have to register again. If it has credentials, it must still authenticate.
//
// The caller takes the tenant from the ownership index, wire.ClassOwned.
func MendRecords(state wire.Reader, shard ids.Shard, id ids.Endpoint, tenant string, level format.Level, b *wire.Batch) error {
	key := wire.EndpointKey(id)
	stored := map[wire.Class][]byte{}
	for _, class := range []wire.Class{wire.ClassContact, wire.ClassRegistration, wire.ClassCredentials, wire.ClassProvision} {
		value, _, err := state.Get(shard, class, key, nil)
		if err != nil {
			return err
		}
		stored[class] = value
	}
	// A record that is missing cannot be parsed.
	var c Contact
	contactErr := c.Parse(stored[wire.ClassContact])
	r, registrationErr := ParseRegistration(stored[wire.ClassRegistration])
	credentials, _ := ParseCredentials(stored[wire.ClassCredentials])
	configuration, configurationErr := ParseProvision(stored[wire.ClassProvision])
	if contactErr == nil && c.Bare == (registrationErr != nil) && (c.Secured || !credentials.Exist()) {
		return nil
	}

	// The flags for operations, a firmware job and values only make somebody look for these records.
	c = Contact{Suspended: c.Suspended, Secured: c.Secured, KeyPair: c.KeyPair, Gateway: c.Gateway, Active: 1, Updating: true, Values: 1}
	if credentials.Exist() {
		c.Secured = true
		c.KeyPair = KeyPairMode(slices.Index(keyPairModes, credentials.Mode))
	}
	b.Delete(wire.ClassSecret, key)
	if registrationErr != nil && configurationErr != nil { // the device is new when it returns
		operations.ClearQueue(b, id)
	}
	switch {
	case registrationErr == nil:
	case configurationErr == nil:
		r = &Registration{Name: configuration.Device.Endpoint, Tenant: tenant, Created: configuration.Changed, Settings: Settings{Format: lwm2m.FormatNone}}
	case c.Secured:
		b.Put(wire.ClassContact, key, (&Contact{Bare: true, Secured: true, KeyPair: c.KeyPair}).Append(nil))
		return nil
	default:
		b.Delete(wire.ClassContact, key)
		return nil
	}
	r.Registered = false
	c.Count = r.Count
	b.Put(wire.ClassRegistration, key, r.AppendAt(level, nil))
	b.Put(wire.ClassContact, key, c.Append(nil))
	return nil
}
