package repotest

import (
	"go/ast"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// root is the top folder of the repository. A test that opens files begins with t.Chdir(root). TestMain cannot do
// this, because the go tool would then watch the wrong files, and show a cached result after a change.
var root, _ = filepath.Abs("../../..") // without a working directory, every test fails anyway

// source is one Go file of the repository.
type source struct {
	path  string // from the root, with slashes
	test  bool
	lines int
	file  *ast.File
}

func (s source) dir() string { return path.Dir(s.path) }

func (s source) imports() (paths []string) {
	for _, spec := range s.file.Imports {
		paths = append(paths, strings.Trim(spec.Path.Value, `"`))
	}
	return paths
}

var positions = token.NewFileSet()

// sources are all Go files, read once.
var sources = sync.OnceValues(func() (all []source, err error) {
	err = ParseFiles(root, positions, func(name string, lines int, file *ast.File) {
		all = append(all, source{name, strings.HasSuffix(name, "_test.go"), lines, file})
	})
	return all, err
})

func each(t *testing.T, f func(source)) {
	t.Helper()
	all, err := sources()
	if err != nil {
		t.Fatal(err)
	}
	if len(all) < 10 {
		t.Fatalf("only %d Go files found", len(all))
	}
	for _, s := range all {
		f(s)
	}
}

// inside reports whether a package path lies in one of the trees.
func inside(pkg string, trees ...string) bool {
	return slices.ContainsFunc(trees, func(tree string) bool {
		return pkg == tree || strings.HasPrefix(pkg, tree+"/")
	})
}
