package archive

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/persistence/seal"
)

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func key(b byte) []byte { return bytes.Repeat([]byte{b}, seal.KeySize) }

var ring = must(seal.New(key(1)))

func record(value string) *wire.Batch {
	b := new(wire.Batch)
	b.Put(wire.ClassContact, []byte("key"), []byte(value))
	return b
}

// source is a cluster whose one shard has a chunk for each value.
type source struct {
	cluster        string
	hour           int
	mark, restored int64
	values         []string
	sent           []string // by the last fetch
}

func (s *source) fetch(have []ID) (io.ReadCloser, error) {
	s.hour, s.sent = s.hour+1, nil
	m := &Manifest{Time: time.Date(2027, 1, 15, s.hour, 0, 0, 0, time.UTC), Cluster: s.cluster, Level: 2, Mark: s.mark, Restored: s.restored,
		Keys: ring.Keys(), Shards: []Shard{{}, {ID: ids.System}}}
	var out bytes.Buffer
	w := must(NewWriter(&out, m.Time))
	for _, value := range s.values {
		id := IDOf(ring, record(value))
		m.Shards[0].Chunks = append(m.Shards[0].Chunks, id)
		if slices.Contains(have, id) {
			check(w.Mark())
			continue
		}
		s.sent = append(s.sent, value)
		check(w.Chunk(id, Pack(ring, id, record(value))))
	}
	return io.NopCloser(&out), w.Finish(ring, m, Secrets{Key: ids.Key{9}})
}

func sample(have ...ID) []byte {
	return must(io.ReadAll(must((&source{cluster: "c", values: []string{"a", "b"}}).fetch(have))))
}

func fetchOf(stream []byte) Fetch {
	return func([]ID) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(stream)), nil }
}

// valuesAt reads a backup as a restore does.
func valuesAt(path string, with *seal.Ring) (values string, err error) {
	b, err := Open(path)
	if err != nil {
		return "", err
	}
	defer b.Close()
	if _, err := b.Unseal(with); err != nil {
		return "", err
	}
	for _, id := range b.Chunks() {
		records, err := b.Records(with, id)
		if err != nil {
			return "", err
		}
		check(records.Each(func(w wire.Write) error { values += string(w.Value); return nil }))
	}
	return values, nil
}

func wantValues(t *testing.T, path, want string) {
	t.Helper()
	if got, err := valuesAt(path, ring); got != want {
		t.Errorf("%s has %q, %v; want %q", path, got, err, want)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("the error is %v; want %q", err, text)
	}
}

// TestGolden: every later release reads these bytes, and names the chunk alike.
func TestGolden(t *testing.T) {
	const (
		chunk    = "0172cd6e848fe03660b8fa731c771e174d4a09d726d921f492d778de9d1394fd675344545e4873eb86baabd8e50c5deee2224598f447a56dcc3a"
		manifest = `{"manifest":{"time":"2027-01-15T01:00:00Z","cluster":"c","formatLevel":2,"sealKeys":["72cd6e84"],` +
			`"shards":[{"shard":0,"devices":0,"bytes":0,"chunks":["f7cc7c5681a77de818746a072ca26510","0272641cc921533c2b0ab1757668ad62"]},{"shard":2048,"devices":0,"bytes":0,"chunks":null}]},` +
			`"sealed":"AXLNboSQcXL5ISGOXUWPUE0Lu2Y9bAxtsGwHNdXeZ7OOd4BWKi4SsHUQsC4U9FID5g==","crc32c":3533885582}`
	)
	m := must(ReadManifest("golden", strings.NewReader(manifest)))
	id := m.Shards[0].Chunks[0]
	if got := IDOf(ring, record("a")); got != id || must(m.Unseal(ring)).Key != (ids.Key{9}) || m.Name() != "2027-01-15T01-00-00.000Z.json" {
		t.Errorf("chunk %v, manifest %+v", got, m)
	}
	sealed := must(checkChunk(id, must(hex.DecodeString(chunk))))
	if got := must(unpack(ring, id, sealed)); !bytes.Equal(got.Bytes(), record("a").Bytes()) {
		t.Errorf("the records are %x", got.Bytes())
	}
}

// TestEveryCutAndChangedByte gives the right records, where padding was hit, or a named cause.
func TestEveryCutAndChangedByte(t *testing.T) {
	suite.Integration(t)
	whole := sample()
	f := must(os.Create(filepath.Join(t.TempDir(), "backup")))
	defer f.Close()
	must(f.Write(whole))
	try := func(what string, at int, causes ...error) {
		got, err := valuesAt(f.Name(), ring)
		if got != "ab" && !slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) }) {
			t.Fatalf("%s at %d: %q, %v", what, at, got, err)
		}
	}
	for at, b := range whole {
		must(f.WriteAt([]byte{b ^ 0x10}, int64(at)))
		try("changed", at, ErrDamaged, ErrNoBackup)
		must(f.WriteAt([]byte{b}, int64(at)))
	}
	for at := range slices.Backward(whole) {
		check(f.Truncate(int64(at)))
		try("cut", at, ErrIncomplete, ErrNoBackup)
	}
}

