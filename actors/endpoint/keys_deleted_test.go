package endpoint

import (
	"errors"
	"testing"

	"dormouse/actors/keyring"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

const (
	leakedKey = "the leaked key.."
	lastKey   = "the last key...."
)

// keylessDevice is a known device whose credentials were deleted after lastKey had replaced leakedKey.
type keylessDevice struct {
	*sessionModel
	test *testing.T
}

func newKeylessDevice(t *testing.T, level format.Level) keylessDevice {
	d := keylessDevice{newSessionModel(t, 1), t}
	d.env.Level = func() format.Level { return level }
	d.succeeds(nil, d.add(leakedKey))
	d.succeeds(nil, d.add(lastKey))
	d.handle(&DropCredentials{Reply: d.succeeds})
	return d
}

func (d keylessDevice) succeeds(_ []string, err error) {
	if err != nil {
		d.test.Fatal(err)
	}
}

func (d keylessDevice) add(key string) (result error) {
	reply := func(_ []string, err error) { result = err }
	d.handle(&SetCredentials{Endpoint: testName, Identity: "psk-1", Key: []byte(key), Replace: true, Reply: reply})
	return result
}

func (d keylessDevice) importKey(key string) (result error) {
	device := provision.Device{Endpoint: testName, Mode: provision.PSK, PSKID: "psk-1", PSKKey: provision.NewKey([]byte(key))}
	d.handle(&Announce{Device: device, Serial: 1, Reply: func(_ []string, err error) { result = err }})
	return result
}

func (d keylessDevice) record() []byte {
	record, _, err := d.store.Get(d.shard.ID, wire.ClassCredentials, wire.EndpointKey(d.e.id), nil)
	d.succeeds(nil, err)
	return record
}

func TestEndedKeysSurviveTheDeletionOfCredentials(t *testing.T) {
	for _, set := range []func(keylessDevice, string) error{keylessDevice.add, keylessDevice.importKey} {
		d := newKeylessDevice(t, format.Eighth)
		d.e.proof = nil // as after loading the device
		err := set(d, leakedKey)
		if !errors.Is(err, ErrSupersededKey) {
			t.Errorf("setting the replaced key gives %v", err)
		}
		d.succeeds(nil, set(d, lastKey))

		d = newKeylessDevice(t, format.Eighth)
		d.succeeds(nil, set(d, "a fresh key....."))
		for _, key := range []string{leakedKey, lastKey} {
			err = d.add(key)
			if !errors.Is(err, ErrSupersededKey) {
				t.Errorf("after a fresh key, %q gives %v", key, err)
			}
		}
	}
}

func TestEndedKeysAreNoCredentials(t *testing.T) {
	d := newKeylessDevice(t, format.Eighth)
	c, err := ParseCredentials(d.record())
	if err != nil || c.Exist() || c.Has("") || c.KeyState() != keyring.StateNone || d.e.at.Secured {
		t.Errorf("the record is %+v, %v", c, err)
	}
	var mended wire.Batch
	err = MendRecords(d.store, d.shard.ID, d.e.id, "", format.Eighth, &mended)
	if err != nil || mended.Len() != 0 {
		t.Errorf("a salvage makes %d changes, %v", mended.Len(), err)
	}
}

func TestEndedKeysOfDeletedCredentialsGetTheNewSealKey(t *testing.T) {
	d := newKeylessDevice(t, format.Eighth)
	d.env.Seal.(*plainSeal).generation++
	d.handle(&Reseal{Reply: func(err error) { d.succeeds(nil, err) }})
	parts, err := Sealed(wire.ClassCredentials, d.record())
	d.succeeds(nil, err)
	for i, part := range parts {
		if !d.env.Seal.Current(part) {
			t.Errorf("part %d has the old seal key", i)
		}
	}
}

func TestEndedKeysOfDeletedCredentialsLeaveNoRecord(t *testing.T) {
	if newKeylessDevice(t, format.Seventh).record() != nil {
		t.Error("the record exists at format level 7")
	}
	for name, event := range map[string]func(keylessDevice) Event{
		"the removal of the device": func(d keylessDevice) Event { return &Remove{Reply: d.succeeds} },
		"the release of its name":   func(d keylessDevice) Event { return &Release{Reply: d.succeeds} },
		"a configuration, which takes the keys over": func(d keylessDevice) Event {
			return &Announce{Device: provision.Device{Endpoint: testName, Mode: provision.NoSec}, Serial: 1, Reply: d.succeeds}
		},
	} {
		d := newKeylessDevice(t, format.Eighth)
		d.handle(event(d))
		if d.record() != nil {
			t.Errorf("the record exists after %s", name)
		}
	}
}
