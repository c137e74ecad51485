// Command ifheads reports side effects in the heads of if and switch statements in the Go files that its arguments name.
// A head may only declare variables, or assign the error that the condition checks. It exits with 1 if it finds any.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
)

func main() {
	status := 0
	positions := token.NewFileSet()
	for _, name := range os.Args[1:] {
		file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			log.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if hasEffectInHead(node) {
				fmt.Printf("%s: move the side effect into a statement of its own\n", positions.Position(node.Pos()))
				status = 1
			}
		}
	}
	os.Exit(status)
}

func hasEffectInHead(node ast.Node) bool {
	switch s := node.(type) {
	case *ast.IfStmt:
		return isEffect(s.Init) && !isErrorCheck(s)
	case *ast.SwitchStmt:
		return isEffect(s.Init)
	}
	return false
}

func isEffect(s ast.Stmt) bool {
	if assignment, ok := s.(*ast.AssignStmt); ok {
		return assignment.Tok != token.DEFINE
	}
	return s != nil
}

func isErrorCheck(s *ast.IfStmt) bool {
	a, ok := s.Init.(*ast.AssignStmt)
	return ok && len(a.Rhs) == 1 && types.ExprString(a.Lhs[len(a.Lhs)-1]) == "err" && types.ExprString(s.Cond) == "err != nil"
}
