package repotest

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// The state of a kind of work has no exported fields, so the compiler keeps all other packages out of it.
func TestKindsOfWorkHavePrivateState(t *testing.T) {
	each(t, func(s source) {
		if s.test || !isKindOfWork(s.dir()) {
			return
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			spec, isType := n.(*ast.TypeSpec)
			if !isType || spec.Name.Name != "State" {
				return true
			}
			declared, isStruct := spec.Type.(*ast.StructType)
			if isStruct && slices.ContainsFunc(declared.Fields.List, isExportedField) {
				t.Errorf("%s: State must have no exported fields", positions.Position(spec.Pos()))
			}
			return false
		})
	})
}

func isExportedField(field *ast.Field) bool {
	if len(field.Names) == 0 {
		return ast.IsExported(strings.TrimLeft(types.ExprString(field.Type), "*"))
	}
	return slices.ContainsFunc(field.Names, (*ast.Ident).IsExported)
}

// Each field of ownWork belongs to one kind of work. For example, only profileWork may use own.profile, and only
// ruleHost may use own.rule.
func TestOwnWorkKeepsItsBorders(t *testing.T) {
	touched := 0
	each(t, func(s source) {
		if s.dir() != "actors/endpoint" || s.test {
			return
		}
		for _, declaration := range s.file.Decls {
			receiver := ""
			if f, ok := declaration.(*ast.FuncDecl); ok && f.Recv != nil {
				receiver = types.ExprString(f.Recv.List[0].Type)
			}
			ast.Inspect(declaration, func(n ast.Node) bool {
				if field, ok := n.(*ast.SelectorExpr); ok && strings.HasSuffix(types.ExprString(field.X), ".own") {
					if touched++; receiver != field.Sel.Name+"Work" && receiver != field.Sel.Name+"Host" {
						t.Errorf("%s: only %sWork or %[2]sHost may touch own.%[2]s", positions.Position(n.Pos()), field.Sel.Name)
					}
				}
				return true
			})
		}
	})
	if touched == 0 {
		t.Error("no field of ownWork was found")
	}
}

// The LwM2M server and the bootstrap server share one implementation of sessions and stored responses.
func TestOnlyTheConnectionHandlesSessions(t *testing.T) {
	reserved := []string{
		"ParseSecret", "AppendSecret", "AppendState", "OpenInto", "SendSealed", "SendClose",
		"ParseAnswers", "MIDs",
	}
	each(t, func(s source) {
		usesConnection := isKindOfWork(s.dir()) || inside(s.dir(), "actors/endpoint", "actors/client", "actors/bootstrap")
		if s.test || !usesConnection {
			return
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			if x, ok := n.(*ast.SelectorExpr); ok && slices.Contains(reserved, x.Sel.Name) {
				t.Errorf("%s uses %s: use conn.Session or conn.Exchanges instead", positions.Position(x.Pos()), x.Sel.Name)
			}
			return true
		})
	})
}
