package repotest

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// The generator and its library stay out of go.mod: the client has a module of its own.
const (
	oapiCodegen = "github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0"
	clientGoMod = "module client\n\ngo 1.27.0\n\nrequire github.com/oapi-codegen/runtime v1.11.1\n"
)

// TestGeneratedClient generates a client from the OpenAPI document of a running node. The
// client adds a device, stores a measurement and reads it.
func TestGeneratedClient(t *testing.T) {
	t.Chdir(root)
	if os.Getenv("OPENAPI") == "" {
		t.Skip("it downloads a generator: make openapi runs it")
	}
	program, err := os.ReadFile("testdata/generated_client.go.txt")
	if err != nil {
		t.Fatal(err)
	}
	address, dir := startNode(t, build{".", "bin"}), t.TempDir()
	for name, text := range map[string][]byte{"go.mod": []byte(clientGoMod), "main.go": program, "openapi.json": fetchDocument(t, address)} {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	mustRun(t, dir, "go", "run", oapiCodegen, "-generate", "types,client", "-package", "main", "-o", "client.go", "openapi.json")
	mustRun(t, dir, "go", "mod", "tidy")
	const want = "added meter-1\nagain lwm2m/Conflict\nmeasured 21.7 C true\nmeasured 21.7 C true\n"
	if got := mustRun(t, dir, "go", "run", ".", address, nodePassword); got != want {
		t.Errorf("the client printed\n%swant\n%s", got, want)
	}
}

// TestGeneratedTypeScriptClient generates types from the OpenAPI document of a running node, checks a program that uses
// them with the strict rules of the compiler, and runs that program against the node.
func TestGeneratedTypeScriptClient(t *testing.T) {
	t.Chdir(root)
	if os.Getenv("OPENAPI") == "" {
		t.Skip("it needs packages from npm: make openapi runs it")
	}
	source, err := filepath.Abs("node/test/typescript")
	if err != nil {
		t.Fatal(err)
	}
	modules := filepath.Join(source, "node_modules")
	_, err = os.Stat(modules)
	if err != nil {
		t.Fatalf("run npm ci in %s first: %v", source, err)
	}
	address := startNode(t, build{".", "bin"}, "--outbound-targets", "127.0.0.1")
	dir := t.TempDir()
	mustRun(t, source, "cp", "client.ts", "package.json", "tsconfig.json", dir)
	err = errors.Join(
		os.Symlink(modules, filepath.Join(dir, "node_modules")),
		os.WriteFile(filepath.Join(dir, "openapi.json"), fetchDocument(t, address), 0o644),
	)
	if err != nil {
		t.Fatal(err)
	}
	mustRun(t, dir, "node", "node_modules/openapi-typescript/bin/cli.js", "openapi.json", "--output", "api.d.ts")
	mustRun(t, dir, "node", "node_modules/typescript-latest/bin/tsc", "--project", ".")
	const want = `added meter-1 true
listed heat true
measured 21.70 C
queued PENDING
forwarded measurement heat true
forwarded operation pending read /3/0
`
	got := mustRun(t, dir, "node", "client.ts", address, nodePassword)
	if got != want {
		t.Errorf("the client printed\n%swant\n%s", got, want)
	}
}
