package repotest

import (
	"go/ast"
	"slices"
	"testing"
)

// Only actors/operations writes operations, so that no writer can forget an index.
func TestOneWriterOfOperations(t *testing.T) {
	writes := []string{"Put", "Delete", "DeleteRange", "owned"}
	own := 0
	each(t, func(s source) {
		if s.test {
			return
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			if method, ok := call.Fun.(*ast.SelectorExpr); !ok || !slices.Contains(writes, method.Sel.Name) || !namesOperations(call) {
				return true
			}
			if s.dir() == "actors/operations" {
				own++
			} else {
				t.Errorf("%s writes an operation or its index: use actors/operations", positions.Position(call.Pos()))
			}
			return false
		})
	})
	if own == 0 {
		t.Error("the test does not recognise the writes of actors/operations")
	}
}

// namesOperations reports whether the class of operations, or of one of their indexes, occurs in n.
func namesOperations(n ast.Node) (found bool) {
	ast.Inspect(n, func(n ast.Node) bool {
		name, ok := n.(*ast.Ident)
		found = found || ok && slices.Contains([]string{"ClassOperation", "ClassActive", "ClassByDevice"}, name.Name)
		return !found
	})
	return found
}
