package searchindex

import (
	"errors"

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
	var malformed error
	err := a.state.Scan(a.shard, wire.ClassCredentials, nil, nil, false, func(key, record []byte) bool {
		id, _ := endpointOfKey(key) // every key of this class is an ID
		e := cursor.Find(id.Object())
		if e != nil {
			e.row.keys, malformed = keyStateOf(record)
		}
		return malformed == nil
	})
	return errors.Join(err, malformed)
}
