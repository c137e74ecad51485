package repotest

import (
	"regexp"
	"strings"
	"testing"
)

func TestHelpListsEveryTarget(t *testing.T) {
	t.Chdir(root)
	help := mustRun(t, ".", "make", "help")
	rules := regexp.MustCompile(`(?m)^([a-z][a-z0-9 -]*):`).FindAllStringSubmatch(prose(t, "Makefile")+prose(t, "bench/benchmarks.mk"), -1)
	if len(rules) == 0 {
		t.Fatal("no target was found")
	}
	for _, rule := range rules {
		for target := range strings.FieldsSeq(rule[1]) {
			if !strings.Contains(help, "\n  "+target+" ") {
				t.Errorf("make help does not list %s: put a comment \"## %[1]s: ...\" above its rule", target)
			}
		}
	}
}

// `make integration` finds its tests by reading the test files. It would miss a test that a helper in
// another file skips or shortens.
func TestOnlyTestFilesDependOnShort(t *testing.T) {
	each(t, func(s source) {
		if s.test || s.dir() == "internal/testkit/suite" {
			return
		}
		for _, at := range append(calls(s, "testing", "Short"), calls(s, "suite", "Integration")...) {
			t.Errorf("%s: call it from a test file instead", at)
		}
	})
}
