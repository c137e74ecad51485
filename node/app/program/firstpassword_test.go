package program

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheFirstPasswordStaysOutOfLogs(t *testing.T) {
	var out strings.Builder
	p := firstPassword{out: &out, data: t.TempDir(), logger: slog.New(slog.NewTextHandler(&out, nil))}
	path := filepath.Join(p.data, firstPasswordFile)
	for _, password := range []string{"planted-first", "planted-reset"} {
		p.announce("management/admin", password)
		content, err := os.ReadFile(path)
		if err != nil || string(content) != password+"\n" {
			t.Fatalf("the file holds %q, %v", content, err)
		}
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file is %v, %v", info, err)
	}
	if strings.Contains(out.String(), "planted") || !strings.Contains(out.String(), path) {
		t.Errorf("the log is %q", out.String())
	}

	p.isTerminal = true
	p.announce("management/admin", "planted-terminal")
	_, err = os.Stat(path)
	if !os.IsNotExist(err) || !strings.Contains(out.String(), "export DORMOUSE_PASSWORD=planted-terminal") {
		t.Errorf("at a terminal, the output is %q, and the file gives %v", out.String(), err)
	}
}
