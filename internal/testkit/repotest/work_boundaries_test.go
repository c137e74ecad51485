package repotest

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

const workTree = "actors/internal/work"

// A kind of work reaches the endpoint, the connection and the other kinds only through its Host.
func TestKindsOfWorkImportNeitherEachOtherNorTheEndpoint(t *testing.T) {
	forbidden := []string{"dormouse/" + workTree, "dormouse/actors/endpoint", "dormouse/actors/internal/conn"}
	kinds := map[string]bool{}
	each(t, func(s source) {
		if s.test || !inside(s.dir(), workTree) {
			return
		}
		kinds[s.dir()] = true
		for _, imported := range s.imports() {
			if inside(imported, forbidden...) {
				t.Errorf("%s imports %s: declare what the work needs in its Host", s.path, imported)
			}
		}
	})
	if len(kinds) < 5 {
		t.Errorf("only %d kinds of work were found", len(kinds))
	}
}

// The state of a kind of work has no exported fields, so the compiler keeps all other packages out of it. An
// interface describes one role, and a Host with several roles embeds an interface for each.
func TestKindsOfWorkHavePrivateStateAndSmallInterfaces(t *testing.T) {
	const mostMethods = 12
	eachType(t, workTree, func(s source, spec *ast.TypeSpec) {
		switch declared := spec.Type.(type) {
		case *ast.StructType:
			for _, field := range declared.Fields.List {
				isExported := len(field.Names) == 0 && ast.IsExported(strings.TrimLeft(types.ExprString(field.Type), "*")) ||
					slices.ContainsFunc(field.Names, (*ast.Ident).IsExported)
				if spec.Name.Name == "State" && isExported {
					t.Errorf("%s: State must have no exported fields", positions.Position(field.Pos()))
				}
			}
		case *ast.InterfaceType:
			methods := 0
			for _, method := range declared.Methods.List {
				methods += len(method.Names)
			}
			if methods > mostMethods {
				t.Errorf("%s: %s declares %d methods, at most %d", s.path, spec.Name, methods, mostMethods)
			}
		}
	})
}

// A type that embeds the endpoint can reach all of its state. Only a few small kinds of work do so.
func TestNoFurtherTypeEmbedsTheEndpoint(t *testing.T) {
	known := []string{"adapter", "restWork", "operationWork", "profileWork", "basicsWork", "postOperationWork"}
	eachType(t, "actors/endpoint", func(s source, spec *ast.TypeSpec) {
		declared, isStruct := spec.Type.(*ast.StructType)
		if !isStruct || slices.Contains(known, spec.Name.Name) {
			return
		}
		for _, field := range declared.Fields.List {
			name := strings.TrimLeft(types.ExprString(field.Type), "*")
			if len(field.Names) == 0 && (name == "Endpoint" || name == "adapter") {
				t.Errorf("%s: %s embeds %s: put new work into a package below %s", s.path, spec.Name, name, workTree)
			}
		}
	})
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

// eachType visits the type declarations in a tree, except in tests.
func eachType(t *testing.T, tree string, visit func(source, *ast.TypeSpec)) {
	t.Helper()
	each(t, func(s source) {
		if s.test || !inside(s.dir(), tree) {
			return
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			if spec, isType := n.(*ast.TypeSpec); isType {
				visit(s, spec)
			}
			return true
		})
	})
}
