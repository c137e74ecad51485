package releases

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// pack writes a folder to a compressed archive, without the owners and times of its files.
func pack(t *testing.T, folder, archive string) {
	var packed bytes.Buffer
	// The replicas have nearly the same content, so the window must span all of them.
	compressor := must[*zstd.Encoder](t)(zstd.NewWriter(&packed, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithWindowSize(32<<20)))
	w := tar.NewWriter(compressor)
	for name, content := range readFiles(t, folder) {
		check(t, w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content))}))
		must[int](t)(w.Write(content))
	}
	check(t, errors.Join(w.Close(), compressor.Close()))
	check(t, os.WriteFile(archive, packed.Bytes(), 0o644))
}

// readFiles yields the relative name and the content of each file below a folder, in lexical order.
func readFiles(t *testing.T, folder string) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		root := os.DirFS(folder)
		check(t, fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			more := yield(name, must[[]byte](t)(fs.ReadFile(root, name)))
			if !more {
				return fs.SkipAll
			}
			return nil
		}))
	}
}

// unpack extracts an archive into a new temporary folder, and returns that folder.
func unpack(t *testing.T, archive string) (folder string) {
	folder = t.TempDir()
	decompressor := must[*zstd.Decoder](t)(zstd.NewReader(bytes.NewReader(must[[]byte](t)(os.ReadFile(archive)))))
	defer decompressor.Close()
	r := tar.NewReader(decompressor)
	for {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return folder
		}
		check(t, err)
		name := filepath.Join(folder, must[string](t)(filepath.Localize(header.Name)))
		check(t, os.MkdirAll(filepath.Dir(name), 0o700))
		check(t, os.WriteFile(name, must[[]byte](t)(io.ReadAll(r)), 0o600))
	}
}

func saveData(t *testing.T, folder, name string, d *Data) {
	check(t, os.WriteFile(filepath.Join(folder, name+".json"), must[[]byte](t)(json.MarshalIndent(d, "", "\t")), 0o600))
}

func loadData(t *testing.T, folder, name string) *Data {
	d := new(Data)
	check(t, json.Unmarshal(must[[]byte](t)(os.ReadFile(filepath.Join(folder, name+".json"))), d))
	return d
}
