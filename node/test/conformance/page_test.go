package conformance

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const root = "../../.."

// cases are all numbers of the specification, in the order of cases.csv.
var cases = slices.Concat(
	span(0, 12), []int{19}, // bootstrap
	span(101, 111),
	span(201, 205), []int{210, 211, 212, 215}, []int{220}, span(221, 237), []int{241, 256, 257, 260, 261, 264, 266, 270, 271, 280, 281, 290},
	span(301, 313),
	span(401, 406),
	[]int{551, 555, 556, 560, 565, 566, 651, 652, 655, 656, 657, 660, 661, 670, 680, 685},
	[]int{701, 705, 710, 711, 720, 730, 735, 751, 755, 756, 760}, span(770, 780),
	[]int{801, 805, 810, 811, 820, 830, 835, 901, 905, 910, 911, 920, 930, 935, 950, 951},
	span(1200, 1204), []int{1250, 1350, 1600, 1605, 1610, 1611, 1620, 1630, 1635, 1900, 1901, 2000, 2001},
)

func span(first, last int) (out []int) {
	for n := first; n <= last; n++ {
		out = append(out, n)
	}
	return out
}

// row is one row of a table in testdata.
type row struct {
	number int
	status string
	tests  []string // "codec/tlv.TestVectors", with a scenario's name behind a slash
}

// readTable reads a CSV file of testdata. Each row begins with its number, and ends with its status and its tests.
func readTable(t *testing.T, name string) []row {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	check(t, err)
	records, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	check(t, err)
	var rows []row
	for _, cells := range records[1:] {
		number, err := strconv.Atoi(cells[0])
		check(t, err)
		last := len(cells) - 1
		rows = append(rows, row{number: number, status: cells[last-1], tests: strings.Fields(cells[last])})
	}
	return rows
}

// tests are the test functions of a package, read once each.
func tests(t *testing.T, read map[string][]string, pkg string) []string {
	t.Helper()
	if found, ok := read[pkg]; ok {
		return found
	}
	files, err := filepath.Glob(filepath.Join(root, filepath.FromSlash(pkg), "*_test.go"))
	check(t, err)
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		check(t, err)
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && strings.HasPrefix(f.Name.Name, "Test") {
				read[pkg] = append(read[pkg], f.Name.Name)
			}
		}
	}
	return read[pkg]
}

// exists reports whether a test is there: the function and, where it names a
// scenario, that file of the package's testdata.
func exists(t *testing.T, read map[string][]string, test string) bool {
	t.Helper()
	pkg, name, _ := strings.Cut(test, ".")
	name, scenario, some := strings.Cut(name, "/")
	if some {
		if _, err := os.Stat(filepath.Join(root, filepath.FromSlash(pkg), "testdata", scenario+".txt")); err != nil {
			return false
		}
	}
	return slices.Contains(tests(t, read, pkg), name)
}

// The tables have one row for each case of the specification, each rule and each
// line of the checklist; what passes there has tests, which exist.
func TestTables(t *testing.T) {
	t.Parallel()
	wanted := map[string][]int{"cases.csv": cases, "rules.csv": span(1, 30), "checklist.csv": span(1, 33)}
	if len(cases) != 155 {
		t.Errorf("%d cases", len(cases))
	}
	read := map[string][]string{}
	for table, numbers := range wanted {
		var got []int
		for _, r := range readTable(t, table) {
			got = append(got, r.number)
			checkRow(t, read, table, r)
		}
		if !slices.Equal(got, numbers) {
			t.Errorf("%s: rows %v, want %v", table, got, numbers)
		}
	}
	checkNames(t, readTable(t, "cases.csv"), tests(t, read, "node/test/conformance"))
}

func TestManualCountsTheCases(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(root, "docs", "clients.md"))
	check(t, err)
	count := map[string]int{}
	for _, r := range readTable(t, "cases.csv") {
		count[knownStatus.FindString(r.status)]++
	}
	want := fmt.Sprintf("has %d cases, of which the server passes %d. For %d cases, the ETS defines no test procedure, and %d cases need",
		len(cases), count["passes"], count["no procedure"], count["out of scope"])
	if !strings.Contains(string(page), want) {
		t.Errorf("docs/clients.md does not say %q", want)
	}
}

var knownStatus = regexp.MustCompile(`^(passes|no procedure|out of scope)\b`)

func checkRow(t *testing.T, read map[string][]string, table string, r row) {
	t.Helper()
	at := fmt.Sprintf("%s, %d", table, r.number)
	if !knownStatus.MatchString(r.status) {
		t.Errorf("%s: status %q", at, r.status)
	}
	if strings.HasPrefix(r.status, "passes") && len(r.tests) == 0 {
		t.Errorf("%s passes without a test", at)
	}
	for _, test := range r.tests {
		if !exists(t, read, test) {
			t.Errorf("%s: there is no %s", at, test)
		}
	}
}

// checkNames compares the other way round: the tests named after cases are
// those of the rows, and each stands in its own.
func checkNames(t *testing.T, rows []row, functions []string) {
	t.Helper()
	for _, name := range functions {
		number, ok := strings.CutPrefix(name, "TestOMA")
		if !ok {
			continue
		}
		i := slices.IndexFunc(rows, func(r row) bool { return strconv.Itoa(r.number) == number })
		if i < 0 || !slices.Contains(rows[i].tests, "node/test/conformance."+name) {
			t.Errorf("%s stands in no row of its case", name)
		}
	}
}
