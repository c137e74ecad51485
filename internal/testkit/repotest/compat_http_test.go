package repotest

import (
	"bufio"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"net/http"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

var (
	servingHTTP = regexp.MustCompile(`"serving HTTP" address=(\S+)`)
	placeholder = regexp.MustCompile(`\{\w+`) // its name means nothing to a client
)

// listAPI lists the routes and their parameters from the OpenAPI document of a running
// node. TestDocument of node/admin holds that document against the handlers.
func listAPI(t *testing.T, b build) surface {
	type parameter struct {
		Name, In string
		Ref      string `json:"$ref"`
	}
	var document struct {
		Paths      map[string]map[string]struct{ Parameters []parameter }
		Components struct{ Parameters map[string]parameter }
	}
	if err := json.Unmarshal(fetchDocument(t, startNode(t, b)), &document); err != nil {
		t.Fatal(err)
	}
	found := surface{}
	for pattern, methods := range document.Paths {
		for method, operation := range methods {
			route := strings.ToUpper(method) + " " + placeholder.ReplaceAllString(pattern, "{")
			found.add("route", route)
			for _, p := range operation.Parameters {
				if shared, ok := document.Components.Parameters[path.Base(p.Ref)]; ok {
					p = shared
				}
				if p.In != "path" { // those are part of the route
					found.add(p.In, "parameter", p.Name, "of", route)
				}
			}
		}
	}
	return found
}

const nodePassword = "of a node under test"

// startNode runs a node on loopback until the test ends, and returns the URL of its API.
func startNode(t *testing.T, b build, flags ...string) string {
	node := exec.Command(filepath.Join(b.programs, "dormouse"), "--data", t.TempDir(), "--admin-password", nodePassword,
		"--http", "127.0.0.1:0", "--coap", "127.0.0.1:0", "--coaps", "off", "--bootstrap-coap", "off", "--bootstrap-coaps", "off",
		"--firmware-http", "off", "--firmware-https", "off", "--shards", "1", "--low-space", "2", "--full-space", "1")
	node.Args = append(node.Args, flags...)
	node.Env = []string{}
	log, err := node.StderrPipe()
	if err == nil {
		err = node.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	stop := func() { _ = node.Process.Kill() } // it may have ended
	t.Cleanup(func() { stop(); _ = node.Wait() })
	defer time.AfterFunc(time.Minute, stop).Stop()

	var said string
	for lines := bufio.NewScanner(log); !servingHTTP.MatchString(said); said += lines.Text() + "\n" {
		if !lines.Scan() {
			t.Fatalf("the node does not serve HTTP:\n%s", said)
		}
	}
	go io.Copy(io.Discard, log)
	return "http://" + servingHTTP.FindStringSubmatch(said)[1]
}

// fetchDocument returns the OpenAPI document of a node, as soon as the node is ready.
func fetchDocument(t *testing.T, address string) []byte {
	request, err := http.NewRequest(http.MethodGet, address+"/service/lwm2m-agent/openapi.json", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.SetBasicAuth("management/admin", nodePassword)
	for {
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		response.Body.Close()
		switch {
		case err == nil && response.StatusCode == http.StatusOK:
			return body
		case response.StatusCode != http.StatusServiceUnavailable:
			t.Fatalf("the OpenAPI document: %s, %v: %s", response.Status, err, body)
		}
		<-time.After(100 * time.Millisecond) // the node is not ready yet
	}
}

// listHeaders lists the HTTP headers that the code of a node reads. The OpenAPI document
// does not have them.
func listHeaders(t *testing.T, b build) surface {
	read := map[ast.Expr]string{}    // by whom
	constants := map[string]string{} // by "package.name"
	packageOf := map[ast.Expr]string{}
	inspectSource(t, filepath.Join(b.source, "node"), func(file string, n ast.Node) {
		switch n := n.(type) {
		case *ast.ValueSpec:
			for i, value := range n.Values {
				if text, ok := stringOf(value); ok {
					constants[filepath.Base(filepath.Dir(file))+"."+n.Names[i].Name] = text
				}
			}
		case *ast.CallExpr:
			if strings.HasPrefix(file, filepath.Join(b.source, "node", "cli")+string(filepath.Separator)) {
				return // the command line reads the headers of responses
			}
			if f := types.ExprString(n.Fun); strings.HasSuffix(f, ".Header.Get") || strings.HasSuffix(f, ".Header.Values") {
				read[n.Args[0]], packageOf[n.Args[0]] = "the API", filepath.Base(filepath.Dir(file))
				if strings.HasPrefix(file, filepath.Join(b.source, "node", "ui")) {
					read[n.Args[0]] = "the pages"
				}
			}
		}
	})
	found := surface{}
	for arg, reader := range read {
		name := types.ExprString(arg)
		if _, qualified := arg.(*ast.SelectorExpr); !qualified {
			name = packageOf[arg] + "." + name
		}
		header, ok := stringOf(arg)
		if !ok {
			header, ok = constants[name]
		}
		if ok {
			found.add("header", http.CanonicalHeaderKey(header), "of", reader)
		}
	}
	return found
}

// listPages lists the addresses of the web interface. They are the keys of the literals of type
// map[string]web.Page.
func listPages(t *testing.T, b build) surface {
	found := surface{}
	inspectSource(t, filepath.Join(b.source, "node", "ui"), func(_ string, n ast.Node) {
		pages, ok := n.(*ast.CompositeLit)
		if !ok || pages.Type == nil || types.ExprString(pages.Type) != "map[string]web.Page" {
			return
		}
		for _, entry := range pages.Elts {
			if pattern, ok := stringOf(entry.(*ast.KeyValueExpr).Key); ok {
				found.add("page", "/ui/"+placeholder.ReplaceAllString(pattern, "{"))
			}
		}
	})
	return found
}

// inspectSource visits the syntax of all Go files below dir, except tests.
func inspectSource(t *testing.T, dir string, visit func(file string, n ast.Node)) {
	err := filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.Name() == "node_modules":
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err == nil {
			ast.Inspect(file, func(n ast.Node) bool { visit(name, n); return true })
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// stringOf returns the value of a string literal.
func stringOf(e ast.Expr) (string, bool) {
	literal, ok := e.(*ast.BasicLit)
	if !ok || literal.Kind != token.STRING {
		return "", false
	}
	text, err := strconv.Unquote(literal.Value)
	return text, err == nil
}
