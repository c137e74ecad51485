// Package suite divides the tests between `make test`, which is quick, and `make integration`.
package suite

import (
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"strings"
	"testing"
)

// Integration marks a test that waits for real elections, processes or other programs, or that computes for
// more than about half a second. Call it in the first line of a test, of a subtest, or of a helper in a test file.
//
// `make test` and `go test -short` skip the test, and `make integration` runs it. In the folders that the variable
// INTEGRATION lists, the test also runs with -short, which is how `make race` gets the short forms of long tests. The
// variable RACE_PART, such as 2/3, limits that to one part of these tests.
func Integration(t testing.TB) {
	t.Helper()
	if !testing.Short() {
		return
	}
	if !isListed() {
		t.Skip("this is an integration test: make integration runs it")
	}
	part := os.Getenv("RACE_PART")
	isSelected, err := isInPart(t.Name(), part)
	if err != nil {
		t.Fatal(err)
	}
	if !isSelected {
		t.Skipf("this integration test is not in part %s: make race without RACE_PART runs it", part)
	}
}

// isInPart reports whether a test belongs to a part such as 2/3. The empty part has all tests. A subtest belongs to the
// part of its test.
func isInPart(name, part string) (bool, error) {
	if part == "" {
		return true, nil
	}
	var number, parts uint32
	_, err := fmt.Sscanf(part, "%d/%d", &number, &parts)
	if err != nil || number < 1 || number > parts {
		return false, fmt.Errorf("RACE_PART must have the form 2/3, but is %q", part)
	}
	test, _, _ := strings.Cut(name, "/")
	return crc32.ChecksumIEEE([]byte(test))%parts == number-1, nil
}

// isListed reports whether INTEGRATION names the package that is being tested, in the form ./node/app/.
func isListed() bool {
	dir, _ := os.Getwd() // an empty path matches no folder
	return slices.ContainsFunc(strings.Fields(os.Getenv("INTEGRATION")), func(folder string) bool {
		return strings.HasSuffix(dir+"/", strings.TrimPrefix(folder, "."))
	})
}