func TestKeys(t *testing.T) {
	m := must(Copy(io.Discard, bytes.NewReader(sample())))
	_, err := m.Unseal(must(seal.New(key(2))))
	wantError(t, err, "the key with fingerprint "+ring.Keys()[0]+" is required")
	if _, err := m.Unseal(must(seal.New(key(2), key(1)))); err != nil {
		t.Errorf("with the old key behind a new one: %v", err)
	}
	m.Keys = append(m.Keys, "0badcafe") // made during a rotation
	_, err = m.Unseal(ring)
	wantError(t, err, "0badcafe")
	m.stored.Manifest = bytes.Replace(m.stored.Manifest, []byte("2027"), []byte("2028"), 1)
	_, err = m.Unseal(ring)
	wantError(t, err, "modified after it was encrypted")
}

func TestFailedBackupLeavesTheOldFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "backup")
	must(SaveFile(path, fetchOf(sample())))
	var failed bytes.Buffer
	check(must(NewWriter(&failed, time.Now())).Fail("shard 3 has no leader"))
	for want, stream := range map[string][]byte{
		"shard 3 has no leader": failed.Bytes(),
		"truncated":             sample()[:2000],
		"is missing":            sample(IDOf(ring, record("a"))),
		"not a dormouse backup": []byte("<html>Sign in to the proxy</html>"),
		"a newer release":       bytes.Replace(sample(), []byte("format 1"), []byte("format 2"), 1),
	} {
		_, err := SaveFile(path, fetchOf(stream))
		wantError(t, err, want)
		wantValues(t, path, "ab")
	}
	if left := must(os.ReadDir(dir)); len(left) != 1 {
		t.Errorf("left are %v", left)
	}
	_, err := Copy(fullDisk{}, bytes.NewReader(sample()))
	wantError(t, err, "no space left")
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestDirectory(t *testing.T) {
	dir, from := filepath.Join(t.TempDir(), "backups"), &source{cluster: "c"}
	save := func(values, wantSent string, keep int) error {
		t.Helper()
		d := must(OpenDirectory(dir))
		defer d.Close()
		_, err := OpenDirectory(dir)
		wantError(t, err, "is using the directory")
		from.values = strings.Split(values, "")
		if _, err = d.Save(from.fetch); err == nil {
			_, err = d.Prune(keep)
		}
		if sent := strings.Join(from.sent, ""); sent != wantSent {
			t.Errorf("of %s were sent %q; want %q", values, sent, wantSent)
		}
		return err
	}
	check(save("abc", "abc", 0))
	check(save("abd", "d", 0))
	wantValues(t, dir, "abd")
	oldest := must(List(dir))[0]

	// A damaged chunk is found, and mended by the next backup.
	check(os.WriteFile(filepath.Join(dir, IDOf(ring, record("a")).path()), []byte("rotten"), 0o600))
	b := must(Open(oldest))
	wantError(t, b.Verify(map[ID]bool{}), "wrong checksum")
	b.Close()
	check(save("abd", "a", 0))
	wantValues(t, oldest, "abc")

	from.cluster = "started empty"
	wantError(t, save("x", "x", 1), "use another directory")
	from.cluster, from.hour = "c", 0
	wantError(t, save("x", "x", 1), "dated later than the node's clock")
	from.hour = 10

	check(save("ae", "e", 2))
	list, chunks := must(List(dir)), must(filepath.Glob(filepath.Join(dir, "chunks/*/*")))
	if len(list) != 2 || len(chunks) != len("abde") {
		t.Fatalf("left are %q and %q", list, chunks)
	}
	wantValues(t, list[0], "abd")

	// A damaged manifest is not passed over in silence, and costs no other backup.
	check(os.Truncate(list[1], 50))
	_, err := Open(dir)
	wantError(t, err, "truncated")
	wantError(t, save("af", "f", 2), "truncated")
	wantValues(t, list[0], "abd")
	wantValues(t, dir, "af")

	_, err = OpenDirectory(filepath.Dir(dir))
	wantError(t, err, "contains other files")
}

func TestTarUnpacksAFileToADirectory(t *testing.T) {
	suite.Integration(t)
	tar := exec.Command("tar", "-xmf", "-")
	if tar.Err != nil {
		t.Skip("this machine has no tar")
	}
	tar.Dir, tar.Stdin = t.TempDir(), bytes.NewReader(sample())
	check(tar.Run())
	wantValues(t, tar.Dir, "ab")
}

// FuzzStream: a stream that passes is passed on unchanged.
func FuzzStream(f *testing.F) {
	f.Add(sample())
	f.Fuzz(func(t *testing.T, stream []byte) {
		var out bytes.Buffer
		if _, err := Copy(&out, bytes.NewReader(stream)); err == nil && !bytes.Equal(out.Bytes(), stream) {
			t.Errorf("%d bytes became %d", len(stream), out.Len())
		}
	})
}

// A node that started empty by mistake is another cluster, and must not replace the only backup.
func TestFileOfAnotherClusterStays(t *testing.T) {
	path := filepath.Join(t.TempDir(), "nightly.tar")
	good, empty := &source{cluster: "good", values: []string{"a"}}, &source{cluster: "empty", values: []string{"e"}}
	must(SaveFile(path, good.fetch))
	_, err := SaveFile(path, empty.fetch)
	wantError(t, err, "a backup of cluster good, but the node belongs to cluster empty")
	wantValues(t, path, "a")
	if left := must(os.ReadDir(filepath.Dir(path))); len(left) != 1 {
		t.Errorf("the refusal left %v", left)
	}

	good.values = []string{"b"}
	must(SaveFile(path, good.fetch))
	wantValues(t, path, "b")

	check(os.Truncate(path, 1500)) // now it restores nothing
	must(SaveFile(path, empty.fetch))
	wantValues(t, path, "e")
}
