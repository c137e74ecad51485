package repotest

import (
	"go/ast"
	"strings"
	"testing"
)

const (
	uiRoot  = "node/ui"
	uiAreas = "node/ui/internal/area"
	uiKit   = "node/ui/internal/kit"

	// maxUIPackageLines limits the Go source of one package of the web interface, without its tests.
	maxUIPackageLines = 6000
)

// Pages are registered in the list in node/ui/areas.go, and never as a side effect of an import.
func TestWebInterfaceHasNoInitFunctions(t *testing.T) {
	each(t, func(s source) {
		if !inside(s.dir(), uiRoot) {
			return
		}
		for _, decl := range s.file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.Name == "init" {
				t.Errorf("%s has an init function: declare pages and menu items in the package's Area", s.path)
			}
		}
	})
}

// Only package ui imports the areas. So no area knows another one, and the kit knows none of them.
func TestAreasOfWebInterfaceStayApart(t *testing.T) {
	each(t, func(s source) {
		if !inside(s.dir(), uiRoot) || s.dir() == uiRoot {
			return
		}
		if inside(s.dir(), uiRoot+"/internal") && !inside(s.dir(), uiAreas, uiKit) {
			t.Errorf("%s is neither below %s nor below %s", s.path, uiAreas, uiKit)
		}
		for _, imported := range s.imports() {
			pkg := strings.TrimPrefix(imported, "dormouse/")
			if inside(pkg, uiAreas) && pkg != s.dir() {
				t.Errorf("%s imports the area %s: move what they share to a package below %s", s.path, pkg, uiKit)
			}
		}
	})
}

func TestPackagesOfWebInterfaceStaySmall(t *testing.T) {
	lines := map[string]int{}
	each(t, func(s source) {
		if inside(s.dir(), uiRoot) && !s.test {
			lines[s.dir()] += s.lines
		}
	})
	for dir, n := range lines {
		if n > maxUIPackageLines {
			t.Errorf("%s has %d lines, but the limit is %d: split the package", dir, n, maxUIPackageLines)
		}
	}
}

// Nearly all packages of the web interface import these two. If they depended on the endpoint, every change to the
// endpoint would compile the whole web interface again, and each of its test programs would link the endpoint.
func TestCoreOfWebInterfaceDoesNotDependOnTheEndpoint(t *testing.T) {
	imports := map[string][]string{}
	each(t, func(s source) {
		if pkg := "dormouse/" + s.dir(); !s.test {
			imports[pkg] = append(imports[pkg], s.imports()...)
		}
	})
	var follow func(chain, pkg string)
	follow = func(chain, pkg string) {
		if pkg == "dormouse/actors/endpoint" {
			t.Errorf("this chain of imports reaches the endpoint:%s", chain)
		}
		next := imports[pkg]
		delete(imports, pkg)
		for _, imported := range next {
			follow(chain+"\n"+pkg, imported)
		}
	}
	follow("", "dormouse/"+uiKit+"/web")
	follow("", "dormouse/"+uiKit+"/devicepage")
}
