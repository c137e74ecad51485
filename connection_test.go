package dormouse_test

import (
	"go/ast"
	"slices"
	"testing"
)

// The connection lies below the state machines that use it.
func TestConnectionImportsNoneOfItsUsers(t *testing.T) {
	users := []string{"dormouse/actors/endpoint", "dormouse/actors/client", "dormouse/actors/bootstrap"}
	found := false
	each(t, func(s source) {
		if !inside(s.dir(), "actors/internal/conn") {
			return
		}
		found = true
		for _, imported := range s.imports() {
			if inside(imported, users...) {
				t.Errorf("%s imports %s: declare what the connection needs in conn.Host", s.path, imported)
			}
		}
	})
	if !found {
		t.Error("package actors/internal/conn was not found")
	}
}

// The LwM2M server and the bootstrap server share one implementation of sessions and stored responses.
func TestOnlyTheConnectionHandlesSessions(t *testing.T) {
	reserved := []string{
		"ParseSecret", "AppendSecret", "AppendState", "OpenInto", "SendSealed", "SendClose",
		"ParseAnswers", "MIDs",
	}
	users := []string{"actors/endpoint", "actors/client", "actors/bootstrap", "actors/internal/work"}
	eachSelector(t, users, func(s source, x *ast.SelectorExpr, _ bool) {
		if slices.Contains(reserved, x.Sel.Name) {
			t.Errorf("%s uses %s: use conn.Session or conn.Exchanges instead", positions.Position(x.Pos()), x.Sel.Name)
		}
	})
}

// eachSelector visits every expression of the form a.b in the trees, except in tests.
func eachSelector(t *testing.T, trees []string, visit func(s source, x *ast.SelectorExpr, isAssigned bool)) {
	t.Helper()
	each(t, func(s source) {
		if s.test || !inside(s.dir(), trees...) {
			return
		}
		assigned := map[ast.Expr]bool{}
		ast.Inspect(s.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.AssignStmt:
				for _, left := range n.Lhs {
					assigned[left] = true
				}
			case *ast.SelectorExpr:
				visit(s, n, assigned[n])
			}
			return true
		})
	})
}
