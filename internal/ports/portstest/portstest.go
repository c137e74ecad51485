// Package portstest reserves ports for the length of a test.
package portstest

import (
	"testing"

	"dormouse/internal/ports"
)

// Reserve returns a block on the loopback, which is released when the test ends.
func Reserve(t testing.TB) *ports.Block {
	t.Helper()
	b, err := ports.Reserve(ports.Loopback)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Release)
	return b
}
