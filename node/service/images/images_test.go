package images

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
	"dormouse/node/service/fleet"
	"dormouse/node/service/telemetry/telemetrytest"
)

// rig is a service over shards in memory.
type rig struct {
	*Service
	t      *testing.T
	shards *telemetrytest.Node
	fleet  *fleet.Fleet
}

func newRig(t *testing.T, targets decoder.Targets) *rig {
	n, logger := telemetrytest.New(nil, nil), slog.New(slog.DiscardHandler)
	door := owner.NewDoor(owner.Options{Env: n.Env, Logger: logger})
	f := fleet.New(n.Env, n, door, nil, logger, fleet.Options{Limits: &fleet.BinaryLimits{File: 1 << 20}})
	s := New(Options{Door: door, State: n, Holds: f.Updates(), Logger: logger, Targets: targets, CacheDir: t.TempDir()})
	door.Open(n, f, s)
	t.Cleanup(s.fetches.stop)
	return &rig{s, t, n, f}
}

func (r *rig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func random(seed byte, length int) []byte {
	b := make([]byte, length)
	rand.NewChaCha8([32]byte{seed}).Read(b)
	return b
}

// upload stores a file, a new one for 0.
func (r *rig) upload(o ids.Object, content []byte) ids.Object {
	u, err := r.fleet.NewBinary(r.t.Context())
	if o != 0 {
		u, err = r.fleet.ReplaceBinary(r.t.Context(), o)
	}
	r.check(err)
	_, err = u.Write(content)
	r.check(err)
	m, err := u.Finish(r.t.Context(), platform.ObjectChange{Fragments: platform.BinaryInfoOf("", int64(len(content))).Fragments()})
	r.check(err)
	return m.ID
}

func (r *rig) resolve(url string) (firmware.Image, error) {
	return r.Resolve(r.t.Context(), firmware.ImageRequest{URL: url, Fetch: true})
}

// job stores the update of a device, or removes it for nil.
func (r *rig) job(e ids.Endpoint, job *firmware.Job) {
	r.check(r.shards.Do(r.env.Shards.Of(e), func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) {
		if job == nil {
			fx.Batch.Delete(wire.ClassFirmware, wire.EndpointKey(e))
		} else {
			fx.Batch.Put(wire.ClassFirmware, wire.EndpointKey(e), job.Append(nil))
		}
	}, nil))
}

// has reads an image from its shard.
func (r *rig) has(image firmware.Image, want []byte) {
	r.t.Helper()
	r.pages.Purge()
	got := make([]byte, image.Size)
	r.check(r.ReadAt(r.t.Context(), "", image, got, 0))
	if !bytes.Equal(got, want) || image.SHA256 != sha256.Sum256(want) {
		r.t.Fatal("the image has other bytes, or another digest")
	}
}

// records counts parts and digests.
func (r *rig) records() (n int) {
	for shard := range ids.Shard(r.env.Shards) {
		for _, class := range []wire.Class{wire.ClassBytes, wire.ClassImage} {
			r.check(r.shards.Scan(shard, class, nil, nil, false, func(_, _ []byte) bool { n++; return true }))
		}
	}
	return n
}

func (r *rig) sweepLater() { r.sweepAll(time.Now().Add(2 * holdGrace)) }

func (r *rig) sweepAll(now time.Time) {
	for shard := range ids.Shard(r.env.Shards) {
		at, _ := r.o.Door.Led(shard)
		r.check(r.sweep(r.t.Context(), at, now))
	}
}

func TestUpdateKeepsItsBytes(t *testing.T) {
	r := newRig(t, nil)
	first, second := random(1, 300_000), random(2, 1000)
	file := r.upload(0, first)
	url := "https://any.example" + platform.BinaryAddress(file)
	old, err := r.resolve(url)
	r.check(err)
	r.job(7, &firmware.Job{Stage: firmware.Pull, Image: old})

	r.upload(file, second)
	fresh, err := r.resolve(url)
	r.check(err)
	r.check(r.fleet.DeleteObject(r.t.Context(), file, api.Cascade{}))
	r.sweepAll(time.Now())
	r.has(fresh, second) // no job names it yet

	r.sweepLater()
	r.has(old, first)
	if _, err := r.Load(t.Context(), fresh, 0); err != errGone {
		t.Errorf("an image that nobody needs: %v", err)
	}
	if stored, _ := binaries.Stored(t.Context(), r.shards, r.env.Shards, ""); stored != old.Size {
		t.Errorf("the quota counts %d bytes, want %d", stored, old.Size)
	}
	if left, _ := binaries.Abandoned(t.Context(), r.shards, r.env.Shards.OfObject(file), time.Now().AddDate(0, 1, 0)); len(left) > 0 {
		t.Errorf("held bytes count as abandoned: %v", left)
	}

	r.job(7, nil)
	if r.sweepLater(); r.records() != 0 {
		t.Errorf("%d records are left", r.records())
	}
}

