package admin_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/fleet/fleettest"
)

// feature tells the tests of all routes how to run one RouteSet. They then send each example, and
// check its answer against the OpenAPI document, its audit entry, its permissions and the quota.
type feature struct {
	// declared has the routes without a service. Its handlers are not called.
	declared admin.RouteSet
	// serve returns the routes on a new, empty service.
	serve func(t *testing.T, group *system.Group) admin.RouteSet
	// serveOnNode replaces serve for a feature that needs the devices and data of the test's node.
	serveOnNode func(t *testing.T, node *fleettest.Node) admin.RouteSet
	// populate creates what the example of a route needs, and returns a value for each wildcard
	// of the feature's paths. route is like "PUT /a/{b}", or no route if a test tries many.
	populate func(w *world, route string) (wildcards map[string]string)
}

// features are keyed by the name of the function that returns the RouteSet. The test file of each
// feature adds its entry in an init.
var features = map[string]feature{}

// declaredRoutes returns the routes of all features. Their handlers are not to be called.
func declaredRoutes() (sets []admin.RouteSet) {
	for _, f := range features {
		sets = append(sets, f.declared)
	}
	return sets
}

// The tests of all routes would silently skip a RouteSet that is not among the features.
func TestEveryRouteSetIsTested(t *testing.T) {
	names, _ := filepath.Glob("*.go") // the pattern is valid
	found := 0
	for _, name := range names {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range file.Decls {
			f, isFunc := declaration.(*ast.FuncDecl)
			if !isFunc || !f.Name.IsExported() || f.Type.Results.NumFields() == 0 || types.ExprString(f.Type.Results.List[0].Type) != "RouteSet" {
				continue
			}
			found++
			if _, tested := features[f.Name.Name]; !tested {
				t.Errorf("%s: add features[%q] in a test file of its own, like bulkoperations_test.go", name, f.Name.Name)
			}
		}
	}
	if found < len(features) {
		t.Errorf("%d functions return a RouteSet, but there are %d features", found, len(features))
	}
}
