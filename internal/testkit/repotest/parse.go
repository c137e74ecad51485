// Package repotest tests the repository as a whole: the layers of its packages, the habits of its code, the links
// in its manual, and its compatibility with the last release.
package repotest

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// ParseFiles calls visit for each Go file of the repository in the folder root, whatever its build tags are. The
// name of a file is relative to root. ParseFiles stops at the first file that it cannot read or parse.
func ParseFiles(root string, positions *token.FileSet, visit func(name string, lines int, file *ast.File)) error {
	files := os.DirFS(root)
	return fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		isIgnored := name == "data" || strings.HasPrefix(d.Name(), ".") || slices.Contains([]string{"bin", "testdata", "node_modules"}, d.Name())
		if d.IsDir() && isIgnored {
			return fs.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(name, ".go") {
			return nil
		}
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(positions, name, text, parser.ParseComments|parser.SkipObjectResolution)
		if err == nil {
			visit(name, bytes.Count(text, []byte("\n")), file)
		}
		return err
	})
}
