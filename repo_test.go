// Package dormouse_test checks the repository itself: who may import what,
// which package has which third-party module, that every package says what it
// is, the versions that must not move, and habits that reviews would else have
// to look for.
package dormouse_test

import (
	"go/ast"
	"go/token"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"dormouse/internal/testkit/repotest"
)

// source is one Go file of the repository.
type source struct {
	path  string // from the root, with slashes
	test  bool
	lines int
	file  *ast.File
}

func (s source) dir() string { return path.Dir(s.path) }

// tree is the top-level folder.
func (s source) tree() string {
	tree, _, _ := strings.Cut(s.path, "/")
	return tree
}

func (s source) imports() (paths []string) {
	for _, spec := range s.file.Imports {
		paths = append(paths, strings.Trim(spec.Path.Value, `"`))
	}
	return paths
}

var positions = token.NewFileSet()

// sources are all Go files, read once.
var sources = sync.OnceValues(func() (all []source, err error) {
	err = repotest.ParseFiles(".", positions, func(name string, lines int, file *ast.File) {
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

// inside says that a package path lies in one of the trees.
func inside(pkg string, trees ...string) bool {
	return slices.ContainsFunc(trees, func(tree string) bool {
		return pkg == tree || strings.HasPrefix(pkg, tree+"/")
	})
}

// The diamond: codec at the bottom, node at the top, and between them trees
// that do not know one another; bench sees the wire alone. Tests obey it too.
func TestImportDiamond(t *testing.T) {
	mayImport := map[string][]string{
		"codec":       {"codec"},
		"persistence": {"codec", "persistence"},
		"cluster":     {"codec", "cluster"},
		"actors":      {"codec", "actors"},
		"node":        {"codec", "persistence", "cluster", "actors", "node", "docs"},
		"bench":       {"codec", "bench"},
		"deploy":      {},
		"docs":        {},
		"internal":    {"codec"},
	}
	// What the tests of one package may import, too, and why.
	testsMayImport := map[string][]string{
		// The node is judged by devices that share nothing with it but codec.
		"node/test/conformance": {"bench/device"},
		// Foreign clients download for a device that has a DTLS session, and follow nodes that are killed.
		"node/test/interop": {"bench/device/secure", "bench/server", "bench/server"},
		// Its benchmark measures a node as a process, against the echo.
		"node/transport/download": {"bench/device/secure", "bench/server", "bench/echo"},
		// So are its DTLS sessions and bootstraps.
		"node/app": {"bench/device", "bench/load", "bench/api"},
		// And its firmware updates.
		"node/test/updates": {"bench/api", "bench/device", "bench/server", "bench/server"},
		// And its campaigns.
		"node/test/campaignsim": {"bench/device"},
		// The goals of data out are measured with nodes as processes.
		"node/service/dataout/dataouttest": {"bench/api", "bench/chaos", "bench/load", "bench/server"},
		// So is a store that has aged.
		"node/test/agedtest": {"bench/api", "bench/load", "bench/api", "bench/server"},
		// Its cases must find the faults of simulated devices.
		"node/cli/devicecheck": {"bench/device"},
		// Pages show simulated devices.
		"node/test/browser": {"bench/device", "bench/load", "bench/server"},
		// The store in memory is compared with the real one.
		"internal/testkit/storetest": {"persistence/store"},
		// It looks at the program that all tests share.
		"deploy": {"internal/util/release", "bench/server/servertest"},
	}
	each(t, func(s source) {
		if s.dir() == "." {
			if !s.test {
				t.Errorf("%s: no program code at the root", s.path)
			}
			return
		}
		trees, known := mayImport[s.tree()]
		if s.dir() == "cluster/placement" { // it belongs to cluster, but node could not import it from cluster/internal
			trees = mayImport["cluster"]
		}
		if s.dir() == "node/test/releases" { // only tests import it, and its devices are simulated ones
			trees = append(trees, "bench/device", "bench/chaos/lab")
		}
		if !known {
			t.Errorf("%s: %s is no tree of this repository", s.path, s.tree())
			return
		}
		for _, imported := range s.imports() {
			if pkg, ours := strings.CutPrefix(imported, "dormouse/"); ours && !inside(pkg, trees...) && !sharedPackage(pkg, s) && !(s.test && inside(pkg, testsMayImport[s.dir()]...)) {
				t.Errorf("%s imports %s: %s may import only %v", s.path, pkg, s.tree(), trees)
			}
		}
	})
}

// sharedPackage reports that a file may import a package of the top folder "internal".
func sharedPackage(pkg string, by source) bool {
	name, isInternal := strings.CutPrefix(pkg, "internal/")
	forAll := inside(name, "testkit", "util/arrival", "util/errortext", "util/journal", "util/localpath", "util/publicerror", "util/stage", "util/timing", "util/ports", "pemfile", "reading")
	forServer := inside(name, "domain", "util")
	forCodecToo := inside(name, "omameter", "attributes") && by.tree() != "bench" // simulated meters have their own encoder
	forCluster := name == "placement" && inside(by.dir(), "cluster", "node", "cluster/placement")
	return isInternal && (forAll || forCluster || forCodecToo || forServer && inside(by.dir(), "actors", "node", "internal"))
}

// The codec tree imports these packages, so they must not depend on anything above it.
func TestPackagesBelowCodecImportNothingAboveIt(t *testing.T) {
	below := []string{"internal/domain/attributes", "codec/omameter", "internal/util/pemfile", "internal/domain/reading"}
	each(t, func(s source) {
		if s.test || !inside(s.dir(), append(below, "codec")...) {
			return
		}
		for _, imported := range s.imports() {
			pkg, ours := strings.CutPrefix(imported, "dormouse/")
			if ours && !inside(pkg, append(below, "codec")...) {
				t.Errorf("%s imports %s, but may import only codec and %v", s.path, pkg, below)
			}
		}
	})
}

// A new package of the top folder "internal" belongs into one of its three groups.
func TestSharedPackagesAreGrouped(t *testing.T) {
	each(t, func(s source) {
		name, isShared := strings.CutPrefix(s.dir(), "internal/")
		if isShared && !inside(name, "domain", "util", "testkit", "attributes", "omameter", "pemfile", "placement", "reading") {
			t.Errorf("%s: put the package into internal/domain, internal/util or internal/testkit", s.path)
		}
		for _, imported := range s.imports() {
			if inside(s.dir(), "internal/util") && inside(imported, "dormouse/internal/domain") {
				t.Errorf("%s imports %s: a utility must not depend on domain logic", s.path, imported)
			}
		}
	})
}

// Tests of all layers may use the store and the node in memory. The programs must not get them.
func TestOnlyTestsImportFakes(t *testing.T) {
	fakes := []string{"dormouse/internal/util/ports/portstest", "dormouse/internal/testkit/s3test", "dormouse/internal/testkit/seedtest", "dormouse/internal/testkit/suite", "dormouse/internal/testkit/shiftedtest", "dormouse/internal/testkit/storetest", "dormouse/internal/testkit/searchtest", "dormouse/node/core/nodetest", "dormouse/node/service/dataout/dataouttest"}
	each(t, func(s source) {
		for _, imported := range s.imports() {
			if slices.Contains(fakes, imported) && !s.test && !strings.HasSuffix(s.dir(), "test") {
				t.Errorf("%s imports %s, which is only for tests and their helper packages", s.path, imported)
			}
		}
	})
}

// home of a third-party module: outside of it the module is reached through
// what its home makes of it, so that it can be replaced there.
type home struct {
	module string
	home   []string // trees that may import it
	tests  []string // trees whose tests may, too
}

var homes = []home{
	{module: "github.com/plgd-dev/go-coap/v3", home: []string{"codec/coap", "codec/exchange"}},
	{module: "github.com/dchest/siphash", home: []string{"codec/ids"}},
	{module: "github.com/pion/dtls/v2", home: []string{"node/transport/dtls", "bench/device", "codec/dtlsrec"}, tests: []string{"node/test/interop", "node/app"}},
	{module: "github.com/cockroachdb/pebble/v2", home: []string{"persistence"}, tests: []string{"node"}},
	{module: "github.com/klauspost/compress", home: []string{"persistence/archive"}, tests: []string{"node/test/releases"}},
	{module: "github.com/asynkron/protoactor-go", home: []string{"actors/shell", "cluster/provider"}},
	{module: "google.golang.org/grpc", home: []string{"cluster/provider"}},
	{module: "google.golang.org/protobuf", home: []string{"cluster/provider"}},
	{module: "github.com/hashicorp/memberlist", home: []string{"cluster/members"}},
	{module: "go.etcd.io/raft/v3", home: []string{"cluster/shards", "persistence/raftlog"}},
	{module: "github.com/prometheus/client_golang", home: []string{"node"}},
	{module: "github.com/prometheus/client_model", tests: []string{"node"}},
	{module: "github.com/prometheus/common", tests: []string{"node"}},
	{module: "go.yaml.in/yaml/v3", home: []string{"node/config", "internal/util/yamlfile", "bench/scenario"}, tests: []string{"deploy"}},
	{module: "github.com/rogpeppe/go-internal", home: []string{"node/cli/configfiles"}},
	{module: "github.com/KimMachineGun/automemlimit", home: []string{"node"}},
	{module: "github.com/HdrHistogram/hdrhistogram-go", home: []string{"bench"}},
	{module: "github.com/xuri/excelize/v2", home: []string{"node/core/table"}},
	{module: "github.com/coreos/go-oidc/v3", home: []string{"node/service/login", "node/service/login"}},
	{module: "golang.org/x/oauth2", home: []string{"node/service/login"}},
	{module: "github.com/go-jose/go-jose/v4", home: []string{"node/service/login", "node/service/login"}},
	{module: "github.com/coder/websocket", home: []string{"node/service/dataout/streams"}, tests: []string{"node"}},
	{module: "github.com/spf13/cobra", home: []string{"node/cli/cmdtree"}},
	{module: "github.com/spf13/pflag", home: []string{"node/cli/cmdtree"}},
	{module: "github.com/eclipse/paho.golang", home: []string{"node/service/dataout/target", "node/service/dataout/dataouttest"}},
	{module: "github.com/nats-io/nats.go", home: []string{"node/service/dataout/target", "node/service/dataout/dataouttest"}},
	{module: "github.com/nats-io/nkeys", tests: []string{"node/service/dataout/target"}},
	{module: "github.com/twmb/franz-go/pkg/kfake", home: []string{"node/service/dataout/dataouttest"}},
	{module: "github.com/twmb/franz-go", home: []string{"node/service/dataout/target", "node/service/dataout/dataouttest"}},
	{module: "github.com/jackc/pgx/v5", home: []string{"node/service/dataout/target", "node/service/dataout/dataouttest"}},
	{module: "github.com/standard-webhooks/standard-webhooks/libraries", home: []string{"node/service/dataout/dataouttest"}},
	{module: "github.com/minio/minio-go/v7", home: []string{"node/ops/s3"}},
	{module: "github.com/wneessen/go-mail", home: []string{"node/service/dataout/mail"}},
	{module: "github.com/tdewolff/minify/v2", home: []string{"node/ui/web"}},
	{module: "github.com/pquerna/otp", home: []string{"node/service/login"}, tests: []string{"node/service/login", "node/app"}},
	{module: "github.com/boombuler/barcode", home: []string{"node/service/login"}},
	{module: "github.com/ccojocar/zxcvbn-go", home: []string{"node/service/login"}},
	{module: "github.com/yuin/goldmark", home: []string{"node/ui/web/manual"}},
	{module: "golang.org/x/term", home: []string{"node/cli", "bench/cli"}},
	{module: "golang.org/x/crypto", home: []string{"node/api/access"}},
	{module: "golang.org/x/sync", home: []string{"node", "bench/test/faulttest", "bench/speed"}},
	{module: "golang.org/x/text", home: []string{"codec/model", "internal/domain/provision", "internal/domain/attributes", "node/cli/configfiles", "node/service/coverage", "node/service/groups", "node/ops/s3"}},
	{module: "golang.org/x/net", home: []string{"node/transport/download", "node/ui/web"}},
	{module: "golang.org/x/sys", home: []string{"node/transport/ingress", "cluster/link", "cluster/stream", "internal/util/arrival", "persistence/store", "node/service/decoders/script", "bench"}},
	{module: "modernc.org/quickjs", home: []string{"node/service/decoders/script"}},
	{module: "github.com/chromedp/chromedp", tests: []string{"node/test/browser"}},
	{module: "github.com/chromedp/cdproto", tests: []string{"node/test/browser"}},
	{module: "github.com/cockroachdb/datadriven", tests: []string{"actors", "codec", "persistence", "node/service/dataout/feed"}},
	{module: "github.com/anishathalye/porcupine", tests: []string{"cluster"}},
	{module: "github.com/santhosh-tekuri/jsonschema/v6", tests: []string{"node/admin"}},
	{module: "pgregory.net/rapid", tests: []string{"codec", "persistence", "cluster", "actors", "node", "bench"}},
}

// Rooms of node that others may not enter, or that must not look at those above them.
func TestRoomsOfNode(t *testing.T) {
	faces := []string{"node/admin", "node/ui"}
	each(t, func(s source) {
		if s.test || s.tree() != "node" {
			return
		}
		for _, imported := range s.imports() {
			pkg, ours := strings.CutPrefix(imported, "dormouse/node/")
			switch {
			case !ours:
			case inside("node/"+pkg, faces...) && !inside(s.dir(), append(faces, "node/app")...):
				t.Errorf("%s imports a face: what faces share is node/api", s.path)
			case s.dir() == "node/api":
				t.Errorf("%s imports node/%s: node/api knows nobody who does the work", s.path, pkg)
			case s.dir() == "node/client":
				t.Errorf("%s imports node/%s: programs that use the client must not get the server", s.path, pkg)
			case s.dir() == "node/core/owner" && pkg != "backend" && pkg != "internal/maintenance": // neither knows a feature
				t.Errorf("%s imports node/%s: node/core/owner serves all, and knows none", s.path, pkg)
			}
		}
		// Who may change shards without a door: it, who joins it, and the endpoints' own ways.
		if inside(s.dir(), "node/app", "node/core/owner", "node/transport/route") {
			return
		}
		for _, imported := range s.imports() {
			if imported == "dormouse/actors/shell" {
				t.Errorf("%s imports actors/shell: changes go by node/core/owner", s.path)
			}
		}
	})
}

// The groups of node/internal do not know one another. Nor does a package outside the groups know one.
func TestGroupsOfNodeStayApart(t *testing.T) {
	const root = "node/internal/"
	groups := []string{"campaigns", "dataout", "devicedata", "front", "pki", "transport", "upkeep"}
	ungrouped := []string{"configcheck", "costtest", "exclusions", "groupnames", "grouptable", "keylock", "logins", "maintenance", "nodetest", "outbound", "present", "scope", "services"}
	each(t, func(s source) {
		dir, within := strings.CutPrefix(s.dir(), root)
		if !within || s.test {
			return
		}
		if !inside(dir, groups...) && !inside(dir, ungrouped...) {
			t.Errorf("%s is in none of the groups %v", s.path, groups)
		}
		own, _, _ := strings.Cut(dir, "/")
		for _, imported := range s.imports() {
			if pkg, ours := strings.CutPrefix(imported, "dormouse/"+root); ours && inside(pkg, groups...) && !inside(pkg, own) {
				t.Errorf("%s imports %s, which is in another group", s.path, imported)
			}
		}
	})
}

func TestThirdPartyHomes(t *testing.T) {
	each(t, func(s source) {
		for _, imported := range s.imports() {
			first, _, _ := strings.Cut(imported, "/")
			if !strings.Contains(first, ".") {
				continue // the standard library, or ours
			}
			at := slices.IndexFunc(homes, func(h home) bool { return inside(imported, h.module) })
			if at < 0 {
				t.Errorf("%s imports %s, which has no home here", s.path, imported)
				continue
			}
			if h := homes[at]; !inside(s.dir(), h.home...) && !(s.test && inside(s.dir(), h.tests...)) {
				t.Errorf("%s imports %s: its home is %v", s.path, imported, h.home)
			}
		}
	})
}

// A package's first sentence says what it is, that of a program what it does.
// A package that consists of tests alone says it there.
func TestPackageComments(t *testing.T) {
	type state struct{ program, said, saidInTest bool }
	packages := map[string]*state{}
	each(t, func(s source) {
		p := packages[s.dir()]
		if p == nil {
			p = &state{}
			packages[s.dir()] = p
		}
		name := s.file.Name.Name
		doc := s.file.Doc.Text()
		said := strings.HasPrefix(doc, "Package "+name+" ") || name == "main" && strings.HasPrefix(doc, "Command ")
		if !s.test {
			p.program = true
			p.said = p.said || said
		}
		p.saidInTest = p.saidInTest || s.test && said
	})
	for dir, p := range packages {
		if !p.said && (p.program || !p.saidInTest) {
			t.Errorf("%s has no comment that begins with \"Package\" and its name", dir)
		}
	}
}

// Releases of pion/dtls v2 have no Connection ID, and go-coap from 3.3.5 on
// wants another major version of it: see ARCHITECTURE.md.
func TestPinnedVersions(t *testing.T) {
	text, err := os.ReadFile("go.mod")
	if err != nil {
		t.Fatal(err)
	}
	pins := map[string]string{
		"github.com/plgd-dev/go-coap/v3": "v3.3.4",
		"github.com/pion/dtls/v2":        "v2.2.8-0.20240701035148-45e16a098c47",
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(strings.TrimPrefix(strings.TrimSpace(line), "require "))
		if len(fields) == 0 {
			continue
		}
		if slices.Contains([]string{"replace", "exclude", "retract", "toolchain"}, fields[0]) {
			t.Errorf("go.mod has a line %q", strings.TrimSpace(line))
		}
		if want, pinned := pins[fields[0]]; pinned {
			if len(fields) < 2 || fields[1] != want {
				t.Errorf("go.mod: %q, want %s", strings.TrimSpace(line), want)
			}
			delete(pins, fields[0])
		}
	}
	for module := range pins {
		t.Errorf("go.mod does not name %s", module)
	}
}

// calls lists the positions where a function of a package is named.
func calls(s source, pkg string, names ...string) (at []string) {
	ast.Inspect(s.file, func(n ast.Node) bool {
		selector, ok := n.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		if x, ok := selector.X.(*ast.Ident); ok && x.Name == pkg && slices.Contains(names, selector.Sel.Name) {
			at = append(at, positions.Position(n.Pos()).String()+": "+pkg+"."+selector.Sel.Name)
		}
		return true
	})
	return at
}

// A test that sleeps is slow on a fast machine and fails on a slow one:
// testing/synctest has time that passes by itself.
func TestNoSleepsInTests(t *testing.T) {
	each(t, func(s source) {
		if !s.test {
			return
		}
		for _, at := range calls(s, "time", "Sleep") {
			t.Error(at)
		}
	})
}

// A test that draws from the global generator cannot be repeated: seedtest has seeds that can.
func TestRandomTestsHaveSeeds(t *testing.T) {
	excepted := map[string]string{
		"cluster/sim/sim_test.go":               "prints SIM_SEED",
		"node/test/datamodel/datamodel_test.go": "prints MODEL_SEED",
		"deploy/helm_test.go":                   "needs addresses that no other run has",
		"node/app/state_bench_test.go":          "fills values that nobody reads",
		"node/test/updates/processes_test.go":   "loses datagrams in real time, whose order no seed repeats",
	}
	each(t, func(s source) {
		if !s.test || excepted[s.path] != "" {
			return
		}
		for _, at := range calls(s, "rand", "N", "Int32", "Int64", "IntN", "Int32N", "Int64N", "Uint32", "Uint64", "UintN", "Uint32N", "Uint64N", "Float64", "NormFloat64", "Perm", "Shuffle") {
			t.Error(at)
		}
	})
}

// Package codec decides by what it is given: no clock, no goroutine, no I/O.
// (A generator of its tables is a program, and reads files.)
func TestCodecIsPure(t *testing.T) {
	outside := []string{"os", "os/exec", "net", "net/http", "syscall", "log", "log/slog"}
	each(t, func(s source) {
		if s.tree() != "codec" || s.test || s.file.Name.Name == "main" {
			return
		}
		for _, at := range calls(s, "time", "Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker") {
			t.Error(at)
		}
		for _, imported := range s.imports() {
			if slices.Contains(outside, imported) {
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

// A file is one concept. Tests may be longer: a table is as long as what it
// is taken from.
func TestFileLength(t *testing.T) {
	const most = 600
	each(t, func(s source) {
		if !s.test && s.lines > most && !ast.IsGenerated(s.file) {
			t.Errorf("%s has %d lines, at most %d", s.path, s.lines, most)
		}
	})
}

func TestNothingIsLeftForLater(t *testing.T) {
	later := regexp.MustCompile(`\b(TODO|FIXME|XXX)\b`)
	each(t, func(s source) {
		if s.path == "repo_test.go" {
			return
		}
		for _, group := range s.file.Comments {
			for _, c := range group.List {
				if later.MatchString(c.Text) {
					t.Errorf("%s: %s", positions.Position(c.Pos()), c.Text)
				}
			}
		}
	})
}
