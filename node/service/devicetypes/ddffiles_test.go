package devicetypes

import (
	"archive/zip"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/codec/model"
	"dormouse/internal/testkit/suite"
)

// pack returns a ZIP file whose entries all have the text.
func pack(t *testing.T, header zip.FileHeader, text string, names ...string) []byte {
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	for _, header.Name = range names {
		w, err := archive.CreateHeader(new(header))
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprint(w, text) // it fails for a folder
	}
	archive.Close()
	return b.Bytes()
}

var deflated = zip.FileHeader{Method: zip.Deflate}

func TestZIPFilesOfWindowsAndMacOS(t *testing.T) {
	c := DDFCollection{MaxFiles: 4}
	err := c.Add("z", pack(t, deflated, "x", "m/", "m/b.xml", "__MACOSX/m/._b.xml", "m/.DS_Store", `w\A.XML`, `w\.git\c.xml`, "w/Z\x84hler.xml", "./a.xml", "LWM2M.xsd"))
	if got := fmt.Sprintf("%s", c.Files); err != nil || got != "[{z/./a.xml x} {z/m/b.xml x} {z/w/Z?hler.xml x} {z/w/A.XML x}]" {
		t.Errorf("%s, %v", got, err)
	}
}

func TestZIPFilesThatAreRefused(t *testing.T) {
	suite.Integration(t)
	good := pack(t, zip.FileHeader{}, "text", "a.xml")
	for want, file := range map[string][]byte{
		"contains no .xml file":       pack(t, deflated, ""),
		"truncated":                   good[:len(good)-9],
		"checksum":                    bytes.Replace(good, []byte("text"), []byte("test"), 1),
		"password":                    pack(t, zip.FileHeader{Flags: 1}, "x", "a.xml"),
		"more than 20 files":          pack(t, deflated, "x", strings.Fields(strings.Repeat("a.xml ", 21))...),
		"larger than 64 MiB in total": pack(t, deflated, strings.Repeat(" ", model.MaxDDFBytes), strings.Fields(strings.Repeat("a.xml ", 17))...),
	} {
		if err := (&DDFCollection{MaxFiles: 20}).Add("z", file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{".d/a.xml", ".d/old/b.XML", ".d/._a.xml", ".d/.git/c.xml", ".d/README.md"} {
		os.MkdirAll(filepath.Dir(name), 0o700)
		os.WriteFile(name, []byte("x"), 0o600)
	}
	os.Symlink(".d", "link")
	for _, folder := range []string{".d", "link"} {
		c := DDFCollection{MaxFiles: 2}
		if err := c.AddFolder(folder); err != nil || fmt.Sprintf("%s", c.Files) != fmt.Sprintf("[{%s/a.xml x} {%[1]s/old/b.XML x}]", folder) {
			t.Errorf("%s, %v", c.Files, err)
		}
	}
	if err := (&DDFCollection{MaxFiles: 2}).AddFolder("."); err != errNone {
		t.Errorf("with only hidden files: %v", err)
	}
}
