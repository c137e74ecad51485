// Package catest provides a store of certificate authorities for tests that run without a cluster.
package catest

import (
	"bytes"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/pki"
	"dormouse/persistence/seal"
)

// NewStore returns a pki.AuthorityStore for tests, at the newest format level and with the seal keys of Ring(t, 1). If
// group is nil, the store uses a new in-memory system group.
func NewStore(t *testing.T, group *system.Group) pki.AuthorityStore {
	env := &endpoint.Env{Level: func() format.Level { return format.Program().Newest }, Seal: Ring(t, 1)}
	if group == nil {
		door := owner.NewDoor(owner.Options{Env: env})
		group = system.New(system.Options{Store: systemtest.New(), Door: door})
		door.Open(nil, group)
	}
	return pki.AuthorityStore{Group: group, Env: env}
}

// Ring returns a ring of seal keys for tests. Each key consists of one of the given bytes repeated 32
// times, and the first key is used for encryption.
func Ring(t *testing.T, keys ...byte) *seal.Ring {
	var long [][]byte
	for _, key := range keys {
		long = append(long, bytes.Repeat([]byte{key}, 32))
	}
	ring, err := seal.New(long...)
	if err != nil {
		t.Fatal(err)
	}
	return ring
}
