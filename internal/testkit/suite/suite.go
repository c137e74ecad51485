// Package suite divides the tests between `make test`, which is quick, and `make integration`.
package suite

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// Integration marks a test that waits for real elections, processes or other programs, or that computes for
// more than about half a second. Call it in the first line of a test, of a subtest, or of a helper in a test file.
//
// `make test` and `go test -short` skip the test, and `make integration` runs it. In the folders that the variable
// INTEGRATION lists, the test also runs with -short, which is how `make race` gets the short forms of long tests.
func Integration(t testing.TB) {
	t.Helper()
	if testing.Short() && !isListed() {
		t.Skip("this is an integration test: make integration runs it")
	}
}

// isListed reports whether INTEGRATION names the package that is being tested, in the form ./node/app/.
func isListed() bool {
	dir, _ := os.Getwd() // an empty path matches no folder
	return slices.ContainsFunc(strings.Fields(os.Getenv("INTEGRATION")), func(folder string) bool {
		return strings.HasSuffix(dir+"/", strings.TrimPrefix(folder, "."))
	})
}
