package searchindex

import (
	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func (a *statusReader) readKeyState(id ids.Endpoint) (keyring.State, error) {
	keys, err := endpoint.ReadKeyStatus(a.state, a.shard, id)
	return keys.State(), err
}

// addKeyStates sets the key states of all devices of the table. One scan finds the keys for the LwM2M server, and a second
// one finds the bootstrap keys of the other devices.
func (a *statusReader) addKeyStates(t *Table) error {
	err := a.scanKeyStates(t, wire.ClassCredentials, func(_ ids.Endpoint, record []byte) (keyring.State, error) {
		c, err := endpoint.ParseCredentials(record)
		return endpoint.KeyStatusOf(c, nil).State(), err
	})
	if err != nil {
		return err
	}
	return a.scanKeyStates(t, wire.ClassProvision, func(id ids.Endpoint, record []byte) (keyring.State, error) {
		p, err := endpoint.ParseProvision(record)
		if err != nil || !p.Device.HasOnlyBootstrapKey() {
			return keyring.StateNone, err
		}
		return a.readKeyState(id)
	})
}

// scanKeyStates calls stateOf for each device that has a record of the class, and no key state yet.
func (a *statusReader) scanKeyStates(t *Table, class wire.Class, stateOf func(ids.Endpoint, []byte) (keyring.State, error)) error {
	cursor := Cursor{Table: t}
	return wire.EachRecord(a.state, a.shard, class, nil, func(key, record []byte) (err error) {
		id, _ := endpointOfKey(key) // every key of these classes is an ID
		e := cursor.Find(id.Object())
		if e != nil && e.row.keys == keyring.StateNone {
			e.row.keys, err = stateOf(id, record)
		}
		return err
	})
}
