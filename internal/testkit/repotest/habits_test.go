package repotest

import (
	"go/ast"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A package's first sentence says what it is, that of a program what it does.
// A package that consists of tests alone says it there.
func TestPackageComments(t *testing.T) {
	type state struct{ program, said, saidInTest bool }
	packages := map[string]*state{}
	each(t, func(s source) {
		p := packages[s.dir()]
		if p == nil {
			p = &state{}
			packages[s.dir()] = p
		}
		name := s.file.Name.Name
		doc := s.file.Doc.Text()
		said := strings.HasPrefix(doc, "Package "+name+" ") || name == "main" && strings.HasPrefix(doc, "Command ")
		if !s.test {
			p.program = true
			p.said = p.said || said
		}
		p.saidInTest = p.saidInTest || s.test && said
	})
	for dir, p := range packages {
		if !p.said && (p.program || !p.saidInTest) {
			t.Errorf("%s has no comment that begins with \"Package\" and its name", dir)
		}
	}
}

// Releases of pion/dtls v2 have no Connection ID: see ARCHITECTURE.md.
func TestPinnedVersions(t *testing.T) {
	t.Chdir(root)
	text, err := os.ReadFile("go.mod")
	if err != nil {
		t.Fatal(err)
	}
	pins := map[string]string{
		"github.com/pion/dtls/v2": "v2.2.8-0.20240701035148-45e16a098c47",
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(strings.TrimPrefix(strings.TrimSpace(line), "require "))
		if len(fields) == 0 {
			continue
		}
		if slices.Contains([]string{"replace", "exclude", "retract", "toolchain"}, fields[0]) {
			t.Errorf("go.mod has a line %q", strings.TrimSpace(line))
		}
		if want, pinned := pins[fields[0]]; pinned {
			if len(fields) < 2 || fields[1] != want {
				t.Errorf("go.mod: %q, want %s", strings.TrimSpace(line), want)
			}
			delete(pins, fields[0])
		}
	}
	for module := range pins {
		t.Errorf("go.mod does not name %s", module)
	}
}

// calls lists the positions where a function of a package is named.
func calls(s source, pkg string, names ...string) (at []string) {
	ast.Inspect(s.file, func(n ast.Node) bool {
		selector, ok := n.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		if x, ok := selector.X.(*ast.Ident); ok && x.Name == pkg && slices.Contains(names, selector.Sel.Name) {
			at = append(at, positions.Position(n.Pos()).String()+": "+pkg+"."+selector.Sel.Name)
		}
		return true
	})
	return at
}

// A test that sleeps is slow on a fast machine and fails on a slow one:
// testing/synctest has time that passes by itself.
func TestNoSleepsInTests(t *testing.T) {
	each(t, func(s source) {
		if !s.test {
			return
		}
		for _, at := range calls(s, "time", "Sleep") {
			t.Error(at)
		}
	})
}

// A test that draws from the global generator cannot be repeated: seedtest has seeds that can.
func TestRandomTestsHaveSeeds(t *testing.T) {
	excepted := map[string]string{
		"cluster/sim/sim_test.go":               "prints SIM_SEED",
		"node/test/datamodel/datamodel_test.go": "prints MODEL_SEED",
		"deploy/helm_test.go":                   "needs addresses that no other run has",
		"node/app/state_bench_test.go":          "fills values that nobody reads",
		"node/test/updates/processes_test.go":   "loses datagrams in real time, whose order no seed repeats",
	}
	each(t, func(s source) {
		if !s.test || excepted[s.path] != "" {
			return
		}
		for _, at := range calls(s, "rand", "N", "Int32", "Int64", "IntN", "Int32N", "Int64N", "Uint32", "Uint64", "UintN", "Uint32N", "Uint64N", "Float64", "NormFloat64", "Perm", "Shuffle") {
			t.Error(at)
		}
	})
}

// A file is one concept. Tests may be longer: a table is as long as what it
// is taken from.
func TestFileLength(t *testing.T) {
	const most = 600
	each(t, func(s source) {
		if !s.test && s.lines > most && !ast.IsGenerated(s.file) {
			t.Errorf("%s has %d lines, at most %d", s.path, s.lines, most)
		}
	})
}

func TestNothingIsLeftForLater(t *testing.T) {
	later := regexp.MustCompile(`\b(TODO|FIXME|XXX)\b`)
	each(t, func(s source) {
		if path.Base(s.path) == "habits_test.go" {
			return
		}
		for _, group := range s.file.Comments {
			for _, c := range group.List {
				if later.MatchString(c.Text) {
					t.Errorf("%s: %s", positions.Position(c.Pos()), c.Text)
				}
			}
		}
	})
}
