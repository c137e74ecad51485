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
	forbidden := []string{"dormouse/" + workTree, "dormouse/actors/endpoint", "dormouse/actors/conn"}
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

// The state of a kind of work has no exported fields, so the compiler keeps all other packages out of it.
func TestKindsOfWorkHavePrivateStateAndSmallInterfaces(t *testing.T) {
	eachType(t, workTree, func(_ source, spec *ast.TypeSpec) {
		declared, isStruct := spec.Type.(*ast.StructType)
		if !isStruct || spec.Name.Name != "State" {
			return
		}
		for _, field := range declared.Fields.List {
			if len(field.Names) == 0 && ast.IsExported(strings.TrimLeft(types.ExprString(field.Type), "*")) ||
				slices.ContainsFunc(field.Names, (*ast.Ident).IsExported) {
				t.Errorf("%s: State must have no exported fields", positions.Position(field.Pos()))
			}
		}
	})
	counts := countMethods(t, "actors/internal")
	for name, count := range counts {
		if limit := max(mostMethods, wideInterfaces[name]); count > limit {
			t.Errorf("%s has %d methods in all, but may have at most %d", name, count, limit)
		}
	}
	for name, limit := range wideInterfaces {
		if counts[name] < limit {
			t.Errorf("%s now has only %d methods: lower its entry in wideInterfaces", name, counts[name])
		}
	}
}

// mostMethods limits the methods of an interface below actors/internal, as countMethods counts them.
const mostMethods = 12

// wideInterfaces has the sizes of the interfaces that exceed mostMethods. Do not add an entry or raise a number.
var wideInterfaces = map[string]int{
	"campaignwork.Host":       41,
	"campaignwork.Operations": 13,
	"conn.Host":               22,
	"firmwarework.Host":       46,
	"gatewaywork.EndDevice":   24,
	"gatewaywork.Host":        44,
	"gatewaywork.Inventory":   27,
	"observework.Host":        29,
	"rulework.Host":           19,
}

// countMethods returns the number of methods of each interface in a tree, by a name such as rulework.Host. It includes
// the embedded interfaces, and those of the same package that a method takes or returns.
func countMethods(t *testing.T, tree string) map[string]int {
	interfaces := map[string]*ast.InterfaceType{}
	counts := map[string]int{}
	for _, layer := range []string{"actors", "codec", "internal/domain"} {
		eachType(t, layer, func(s source, spec *ast.TypeSpec) {
			if declared, isInterface := spec.Type.(*ast.InterfaceType); isInterface {
				name := s.file.Name.Name + "." + spec.Name.Name
				if interfaces[name] = declared; inside(s.dir(), tree) {
					counts[name] = 0
				}
			}
		})
	}
	var collect func(name string, methods map[string]bool)
	collect = func(name string, methods map[string]bool) {
		if interfaces[name] == nil {
			t.Fatalf("the methods of the embedded %s cannot be counted, because its declaration was not found", name)
		}
		pkg, _, _ := strings.Cut(name, ".")
		for _, field := range interfaces[name].Methods.List {
			if len(field.Names) > 0 {
				method := name + "." + field.Names[0].Name
				if methods[method] {
					continue
				}
				methods[method] = true
				ast.Inspect(field.Type, func(n ast.Node) bool {
					if used, isName := n.(*ast.Ident); isName && interfaces[pkg+"."+used.Name] != nil {
						collect(pkg+"."+used.Name, methods)
					}
					_, isForeign := n.(*ast.SelectorExpr)
					return !isForeign
				})
			} else if local, isLocal := field.Type.(*ast.Ident); isLocal {
				collect(pkg+"."+local.Name, methods)
			} else {
				collect(types.ExprString(field.Type), methods)
			}
		}
	}
	for name := range counts {
		methods := map[string]bool{}
		collect(name, methods)
		counts[name] = len(methods)
	}
	return counts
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