func TestListKeepsTheFilesThatItHasPinned(t *testing.T) {
	r := newRig(t, nil)
	content := random(1, 1000)
	file := r.upload(0, content)
	checked, err := r.resolve(platform.BinaryAddress(file))
	r.check(err)
	url := platform.PinURL(platform.BinaryAddress(file), platform.Pin{SHA256: checked.SHA256[:]})
	job := new(firmware.Job)
	job.SetList(&platform.SoftwareUpdate{Items: []platform.SoftwareItem{{Name: "agent", Version: "2.0", URL: url}}})
	r.job(7, job)

	r.check(r.fleet.DeleteObject(r.t.Context(), file, api.Cascade{}))
	r.sweepLater()
	image, err := r.resolve(url)
	r.check(err)
	r.has(image, content)
}

func TestFileOutlivesItsHold(t *testing.T) {
	r, content := newRig(t, nil), random(1, 200_000)
	file := r.upload(0, content)
	// The first release stored no digest with a file.
	r.check(r.shards.Do(r.env.Shards.OfObject(file), func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) {
		prefix := file.Append(nil)
		fx.Batch.DeleteRange(wire.ClassImage, prefix, wire.PrefixEnd(prefix))
	}, nil))
	if r.records() != 2 {
		t.Fatalf("the file has %d records without its digest", r.records())
	}
	image, err := r.resolve(platform.BinaryAddress(file))
	r.check(err)
	r.sweepLater()
	r.has(image, content)
	if r.check(r.fleet.DeleteObject(t.Context(), file, api.Cascade{})); r.records() != 0 {
		t.Errorf("%d records are left", r.records())
	}
}

func TestUnusableFiles(t *testing.T) {
	r := newRig(t, nil)
	for _, c := range []struct {
		tenant string
		file   ids.Object
		want   string
	}{
		{"", 5, "There is no file with ID 5."},
		{"acme", r.upload(0, []byte("of another tenant")), "There is no file"},
		{"", r.upload(0, nil), "is empty"},
	} {
		_, err := r.Resolve(t.Context(), firmware.ImageRequest{Holder: firmware.Holder{Tenant: c.tenant}, URL: platform.BinaryAddress(c.file)})
		if final, ok := errors.AsType[*firmware.ImageError](err); !ok || !strings.Contains(final.Reason, c.want) {
			t.Errorf("%v, want %s", err, c.want)
		}
	}
}

func TestDiskCache(t *testing.T) {
	content, dir, reads := random(3, 4*binaries.PartSize+5), t.TempDir(), 0
	image := firmware.Image{Size: int64(len(content)), Ref: "ref"}
	open := func() *disk {
		return newDisk(dir, 2*binaries.PartSize, func() bool { return false }, slog.New(slog.DiscardHandler))
	}
	c := newCache(open(), func(_ firmware.Image, part int64) ([]byte, error) {
		reads++
		return content[part*binaries.PartSize : min(image.Size, (part+1)*binaries.PartSize)], nil
	})
	c.pages.Resize(1)
	read := func(what string, from int64, wantReads int) {
		got := make([]byte, image.Size-from)
		reads = 0
		if err := c.ReadAt(t.Context(), "", image, got, from); err != nil || !bytes.Equal(got, content[from:]) || reads != wantReads {
			t.Errorf("%s: %v, %d reads of the shard, want %d and the same bytes", what, err, reads, wantReads)
		}
	}
	read("cold", 1, 5)
	read("from disk", 3*binaries.PartSize, 0)
	files, _ := filepath.Glob(dir + "/*")
	if len(files) != 2 {
		t.Fatalf("the cache has %v, want two parts", files)
	}
	if err := errors.Join(os.WriteFile(files[0], make([]byte, binaries.PartSize), 0o600), os.Remove(files[1])); err != nil {
		t.Fatal(err)
	}
	read("damaged and missing", 3*binaries.PartSize, 2)
	open()
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("after a start: %v", left)
	}
}

func TestRolloutKeepsItsBytes(t *testing.T) {
	r := newRig(t, nil)
	first := random(1, 1000)
	file := r.upload(0, first)
	held, err := r.o.Holds.HoldFile(t.Context(), file)
	r.check(err)
	url := platform.PinURL(platform.BinaryAddress(file), platform.Pin{SHA256: held.SHA256})
	key := wire.BulkKey(wire.BulkJob, "", 1)
	change := func(do func(*wire.Batch)) {
		r.check(r.shards.Do(0, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) { do(&fx.Batch) }, nil))
	}
	change(func(b *wire.Batch) {
		b.Put(wire.ClassBulk, key, []byte("\x01\x00"+`{"id":1,"prototype":{"c8y_Firmware":{"url":"`+url+`"}}}`))
	})
	r.upload(file, random(2, 1000))
	r.sweepLater()
	image, err := r.resolve(url)
	r.check(err)
	r.has(image, first)

	var lasting *firmware.ImageError
	if _, err := r.Resolve(t.Context(), firmware.ImageRequest{Holder: firmware.Holder{Tenant: "other"}, URL: url}); !errors.As(err, &lasting) {
		t.Errorf("another tenant gets %v", err)
	}
	change(func(b *wire.Batch) { b.Delete(wire.ClassBulk, key) })
	r.sweepLater()
	if _, err := r.resolve(url); !errors.As(err, &lasting) {
		t.Errorf("without the bulk operation: %v", err)
	}
}
