package login

import (
	"bytes"
	"encoding/json"
	"fmt"

	"dormouse/codec/wire"
	"dormouse/node/api/access"
)

// Second factors, login policies and the grants of single sign-on have the layout of definitions, so that they are deleted with
// their tenant. They are no system.Kind, because they change together with sessions, and a login changes a
// factor without an audit entry.

func factorKey(tenant, user string) []byte { return []byte(tenant + "\x00second factor\x00" + user) }
func policyKey(tenant string) []byte       { return []byte(tenant + "\x00login policy\x00all") }
func grantsKey(tenant, user string) []byte { return []byte(tenant + "\x00sign-on grants\x00" + user) }

func removalKey(tenant string) []byte {
	return []byte(access.Management + "\x00removed tenant\x00" + tenant)
}

var bindingsKey = []byte(access.Management + "\x00sign-on bindings\x00all")

// recordHeader holds the version and the revision of a definition.
const recordHeader = "\x01\x00"

// readRecord leaves record as it is if nothing is stored.
func (s *Service) readRecord(key []byte, record any) error {
	value, found, err := s.group.Get(wire.ClassDefinition, key)
	if !found {
		return err
	}
	return parseRecord(key, value, record)
}

func parseRecord(key, value []byte, record any) error {
	err := json.Unmarshal(bytes.TrimPrefix(value, []byte(recordHeader)), record)
	if err != nil {
		return fmt.Errorf("cannot decode the record %q: %w", key, err)
	}
	return nil
}

func (c *change) putRecord(key []byte, record any) {
	text, _ := json.Marshal(record) // all these records can always be encoded
	c.Batch.Put(wire.ClassDefinition, key, append([]byte(recordHeader), text...))
}
