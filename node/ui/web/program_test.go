package web

import (
	"os"
	"path/filepath"
	"testing"
)

func TestProgramIsShownAsItCanBeTyped(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.Mkdir("bin", 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("bin/dormouse-bench", nil, 0o700); err != nil {
		t.Fatal(err)
	}
	bin := filepath.Join(dir, "bin")
	for _, c := range []struct{ running, path, want string }{
		{"bin/dormouse", "", "bin/dormouse-bench"}, // make run
		{bin + "/dormouse", bin, "dormouse-bench"}, // the package
		{"dormouse", bin, "dormouse-bench"},
		{"/elsewhere/dormouse", "", "dormouse-bench"},
	} {
		t.Setenv("PATH", c.path)
		if got := programCommand(c.running, "dormouse-bench"); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestCommandsNameWhatIsNotTheDefault(t *testing.T) {
	for _, c := range [][3]string{
		{"http://127.0.0.1:8080", "management/admin", ""},
		{"http://localhost:8080", "acme/ann", " --user acme/ann"},
		{"https://127.0.0.1:8080", "management/admin", " --api https://127.0.0.1:8080"},
		{"http://[::1]:9", "acme/management/admin", " --api 'http://[::1]:9' --user acme/management/admin"},
	} {
		if got := loginFlags(c[0], c[1]); got != c[2] {
			t.Errorf("%q: %q", c, got)
		}
	}
}
