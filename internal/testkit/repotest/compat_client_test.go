package repotest

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"strings"
	"testing"
)

const clientPath = "dormouse/node/client"

// listClient returns what a program can use of the Go client, including the types of other packages in its signatures.
// Types are named without their package, because a type that has moved and left an alias behind breaks no program.
func listClient(t *testing.T, b build) surface {
	exportFile := strings.TrimSpace(mustRun(t, b.source, "go", "list", "-export", "-f", "{{.Export}}", clientPath))
	open := func(string) (io.ReadCloser, error) { return os.Open(exportFile) }
	client, err := importer.ForCompiler(token.NewFileSet(), "gc", open).Import(clientPath)
	if err != nil {
		t.Fatal(err)
	}
	s := clientSurface{surface{}}
	for _, name := range client.Scope().Names() {
		if token.IsExported(name) {
			s.addObject("", client.Scope().Lookup(name))
		}
	}
	return s.surface
}

type clientSurface struct{ surface }

// addObject adds a declaration, field or method, and the members of the types that it names.
func (s clientSurface) addObject(prefix string, o types.Object) {
	s.add("client", prefix+o.Name(), s.describe(o.Type()))
	constant, isConstant := o.(*types.Const)
	if isConstant {
		s.add("client", o.Name(), "=", constant.Val().ExactString())
	}
}

// describe returns a type as text, without the names of parameters. It adds the members of the named types in it.
func (s clientSurface) describe(typ types.Type) string {
	switch typ := typ.(type) {
	case *types.Alias:
		_, isNamed := types.Unalias(typ).(*types.Named)
		if !isNamed {
			return s.describe(types.Unalias(typ))
		}
		return s.addMembers(typ.Obj())
	case *types.Named:
		return s.addMembers(typ.Obj())
	case *types.Pointer:
		return "*" + s.describe(typ.Elem())
	case *types.Slice:
		return "[]" + s.describe(typ.Elem())
	case *types.Map:
		return "map[" + s.describe(typ.Key()) + "]" + s.describe(typ.Elem())
	case *types.Tuple:
		var parts []string
		for v := range typ.Variables() {
			parts = append(parts, s.describe(v.Type()))
		}
		return "(" + strings.Join(parts, ", ") + ")"
	case *types.Signature:
		if typ.Variadic() {
			return "variadic func" + s.describe(typ.Params()) + s.describe(typ.Results())
		}
		return "func" + s.describe(typ.Params()) + s.describe(typ.Results())
	}
	return types.TypeString(typ, func(*types.Package) string { return "" })
}

// addMembers adds the exported fields and methods of one of the project's types, and returns the type's name.
func (s clientSurface) addMembers(o *types.TypeName) string {
	name := o.Name()
	if o.Pkg() == nil || !strings.HasPrefix(o.Pkg().Path(), "dormouse/") || s.surface["client type "+name] {
		return name
	}
	s.add("client type", name)
	if types.Comparable(o.Type()) {
		s.add("client", name, "is comparable")
	}
	switch underlying := o.Type().Underlying().(type) {
	case *types.Struct:
		for field := range underlying.Fields() {
			if field.Exported() {
				s.addObject(name+".", field)
			}
		}
	default:
		s.add("client", name, "is", s.describe(underlying))
	}
	for method := range types.NewMethodSet(types.NewPointer(types.Unalias(o.Type()))).Methods() {
		if method.Obj().Exported() {
			s.addObject(name+".", method.Obj())
		}
	}
	return name
}
