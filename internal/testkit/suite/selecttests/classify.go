package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path"
	"regexp"
	"slices"
)

const marker = "suite.Integration"

// readersOfShort are the functions whose behaviour depends on -short. Package rapid tries fewer cases with it.
var readersOfShort = []string{marker, "testing.Short", "rapid.Check", "rapid.MakeCheck"}

// endToEnd lists the packages that belong to the integration suite as a whole. Their tests drive a complete node
// with simulated devices, or start processes.
var endToEnd = []string{
	"bench/chaos", "bench/chaos/lab", "bench/chaos/syncs", "bench/cli", "bench/echo", "bench/speed", "bench/server",
	"node/client", "node/test/conformance", "node/test/interop", "node/test/updates", "node/test/campaignsim", "node/test/agedtest",
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

// packageTests holds the names of one package's tests. A test that has a short form is in both lists.
type packageTests struct{ quick, integration []string }

// readTests classifies the tests in a folder. It follows references by name alone, without types. It may
// therefore put a quick test into the integration suite as well, but it leaves no test out of both suites.
func readTests(root fs.FS, dir string) (tests packageTests, err error) {
	files, err := fs.Glob(root, path.Join(dir, "*_test.go"))
	if err != nil {
		return tests, err
	}
	var all []string
	users := userIndex{}
	for _, name := range files {
		text, err := fs.ReadFile(root, name)
		if err != nil {
			return tests, err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		if err != nil {
			return tests, err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.ValueSpec:
				for _, name := range n.Names {
					users.add(name.Name, n)
				}
			case *ast.FuncDecl:
				name := n.Name.Name
				users.add(name, n)
				if n.Recv == nil && name != "TestMain" && testName.MatchString(name) {
					all = append(all, name)
					if !slices.ContainsFunc(n.Body.List, isMarker) {
						tests.quick = append(tests.quick, name)
					}
				}
			default:
				return true
			}
			return false
		})
	}
	if slices.Contains(endToEnd, path.Clean(dir)) {
		return packageTests{integration: all}, nil
	}
	affected := users.reach(readersOfShort)
	for _, name := range all {
		if affected[name] || affected["TestMain"] || affected["init"] {
			tests.integration = append(tests.integration, name)
		}
	}
	return tests, nil
}

func isMarker(statement ast.Stmt) bool {
	expression, ok := statement.(*ast.ExprStmt)
	if !ok {
		return false
	}
	call, ok := expression.X.(*ast.CallExpr)
	return ok && types.ExprString(call.Fun) == marker
}

// userIndex maps a name to the top-level functions, methods and variables that mention it.
type userIndex map[string][]string

// add records all names that the declaration of user mentions.
func (u userIndex) add(user string, declaration ast.Node) {
	ast.Inspect(declaration, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			u[n.Name] = append(u[n.Name], user)
		case *ast.SelectorExpr:
			if pkg, ok := n.X.(*ast.Ident); ok {
				name := pkg.Name + "." + n.Sel.Name
				u[name] = append(u[name], user)
			}
		}
		return true
	})
}

// reach returns the names together with all their direct and indirect users.
func (u userIndex) reach(names []string) map[string]bool {
	reached := map[string]bool{}
	for queue := slices.Clone(names); len(queue) > 0; queue = queue[1:] {
		if name := queue[0]; !reached[name] {
			reached[name] = true
			queue = append(queue, u[name]...)
		}
	}
	return reached
}
