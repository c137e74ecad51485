package repotest

import (
	"go/ast"
	"path"
	"slices"
	"strings"
	"testing"
)

// layers is the architecture of the repository. Production code may import only its own folder and the folders
// of later rows. The folders of one row do not know each other, and a star stands for each subfolder on its own.
var layers = [][]string{
	{"node/cmd", "deploy"},
	{"node/app"},
	{"node/admin", "node/cli", "node/ui"},
	{"node/ui/*"},
	{"node/ui/parts"},
	{"node/ui/web"},
	{"node/view", "node/config"},
	{"node/ops"},
	{"node/service"},
	{"node/transport"},
	{"node/core"},
	{"node/api"},
	{"actors", "cluster", "persistence"},
	{"internal/domain", "node/client", "bench", "docs"},
	{"internal/util"},
	{"codec"},
}

// layerOf returns the innermost folder of the table that contains a package, and the number of its row. The
// folder is empty if the table has none.
func layerOf(pkg string) (folder string, row int) {
	for ; pkg != "."; pkg = path.Dir(pkg) {
		for _, entry := range []string{pkg, path.Dir(pkg) + "/*"} {
			row = slices.IndexFunc(layers, func(folders []string) bool { return slices.Contains(folders, entry) })
			if row >= 0 {
				return pkg, row
			}
		}
	}
	return "", 0
}

// servesTests reports whether a package exists only for tests. Such a package belongs to no layer.
func servesTests(pkg string) bool {
	return strings.HasSuffix(pkg, "test") || inside(pkg, "internal/testkit", "node/test")
}

// forbidImport returns the reason why production code in one package must not import another, or "".
func forbidImport(from, to string) string {
	fromFolder, fromRow := layerOf(from)
	toFolder, toRow := layerOf(to)
	switch {
	case servesTests(to):
		return "it exists only for tests"
	case fromFolder == toFolder:
		return ""
	case toRow < fromRow:
		return "it is in a higher layer"
	case toRow == fromRow:
		return "folders of one layer do not know each other"
	case toFolder == "bench":
		return "the load harness judges the server from outside"
	case strings.HasPrefix(to, "node/ui/") && !inside(from, "node/ui"):
		return "it is a part of the web interface"
	case to == "actors/shell" && !inside(from, "node/app", "node/transport/route"):
		return "changes reach a shard through node/core/owner"
	}
	return ""
}

// eachImport visits every import of one of our packages in production code.
func eachImport(t *testing.T, visit func(s source, pkg string)) {
	t.Helper()
	each(t, func(s source) {
		if s.test || servesTests(s.dir()) {
			return
		}
		for _, imported := range s.imports() {
			if pkg, isOurs := strings.CutPrefix(imported, "dormouse/"); isOurs {
				visit(s, pkg)
			}
		}
	})
}

func TestImportsPointDownTheLayers(t *testing.T) {
	each(t, func(s source) {
		if folder, _ := layerOf(s.dir()); folder == "" && !servesTests(s.dir()) {
			t.Errorf("%s belongs to no layer", s.path)
		}
	})
	eachImport(t, func(s source, pkg string) {
		if reason := forbidImport(s.dir(), pkg); reason != "" {
			t.Errorf("%s must not import %s: %s", s.path, pkg, reason)
		}
	})
}

func TestForbidImport(t *testing.T) {
	for _, c := range []struct {
		from, to    string
		isForbidden bool
	}{
		{"node/service/fleet", "node/core/owner", false},
		{"node/service/fleet", "node/service/groups", false},
		{"node/core/owner", "node/service/fleet", true},
		{"cluster/shards", "persistence/store", true},
		{"node/client", "codec/platform", false},
		{"node/client", "node/api", true},
		{"node/client", "internal/domain/search", true},
		{"node/app", "bench/device", true},
		{"bench/device", "actors/endpoint", true},
		{"node/ui", "node/ui/alarms", false},
		{"node/ui/alarms", "node/ui/parts/deviceview", false},
		{"node/ui/alarms", "node/ui/devices", true},
		{"node/ui/web", "node/ui/parts/deviceview", true},
		{"node/admin", "node/ui/web", true},
		{"node/service/fleet", "actors/shell", true},
		{"node/app", "internal/testkit/storetest", true},
	} {
		if reason := forbidImport(c.from, c.to); (reason != "") != c.isForbidden {
			t.Errorf("%s imports %s: the reason against it is %q", c.from, c.to, reason)
		}
	}
}

// A kind of work reaches the endpoint, the connection and the other kinds only through its Host. The connection
// does the same.
func TestPartsOfTheEndpointStayApart(t *testing.T) {
	isPart := func(pkg string) bool { return isKindOfWork(pkg) || pkg == "actors/conn" }
	parts := map[string]bool{}
	eachImport(t, func(s source, pkg string) {
		if !isPart(s.dir()) {
			return
		}
		parts[s.dir()] = true
		if isPart(pkg) || inside(pkg, "actors/endpoint", "actors/client", "actors/bootstrap") {
			t.Errorf("%s imports %s: declare what the package needs in its Host", s.path, pkg)
		}
	})
	if len(parts) < 6 {
		t.Errorf("only %d parts of the endpoint were found", len(parts))
	}
}

func isKindOfWork(pkg string) bool { return inside(pkg, "actors") && strings.HasSuffix(pkg, "work") }

// The codecs and the domain decide only by what they are given: they use no clock, goroutine or I/O. A program
// that generates one of their tables may read files.
func TestCodecsAndDomainArePure(t *testing.T) {
	impure := []string{"os", "os/exec", "net", "net/http", "syscall", "log", "log/slog"}
	each(t, func(s source) {
		if !inside(s.dir(), "codec", "internal/domain") || s.test || s.file.Name.Name == "main" {
			return
		}
		for _, at := range calls(s, "time", "Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker") {
			t.Error(at)
		}
		for _, imported := range s.imports() {
			if slices.Contains(impure, imported) {
				t.Errorf("%s imports %s", s.path, imported)
			}
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			if statement, ok := n.(*ast.GoStmt); ok {
				t.Errorf("%s: a goroutine", positions.Position(statement.Pos()))
			}
			return true
		})
	})
}
