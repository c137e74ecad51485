// Command selecttests prints the arguments with which `go test` runs one suite of tests. The Makefile runs it in
// the top folder of the repository:
//
//	selecttests quick|integration|all IMPORTPATH...
//
// For the quick suite, it leaves out the packages that have only integration tests, so that they are not linked.
// For the integration suite, it names the tests that -short skips or shortens, so that the others do not run twice.
package main

import (
	"fmt"
	"io/fs"
	"log"
	"os"
	"path"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 || !slices.Contains([]string{"quick", "integration", "all"}, os.Args[1]) {
		log.Fatal("usage: selecttests quick|integration|all IMPORTPATH...")
	}
	arguments, err := selectTests(os.DirFS("."), os.Args[1], os.Args[2:])
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(strings.Join(arguments, " "))
}

// selectTests returns the arguments for `go test`, with the packages in their given order.
func selectTests(root fs.FS, suite string, packages []string) ([]string, error) {
	if suite == "all" {
		return packages, nil
	}
	var selected, names []string
	for _, pkg := range packages {
		if slices.Contains(selected, pkg) {
			continue
		}
		_, dir, _ := strings.Cut(pkg, "/")
		tests, err := readTests(root, path.Clean(dir))
		if err != nil {
			return nil, fmt.Errorf("reading the tests of %s: %w", pkg, err)
		}
		names = append(names, tests.integration...)
		// A package without tests stays in the quick suite, which thereby checks that it compiles.
		isQuick := len(tests.quick) > 0 || len(tests.integration) == 0
		if suite == "quick" && isQuick || suite == "integration" && len(tests.integration) > 0 {
			selected = append(selected, pkg)
		}
	}
	if len(selected) == 0 { // without a package, `go test` would test the current folder
		return append([]string{"-run=^$"}, packages...), nil
	}
	if suite == "quick" {
		return selected, nil
	}
	slices.Sort(names)
	return append([]string{"-run=^(" + strings.Join(slices.Compact(names), "|") + ")$"}, selected...), nil
}
