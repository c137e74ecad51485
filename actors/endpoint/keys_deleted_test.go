package endpoint

import (
	"errors"
	"slices"
	"testing"

	"dormouse/actors/keyring"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

const (
	leakedKey = "the leaked key.."
	lastKey   = "the last key...."
	freshKey  = "a fresh key....."
)

// rekeyedDevice is a known device for which lastKey has replaced leakedKey.
type rekeyedDevice struct {
	*sessionModel
	test *testing.T
}

func newRekeyedDevice(t *testing.T) rekeyedDevice {
	d := rekeyedDevice{newSessionModel(t, 1), t}
	d.succeeds(nil, d.add(leakedKey))
	d.succeeds(nil, d.add(lastKey))
	return d
}

func (d rekeyedDevice) succeeds(_ []string, err error) {
	if err != nil {
		d.test.Fatal(err)
	}
}

func (d rekeyedDevice) add(key string) (result error) {
	reply := func(_ []string, err error) { result = err }
	d.handle(&SetCredentials{Endpoint: testName, Identity: "psk-1", Key: []byte(key), Replace: true, Reply: reply})
	return result
}

func (d rekeyedDevice) importKey(key string) (result error) {
	device := provision.Device{Endpoint: testName, Mode: provision.PSK, PSKID: "psk-1", PSKKey: provision.NewKey([]byte(key))}
	d.handle(&Announce{Device: device, Serial: 1, Reply: func(_ []string, err error) { result = err }})
	return result
}

func (d rekeyedDevice) record() []byte {
	record, _, err := d.store.Get(d.shard.ID, wire.ClassDeletion, wire.DeletionKey("", d.e.id), nil)
	d.succeeds(nil, err)
	return record
}

func (d rekeyedDevice) rejects(err error) {
	d.test.Helper()
	if !errors.Is(err, ErrSupersededKey) {
		d.test.Errorf("setting a replaced key gives %v", err)
	}
}

// delete handles a deletion, and then makes the endpoint depend on the stored record.
func (d rekeyedDevice) delete(event Event) {
	d.handle(event)
	d.e.deleted = nil
}

func TestEndedKeysSurviveEveryDeletion(t *testing.T) {
	deletions := map[string]func(rekeyedDevice){
		"credentials": func(d rekeyedDevice) { d.delete(&DropCredentials{Reply: d.succeeds}) },
		"device":      func(d rekeyedDevice) { d.delete(&Remove{Reply: d.succeeds}) },
		"name":        func(d rekeyedDevice) { d.delete(&Release{Reply: d.succeeds}) },
		"name and then device": func(d rekeyedDevice) {
			d.delete(&Release{Reply: d.succeeds})
			d.delete(&Remove{Reply: d.succeeds})
		},
	}
	for name, deletion := range deletions {
		t.Run(name, func(t *testing.T) {
			for _, set := range []func(rekeyedDevice, string) error{rekeyedDevice.add, rekeyedDevice.importKey} {
				d := newRekeyedDevice(t)
				deletion(d)
				d.rejects(set(d, leakedKey))
				d.succeeds(nil, set(d, lastKey))
				d.rejects(d.add(leakedKey))

				d = newRekeyedDevice(t)
				deletion(d)
				d.succeeds(nil, set(d, freshKey))
				d.rejects(d.add(lastKey))
				d.delete(&Release{Reply: d.succeeds})
				d.rejects(set(d, leakedKey))
				d.rejects(set(d, lastKey))
				d.succeeds(nil, set(d, freshKey))
			}
		})
	}
}

func TestANameThatNeverRegisteredRemembersItsKeys(t *testing.T) {
	d := newRekeyedDevice(t)
	d.delete(&Remove{Reply: d.succeeds})
	d.succeeds(nil, d.add(freshKey))
	d.succeeds(nil, d.add("the fourth key.."))
	d.delete(&DropCredentials{Reply: d.succeeds})
	d.rejects(d.add(freshKey))
	d.handle(&SetCredentials{Endpoint: testName, Identity: "psk-1", Key: []byte(freshKey), Consent: keyring.Consent{Reinstate: true}, Reply: d.succeeds})
	c, _, err := d.e.credentials()
	if err != nil || !c.Ring().Server.IsReinstated {
		t.Errorf("the confirmed key is not marked as reinstated: %+v, %v", c.Ring(), err)
	}
}

func TestAReplacedBootstrapKeySurvivesTheDeletion(t *testing.T) {
	d := newRekeyedDevice(t)
	announce := func(key string, before uint64) (result error) {
		device := provision.Device{Endpoint: testName, Mode: provision.PSK, PSKID: "psk-1", PSKKey: provision.NewKey([]byte(lastKey)),
			BootstrapMode: provision.PSK, BootstrapPSKID: "boot-1", BootstrapPSKKey: provision.NewKey([]byte(key))}
		d.handle(&Announce{Device: device, Serial: before + 1, Before: before, Reply: func(_ []string, err error) { result = err }})
		return result
	}
	d.succeeds(nil, announce("first bootstrap.", 0))
	d.succeeds(nil, announce("second bootstrap", 1))
	d.delete(&Remove{Reply: d.succeeds})
	d.rejects(announce("first bootstrap.", 0))
	d.succeeds(nil, announce("second bootstrap", 0))
}

func TestADeletionIsRecordedForItsTenant(t *testing.T) {
	d := newRekeyedDevice(t)
	c, _, _ := d.e.credentials()
	d.e.at.Suspended = true
	d.delete(&Remove{Reply: d.succeeds})
	got, err := keyring.ParseDeletion(d.record())
	if err != nil || !got.WasSuspended || got.KeyChanged.UnixMilli() != c.Changed.UnixMilli() || !slices.Contains(got.Ended, d.e.fingerprint([]byte(leakedKey))) {
		t.Errorf("the record is %+v, %v", got, err)
	}
	d.handle(&SetCredentials{Endpoint: testName, Tenant: "other", Identity: "psk-1", Key: []byte(leakedKey), Reply: d.succeeds})
}
