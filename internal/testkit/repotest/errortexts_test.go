package repotest

import (
	"go/ast"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The text of any error can reach a user, to whom the name of a Go package means nothing.
func TestErrorsDoNotBeginWithAPackageName(t *testing.T) {
	isPackage := map[string]bool{}
	each(t, func(s source) { isPackage[s.file.Name.Name] = true })
	for _, field := range strings.Fields("filter format observe query target") { // these are also names of fields or device commands
		delete(isPackage, field)
	}
	firstWord := regexp.MustCompile("^[\"`](\\w+): ")
	each(t, func(s source) {
		if s.test || servesTests(s.dir()) || inside(s.dir(), "bench", "deploy") {
			return
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			for _, text := range errorTexts(n) {
				word := firstWord.FindStringSubmatch(text.Value)
				if word != nil && isPackage[word[1]] {
					t.Errorf("%s: remove the package name from %s", positions.Position(text.Pos()), text.Value)
				}
			}
			return true
		})
	})
}

// errorTexts returns the literals of a method Error, or the first argument of a call that makes an error.
func errorTexts(n ast.Node) (texts []*ast.BasicLit) {
	var holder ast.Node
	switch n := n.(type) {
	case *ast.FuncDecl:
		if n.Name.Name == "Error" {
			holder = n
		}
	case *ast.CallExpr:
		f, isSelector := n.Fun.(*ast.SelectorExpr)
		if isSelector && len(n.Args) > 0 && slices.Contains([]string{"New", "Errorf", "Messagef"}, f.Sel.Name) {
			holder = n.Args[0]
		}
	}
	if holder == nil {
		return nil
	}
	for inner := range ast.Preorder(holder) {
		if text, isLiteral := inner.(*ast.BasicLit); isLiteral {
			texts = append(texts, text)
		}
	}
	return texts
}
