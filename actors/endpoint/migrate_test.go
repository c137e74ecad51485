package endpoint

import (
	"encoding/hex"
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/wire"
)

// record is the record of a class of the endpoint, as hex digits.
func (w *world) record(class wire.Class) string {
	raw, _, err := w.store.Get(w.shard.ID, class, wire.EndpointKey(w.e.id), nil)
	if err != nil {
		w.t.Fatal(err)
	}
	return hex.EncodeToString(raw)
}

func (w *world) putRecord(class wire.Class, digits string) {
	raw, err := hex.DecodeString(digits)
	if err != nil {
		w.t.Fatal(err)
	}
	w.store.Put(w.shard.ID, class, wire.EndpointKey(w.e.id), raw)
}

func (w *world) migrate(skip bool) (written int) {
	w.t.Helper()
	w.handle(&Migrate{SkipRegistration: skip, Reply: func(n int, err error) {
		if written = n; err != nil {
			w.t.Error(err)
		}
	}})
	return written
}

// TestMigrate: records of forms that are read, and written no more, are written in that of
// today, and say what they said. A second run finds nothing to do.
func TestMigrate(t *testing.T) {
	const (
		registration = "0213000007f4dbd8efb268010080c60a0001550000" + "060c7b226e6f7465223a2278227d" // sections of "ended" and "full"
		identity     = "0109f4dbd8efb268016100"
		contact      = "f4dbd8efb268" + "00" + "0000c00002011633" + "0007" + "80a305" + "0000" + "00"
		credentials  = "0161" + "0169"
		sealed       = "05f4dbd8efb268aabb"
	)
	for _, tc := range []struct {
		name        string
		skip        bool
		level       format.Level
		written     int
		old, wanted map[wire.Class]string
	}{
		{"a contact of version 2 that needs none, and sections in another order", false, format.LowestInForce, 2,
			map[wire.Class]string{'c': "01" + registration + identity, 'h': "020000" + contact},
			map[wire.Class]string{'c': "01" + identity + registration, 'h': "0100" + contact}},
		{"credentials of management that name no tenant", false, format.LowestInForce, 1,
			map[wire.Class]string{'h': "020002" + contact, 'k': "02" + credentials + "0000" + sealed},
			map[wire.Class]string{'h': "020002" + contact, 'k': "01" + credentials + sealed}},
		{"registrations are left alone", true, format.LowestInForce, 1,
			map[wire.Class]string{'c': "01" + registration + identity, 'h': "020002" + contact, 'k': "02" + credentials + "0000" + sealed},
			map[wire.Class]string{'c': "01" + registration + identity, 'h': "020002" + contact, 'k': "01" + credentials + sealed}},
		{"the next format level", false, format.Synthetic, 1,
			map[wire.Class]string{'c': "01" + identity + registration, 'h': "0100" + contact},
			map[wire.Class]string{'c': "ee0973796e746865746963" + identity + registration, 'h': "0100" + contact}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newWorld(t)
			w.env.Level = func() format.Level { return tc.level }
			w.start()
			for class, digits := range tc.old {
				w.putRecord(class, digits)
			}
			w.e = nil
			if got := w.migrate(tc.skip); got != tc.written {
				t.Errorf("%d records were written, want %d", got, tc.written)
			}
			for class, digits := range tc.wanted {
				if got := w.record(class); got != digits {
					t.Errorf("%c\n got %s\nwant %s", class, got, digits)
				}
			}
			if tc.level == format.Synthetic { // which this program does not read
				return
			}
			if got := w.migrate(tc.skip); got != 0 {
				t.Errorf("again: %d records were written", got)
			}
		})
	}
}

// TestNothingIsOutdated: what is written now needs no migration.
func TestNothingIsOutdated(t *testing.T) {
	w := newWorld(t)
	w.receive(w.peer, "CON POST mid=1 token=a1 path=rd query=ep=urn:dev:1&lt=6000&lwm2m=1.1&b=UQ ct=40 payload=</3/0>,</5>;ver=1.1")
	w.handle(&Submit{Text: "observe /3/0/9", Reply: func(OperationView, error) {}})
	if got := w.migrate(false); got != 0 {
		t.Errorf("%d records were written", got)
	}
	w.handle(&SetCredentials{Endpoint: testName, Identity: "i", Key: []byte{1}, Reply: func([]string, error) {}})
	if got := w.migrate(false); got != 0 {
		t.Errorf("%d records were written", got)
	}
}
