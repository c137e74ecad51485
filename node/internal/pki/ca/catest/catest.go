// Package catest is a store of certificate authorities without a cluster, for tests.
package catest

import (
	"bytes"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/node/internal/pki/ca"
	"dormouse/node/owner"
	"dormouse/node/system"
	"dormouse/node/system/systemtest"
	"dormouse/persistence/seal"
)

// NewStore returns a store at format level 3, with seal key 1. If group is nil, it has a system group of its own.
func NewStore(t *testing.T, group *system.Group) ca.Store {
	env := &endpoint.Env{Level: func() format.Level { return format.Third }, Seal: Ring(t, 1)}
	if group == nil {
		door := owner.NewDoor(owner.Options{Env: env})
		group = system.New(system.Options{Store: systemtest.New(), Door: door})
		door.Open(nil, group)
	}
	return ca.Store{Group: group, Env: env}
}

// Ring returns seal keys, each made of one byte. The first one seals.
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
