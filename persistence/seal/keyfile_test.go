package seal

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestEveryNewNameIsSynced(t *testing.T) {
	var durable []string
	sync := syncDir
	defer func() { syncDir = sync }()
	syncDir = func(dir string) error {
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			durable = append(durable, e.Name())
		}
		return sync(dir)
	}
	path := filepath.Join(t.TempDir(), "ca", "node-1", "node.key")
	if err := WriteKeyFile(path, []byte("\ufeffkey"), 0o600); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(durable, []string{"ca", "node-1", "node.key"}) {
		t.Errorf("synced: %q", durable)
	}
	if text, err := ReadKeyFile(path); string(text) != "key" || err != nil {
		t.Errorf("read %q, %v", text, err)
	}
}

func TestModes(t *testing.T) {
	const root, service = 0, 65532
	for _, c := range []struct {
		mode           fs.FileMode
		owner, process int
		exposed        bool
	}{
		{0o600, service, service, false},
		{0o640, service, service, true},
		{0o640, root, root, true},
		{0o440, root, service, false},
		{0o660, root, service, true},
		{0o644, root, service, true},
	} {
		if exposed(c.mode, c.owner, c.process) != c.exposed {
			t.Errorf("%+v: judged otherwise", c)
		}
	}
}
