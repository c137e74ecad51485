// Package portstest reserves ports for the duration of a test.
package portstest

import (
	"testing"

	"dormouse/internal/util/ports"
)

// Reserve reserves a block of ports on the loopback address, and releases it when the test ends. It
// fails the test if no block is free.
func Reserve(t testing.TB) *ports.Block {
	t.Helper()
	b, err := ports.Reserve(ports.Loopback)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Release)
	return b
}
