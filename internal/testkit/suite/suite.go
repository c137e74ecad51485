// Package suite divides the tests between `make test`, which is quick, and `make integration`.
package suite

import "testing"

// Integration marks a test that waits for real elections, processes or other programs, or that computes for
// more than about half a second. Call it in the first line of a test, of a subtest, or of a helper in a test file.
//
// `make test` and `go test -short` skip the test, and `make integration` runs it. So does `make race`, which
// passes -short only to get the short forms of long tests.
func Integration(t testing.TB) {
	t.Helper()
	if testing.Short() && !hasRaceDetector {
		t.Skip("this is an integration test: make integration runs it")
	}
}
