package repotest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestTestProgramIsLinkedAgainOnlyAfterAChange(t *testing.T) {
	dir := t.TempDir()
	linker := filepath.Join(dir, "link")
	imports := filepath.Join(dir, "importcfg.link")
	output := filepath.Join(dir, "p.test")
	for name, text := range map[string]string{linker: "#!/bin/sh\nprintf %s \"$RESULT\" >\"$2\"\n", imports: "packagefile m/p.test=main.a\n"} {
		err := os.WriteFile(name, []byte(text), 0o700)
		if err != nil {
			t.Fatal(err)
		}
	}
	programs := filepath.Join(dir, "programs")
	for _, step := range []struct{ folder, id, result, want string }{
		{programs, "a/b", "first", "first"},
		{programs, "a/b", "linked again", "first"},
		{programs, "a/c", "changed", "changed"},
		{programs, "a/b", "changed back", "changed back"},
		{"", "a/b", "without a folder", "without a folder"},
		{filepath.Join(imports, "below-a-file"), "a/b", "not writable", "not writable"},
	} {
		link := exec.Command(filepath.Join(root, ".ci/link-once"), linker, "-o", output, "-importcfg", imports, "-buildid="+step.id)
		link.Env = append(os.Environ(), "TEST_PROGRAMS="+step.folder, "RESULT="+step.result)
		said, err := link.CombinedOutput()
		got, _ := os.ReadFile(output)
		if err != nil || string(got) != step.want {
			t.Fatalf("%+v: got %q, %v: %s", step, got, err, said)
		}
	}
}
