// Package suite divides the tests between `make test`, which is quick, and `make integration`.
package suite

import (
	"os"
	"testing"
)

// Integration marks a test that waits for real elections, processes or other programs, or that computes for
// more than about half a second. Call it in the first line of a test, of a subtest, or of a helper in a test file.
//
// `make test` and `go test -short` skip the test, and `make integration` runs it. With INTEGRATION=yes, the test
// also runs with -short, which is how `make race` gets the short forms of long tests.
func Integration(t testing.TB) {
	t.Helper()
	if testing.Short() && os.Getenv("INTEGRATION") == "" {
		t.Skip("this is an integration test: make integration runs it")
	}
}
