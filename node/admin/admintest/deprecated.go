// Package admintest is the first release's name for node/backend/backendtest.
//
// Deprecated: use dormouse/node/backend/backendtest.
package admintest

import (
	"dormouse/node/backend"
	"dormouse/node/backend/backendtest"
)

// Deprecated: use backendtest.Backend.
type Backend = backendtest.Backend

// Deprecated: use backendtest.Everybody.
type Everybody = backendtest.Everybody

// Deprecated: use backendtest.Someone.
type Someone = backendtest.Someone

// Deprecated: use backendtest.New.
func New() *backendtest.Backend {
	return backendtest.New()
}

// Deprecated: use backendtest.For.
func For(b backend.Backend) func(tenant string) backend.Backend {
	return backendtest.For(b)
}
