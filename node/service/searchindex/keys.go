package searchindex

import (
	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func keyStateOf(record []byte) (keyring.State, error) {
	c, err := endpoint.ParseCredentials(record)
	return c.KeyState(), err
}

func (a *statusReader) readKeyState(id ids.Endpoint) (keyring.State, error) {
	record, found, err := a.state.Get(a.shard, wire.ClassCredentials, wire.EndpointKey(id), nil)
	if !found {
		return keyring.StateNone, err
	}
	return keyStateOf(record)
}

// addKeyStates sets the key states of all devices of the table, with one scan.
func (a *statusReader) addKeyStates(t *Table) error {
	cursor := Cursor{Table: t}
	return wire.EachRecord(a.state, a.shard, wire.ClassCredentials, nil, func(key, record []byte) (err error) {
		id, _ := endpointOfKey(key) // every key of this class is an ID
		e := cursor.Find(id.Object())
		if e != nil {
			e.row.keys, err = keyStateOf(record)
		}
		return err
	})
}
