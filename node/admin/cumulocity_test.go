package admin_test

import (
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dormouse/docs"
	"dormouse/node/admin"
)

var (
	// cumulocityRow matches a row of the manual's table, and captures its routes and its support.
	cumulocityRow = regexp.MustCompile("(?m)^\\| (`.*`) \\| (\\w+) \\|")
	// cumulocityRoute captures the methods and the path of a route in such a row. The methods are optional.
	cumulocityRoute = regexp.MustCompile("^`(?:([A-Z,]+) )?(/[^` ]+)`$")
	wildcardName    = regexp.MustCompile(`\{[^}]*\}`)
)

// The table of Cumulocity's routes in the manual must agree with the routes that a node serves.
func TestTableOfCumulocityRoutes(t *testing.T) {
	page, err := fs.ReadFile(docs.Files, "cumulocity.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "\n## Routes\n")
	rows := cumulocityRow.FindAllStringSubmatch(table, -1)
	if len(rows) == 0 || len(rows) != strings.Count(table, "\n| ")-1 { // the header is no row
		t.Fatalf("only %d rows of the table could be read", len(rows))
	}
	served := admin.Routes(allFeatures())
	for _, row := range rows {
		support := row[2]
		if !slices.Contains([]string{"supported", "differs", "missing"}, support) {
			t.Errorf("%s has the unknown support %q", row[1], support)
		}
		for text := range strings.SplitSeq(row[1], ", ") {
			route := cumulocityRoute.FindStringSubmatch(text)
			if route == nil || route[1] == "" && support != "missing" {
				t.Errorf("%s must have methods and a path; only a missing route may omit the methods", text)
				continue
			}
			for method := range strings.SplitSeq(route[1], ",") {
				found := servesRoute(served, method, route[2])
				if found == (support == "missing") {
					t.Errorf("the manual lists %s %s as %q, but served is %t", method, route[2], support, found)
				}
			}
		}
	}
}

// servesRoute reports whether one of the routes has the method and the path, regardless of the names of wildcards.
// An empty method stands for any method at or below the path.
func servesRoute(routes []admin.Route, method, path string) bool {
	path = wildcardName.ReplaceAllString(path, "{}")
	return slices.ContainsFunc(routes, func(r admin.Route) bool {
		pattern := wildcardName.ReplaceAllString(r.Pattern, "{}")
		if method == "" {
			return strings.HasPrefix(pattern+"/", path+"/")
		}
		return r.Method == method && pattern == path
	})
}
