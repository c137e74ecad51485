package repotest

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// The command line and the pages describe no resource of the API a second time, so the compiler notices when they
// and a handler disagree about a field. Users' own fragments belong in the field Members of the resource's struct.
func TestFrontEndsUseTheStructsOfTheAPI(t *testing.T) {
	each(t, func(s source) {
		if s.test || !inside(s.dir(), "node/cli", "node/view", "node/ui") {
			return
		}
		for _, finding := range findUntypedCalls(s.file) {
			t.Error(finding)
		}
	})
}

func TestUntypedCallsAreFound(t *testing.T) {
	for statements, want := range map[string]int{
		`do(http.MethodPost, path, map[string]any{"a": 1}, nil)`:                         1,
		`body := map[string]string{}; do(method, path, body, nil)`:                       1,
		`_ = Change{Body: map[string]any{"a": 1}}`:                                       1,
		`c.Body = map[string]any{"a": 1}`:                                                1,
		`var page struct{ Next string }; get(path, &page)`:                               1,
		`var list []struct{ ID string }; json.Unmarshal(text, &list)`:                    1,
		`made := struct{ ID string }{}; get(path, &made)`:                                1,
		`type child struct{ ID string }; List[child](path)`:                              1,
		`var page Page[struct{ ID string }]`:                                             1,
		`var made platform.Source; do(http.MethodPost, path, api.Retry{}, &made)`:        0,
		`do(http.MethodPut, path, Change{Members: Encode(map[string]int{"a": 1})}, nil)`: 0,
		`data := struct{ Title string }{}; render(data, map[string]int{"a": 1})`:         0,
	} {
		file, err := parser.ParseFile(positions, "example.go", "package p; func f() { "+statements+" }", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := findUntypedCalls(file); len(got) != want {
			t.Errorf("%s: found %q, want %d findings", statements, got, want)
		}
	}
}

// findUntypedCalls describes the places where a map literal is the body of a request, or where a response is decoded
// into a struct that the function itself declares. It follows variables only within one function.
func findUntypedCalls(file *ast.File) (findings []string) {
	for _, declaration := range file.Decls {
		function, isFunction := declaration.(*ast.FuncDecl)
		if !isFunction {
			continue
		}
		names := localNames{}
		checkBody := func(e ast.Expr) {
			if names.kindOf(e) == mapValue {
				findings = append(findings, fmt.Sprintf("%s: a request is built from a map; use the API's struct", positions.Position(e.Pos())))
			}
		}
		checkResult := func(e ast.Expr) {
			if names.kindOf(e) == localStruct {
				findings = append(findings, fmt.Sprintf("%s: a response is read into a local struct; use the API's struct", positions.Position(e.Pos())))
			}
		}
		for node := range ast.Preorder(function) {
			names.record(node)
			for _, body := range requestBodies(node) {
				checkBody(body)
			}
			checkResult(decodedInto(node))
		}
	}
	return findings
}

// requestBodies returns the expressions of a node that may be the body of a request: the arguments of a call that names
// an HTTP method, and the value of a field called Body.
func requestBodies(node ast.Node) []ast.Expr {
	isMethod := func(e ast.Expr) bool {
		text := types.ExprString(e)
		return text == "method" || strings.HasPrefix(text, "http.Method")
	}
	switch n := node.(type) {
	case *ast.CallExpr:
		if slices.ContainsFunc(n.Args, isMethod) {
			return n.Args
		}
	case *ast.KeyValueExpr:
		if types.ExprString(n.Key) == "Body" {
			return []ast.Expr{n.Value}
		}
	case *ast.AssignStmt:
		if strings.HasSuffix(types.ExprString(n.Lhs[0]), ".Body") {
			return n.Rhs[:1]
		}
	}
	return nil
}

// decodedInto returns the expression of a node that may receive a response, or nil: the variable whose address is the last
// argument of a call, or a type argument.
func decodedInto(node ast.Node) ast.Expr {
	switch n := node.(type) {
	case *ast.IndexExpr:
		return n.Index
	case *ast.CallExpr:
		if len(n.Args) == 0 {
			return nil
		}
		if address, isUnary := n.Args[len(n.Args)-1].(*ast.UnaryExpr); isUnary {
			return address.X
		}
	}
	return nil
}

type valueKind int

const (
	otherValue  valueKind = iota
	mapValue              // a map whose type is written out
	localStruct           // an anonymous or local struct with exported fields, or a slice of such structs
)

// localNames holds the kinds of the variables and types that a function has declared so far.
type localNames map[string]valueKind

func (names localNames) record(node ast.Node) {
	switch n := node.(type) {
	case *ast.TypeSpec:
		names[n.Name.Name] = names.kindOf(n.Type)
	case *ast.ValueSpec:
		for i, name := range n.Names {
			names[name.Name] = names.kindOf(n.Type)
			if len(n.Values) == len(n.Names) {
				names[name.Name] = names.kindOf(n.Values[i])
			}
		}
	case *ast.AssignStmt:
		for i, left := range n.Lhs {
			name, isName := left.(*ast.Ident)
			if isName && len(n.Rhs) == len(n.Lhs) {
				names[name.Name] = names.kindOf(n.Rhs[i])
			}
		}
	}
}

// kindOf classifies a type, a literal or a name.
func (names localNames) kindOf(e ast.Expr) valueKind {
	switch e := e.(type) {
	case *ast.Ident:
		return names[e.Name]
	case *ast.CompositeLit:
		return names.kindOf(e.Type)
	case *ast.StarExpr:
		return names.kindOf(e.X)
	case *ast.ArrayType:
		return names.kindOf(e.Elt)
	case *ast.MapType:
		return mapValue
	case *ast.StructType:
		isDecodable := func(f *ast.Field) bool { return len(f.Names) == 0 || f.Names[0].IsExported() }
		if slices.ContainsFunc(e.Fields.List, isDecodable) {
			return localStruct
		}
	}
	return otherValue
}
