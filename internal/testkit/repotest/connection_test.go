package repotest

import (
	"go/ast"
	"path"
	"slices"
	"testing"
)

// The connection lies below the state machines that use it.
func TestConnectionImportsNoneOfItsUsers(t *testing.T) {
	users := []string{"dormouse/actors/endpoint", "dormouse/actors/client", "dormouse/actors/bootstrap"}
	found := false
	each(t, func(s source) {
		if !inside(s.dir(), "actors/conn") {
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
		t.Error("package actors/conn was not found")
	}
}

// Package endpoint leaves DTLS sessions and message IDs to its connection. The exceptions are the stored form of the
// contact record, the exported names that take a session, and the code that binds the connection to the endpoint.
func TestFewEndpointFilesKnowSessionsOrMessageIDs(t *testing.T) {
	allowed := []string{"connection.go", "contact.go", "contact_record.go", "establish.go", "sessionsecret.go"}
	eachSelector(t, []string{"actors/endpoint"}, func(s source, x *ast.SelectorExpr, isAssigned bool) {
		if concernsSessionsOrMessageIDs(x, isAssigned) && !slices.Contains(allowed, path.Base(s.path)) {
			t.Errorf("%s uses %s: ask the connection (package actors/conn) instead",
				positions.Position(x.Pos()), x.Sel.Name)
		}
	})
}

func concernsSessionsOrMessageIDs(x *ast.SelectorExpr, isAssigned bool) bool {
	switch qualifier(x) {
	case "session", "dtlsrec":
		return x.Sel.Name != "Audit" // Env only declares this hook for tests
	case "exchange":
		return slices.Contains([]string{"MIDs", "Answers", "ParseAnswers", "Fingerprint"}, x.Sel.Name)
	case "conn":
		return slices.Contains([]string{"Session", "Record", "Handshake", "Exchanges"}, x.Sel.Name)
	case "at": // an endpoint's contact; other types have fields with these names too
		if x.Sel.Name == "Secret" || x.Sel.Name == "Unproven" {
			return true
		}
	}
	if x.Sel.Name == "Sealed" { // a Datagram is built with this field, but handlers ask whether it is authenticated
		return !isAssigned
	}
	return slices.Contains([]string{"Session", "SecretApart", "MessageID", "UseMessageID"}, x.Sel.Name)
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

// qualifier returns the name just before the last dot, such as "at" for e.at.Path.
func qualifier(x *ast.SelectorExpr) string {
	switch left := x.X.(type) {
	case *ast.Ident:
		return left.Name
	case *ast.SelectorExpr:
		return left.Sel.Name
	}
	return ""
}
