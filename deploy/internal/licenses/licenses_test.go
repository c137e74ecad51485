package main

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"dormouse/internal/testkit/suite"
)

const (
	mitText    = "Permission is hereby granted, free of charge, to any person obtaining a\ncopy of this software"
	bsdClauses = "other materials provided with the\n   distribution.\n"
	bsd3Text   = bsdClauses + " * Neither the name of Acme may be used to endorse or promote products derived"
)

func TestReadModule(t *testing.T) {
	for _, c := range []struct {
		files map[string]string
		want  string // the license and the files, or a part of the error
	}{
		{map[string]string{"License": mitText, "license_test.go": "", "NOTICE.txt": "x"}, "MIT: License NOTICE.txt"},
		{map[string]string{"COPYING": bsdClauses + "THIS SOFTWARE IS PROVIDED"}, "BSD-2-Clause: COPYING"},
		{map[string]string{"LICENSE": mitText, "a/LICENSE": bsd3Text, "unlinked/LICENSE": "proprietary"}, "BSD-3-Clause AND MIT: LICENSE a/LICENSE"},
		{map[string]string{"README": mitText, "a/LICENSE": mitText}, "has no license file"},
		{map[string]string{"LICENSE": "All rights reserved."}, "the license in LICENSE of example.com/m is unknown"},
		{map[string]string{"LICENSE": mitText, "a/b/LICENSE": "proprietary"}, "the license in a/b/LICENSE of example.com/m is unknown"},
		{map[string]string{"LICENSE": mitText + " Parts are under the GNU General Public License."}, "is unknown"},
		{map[string]string{"LICENSE": mitText + ` "Commons Clause" License Condition`}, "is unknown"},
	} {
		files := fstest.MapFS{"a/b/b.go": {}}
		for name, text := range c.files {
			files[name] = &fstest.MapFile{Data: []byte(text)}
		}
		m, err := readModule("example.com/m", "v1.0.0", files, []string{"a/b"})
		got := m.license + ":"
		for _, f := range m.files {
			got += " " + f.name
		}
		if err == nil && got != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: got %q and %v, want %q", c.files, got, err, c.want)
		}
	}
}

// This test fails when a program links a module whose license is unknown.
func TestNoticesOfThePrograms(t *testing.T) {
	suite.Integration(t)
	const root = "../../.."
	modules, err := linkedModules(root)
	var notices strings.Builder
	if err = cmp.Or(err, writeNotices(&notices, root, modules)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"Go standard library and runtime go1.", "The Go Authors", "Leon Sorokin", "htmx.org 2.", "Fabrice Bellard", "--- edl-v10 ---",
		"(MPL-2.0)\n    https://proxy.golang.org/github.com/hashicorp/memberlist/@v/v",
	} {
		if !strings.Contains(notices.String(), want) {
			t.Errorf("the notices lack %q", want)
		}
	}
	licenses := map[string]string{}
	for _, m := range modules {
		licenses[m.path] = m.license
	}
	for path, want := range map[string]string{
		standardLibrary: "BSD-3-Clause", "go.etcd.io/raft/v3": "Apache-2.0", "github.com/pion/dtls/v2": "MIT", "github.com/coder/websocket": "ISC",
		"github.com/dchest/siphash": "CC0-1.0", "github.com/eclipse/paho.golang": "EPL-2.0 OR BSD-3-Clause", "github.com/pkg/errors": "BSD-2-Clause",
	} {
		if licenses[path] != want {
			t.Errorf("%s is under %q, want %q", path, licenses[path], want)
		}
	}
}

func TestSourceURLEscapesCapitalLetters(t *testing.T) {
	m := module{path: "github.com/DataDog/zstd", version: "v1.5.7"}
	if got, want := m.sourceURL(), "https://proxy.golang.org/github.com/!data!dog/zstd/@v/v1.5.7.zip"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSBOMNamesEachLicense(t *testing.T) {
	const sbom = `{"metadata":{"component":{}},"components":[{"name":"std"},{"name":"%s"},{"licenses":["given"],"name":"uplot"}]}`
	modules := []module{{path: "std", license: "BSD-3-Clause"}, {path: "example.com/m", license: "Apache-2.0 AND MIT"}}
	var out strings.Builder
	if err := addToSBOM(&out, strings.NewReader(fmt.Sprintf(sbom, "example.com/m")), modules); err != nil {
		t.Fatal(err)
	}
	const want = `{"components":[{"licenses":[{"license":{"id":"BSD-3-Clause"}}],"name":"std"},` +
		`{"licenses":[{"expression":"Apache-2.0ANDMIT"}],"name":"example.com/m"},{"licenses":["given"],"name":"uplot"}],` +
		`"metadata":{"component":{"licenses":[{"license":{"id":"Apache-2.0"}}]}}}`
	if got := strings.Join(strings.Fields(out.String()), ""); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if err := addToSBOM(&out, strings.NewReader(fmt.Sprintf(sbom, "example.com/other")), modules); err == nil {
		t.Error("a component without a license was accepted")
	}
}
