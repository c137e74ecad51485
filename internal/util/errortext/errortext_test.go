package errortext

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestPlain(t *testing.T) {
	for text, want := range map[string]string{
		`platform: wrong JSON: id "x": ids: malformed identifier`: `id "x": malformed ID`,
		`access: invalid: a password has 8 to 256 bytes`:          `a password has 8 to 256 bytes`,
		`filter: filter: malformed query at byte 1`:               `filter: malformed query at byte 1`,
		"failed (owner: no leader)\nstore: closed":                "failed (no leader)\nclosed",
		`no group "a\": fleet: b": fleet: gone`:                   `no group "a\": fleet: b": gone`,
		`filter: wrong parameter: ids: "x" is no ID`:              `wrong parameter: ids: "x" is no ID`,
		`nodes: "x" is no object link`:                            `the value "x" is no object link`,
		`the endpoint: see above`:                                 `the endpoint: see above`,
	} {
		if got := Plain(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}

// A sentinel that begins with the name of its package or subject loses that name, alone and wrapped.
func TestEverySentinelIsPlain(t *testing.T) {
	sentinel, found := regexp.MustCompile(`errors\.New\("(([a-z0-9]+): [^"]*)"`), 0
	for _, layer := range []string{"codec", "actors", "persistence", "cluster", "node", "internal"} {
		err := filepath.WalkDir("../../../"+layer, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && (entry.Name() == "node_modules" || entry.IsDir() && strings.HasSuffix(path, "test")) {
				return fs.SkipDir
			}
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			for _, match := range sentinel.FindAllStringSubmatch(string(source), -1) {
				text, name := match[1], match[2]
				if name == "query" || name == "target" || name == "x509" { // two fields of requests, and a library
					continue
				}
				found++
				if plain := Plain(text + ": why: " + text); strings.Contains(" "+plain, " "+name+": ") && !strings.Contains(text+":", " "+name+":") {
					t.Errorf("%s: %q stays %q: add %s to the packages in errortext.go", path, text, plain, name)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if found < 100 {
		t.Errorf("only %d sentinels were found", found)
	}
}
