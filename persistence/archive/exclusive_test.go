package archive

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyOneProcessWrites(t *testing.T) {
	for name, lock := range map[string]func(dir string) (Exclusive, error){
		"folder": func(dir string) (Exclusive, error) { return LockFolder(dir, "_own") },
		"store":  func(dir string) (Exclusive, error) { return LockStore(t.Context(), fileStore(dir), "_own") },
	} {
		dir := t.TempDir()
		first, err := lock(dir)
		if err != nil {
			t.Fatal(err)
		}
		_, err = lock(dir)
		if !errors.Is(err, ErrInUse) {
			t.Errorf("%s: the second lock returned %v", name, err)
		}
		first.Close()
		second, err := lock(dir)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		second.Close()
	}
}

func TestAFolderNeverShowsAPartOfAFile(t *testing.T) {
	dir := t.TempDir()
	folder, err := LockFolder(dir, "_own")
	if err != nil {
		t.Fatal(err)
	}
	defer folder.Close()
	if err := folder.Put(t.Context(), "a/b/file", contentOf([]byte("old"))); err != nil {
		t.Fatal(err)
	}
	err = folder.Put(t.Context(), "a/b/file", func(w io.Writer) error {
		_, _ = w.Write([]byte("half"))
		objects, _ := folder.List(t.Context(), "a")
		content, _ := folder.Get(t.Context(), "a/b/file", 0, 0)
		if len(objects) != 1 || string(content) != "old" {
			t.Errorf("during a write, the folder has %v and %q", objects, content)
		}
		return io.ErrUnexpectedEOF
	})
	own, _ := folder.List(t.Context(), "_own")
	if !errors.Is(err, io.ErrUnexpectedEOF) || len(own) != 1 {
		t.Errorf("a failed write returned %v, and left %v", err, own)
	}
	err = folder.Delete(t.Context(), "a/b/file")
	_, statErr := os.Stat(filepath.Join(dir, "a/b"))
	if err != nil || statErr == nil {
		t.Errorf("the empty directory remains: %v", err)
	}
}
