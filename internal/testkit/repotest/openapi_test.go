package repotest

import (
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
