package client

import (
	"fmt"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/coap"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

var keyForAnotherServer = provision.Device{Mode: generatedKey.Mode, PSKKey: generatedKey.PSKKey, ServerURI: "coaps://other"}

func (d *plainDevice) setLevel(level format.Level) {
	d.env.Level = func() format.Level { return level }
}

func (d *plainDevice) interimGateKey() []byte {
	return append([]byte("plain gate "), wire.EndpointKey(d.id)...)
}

// interimGate returns the stored record, or nil if there is none.
func (d *plainDevice) interimGate() []byte {
	record, _, err := d.store.Get(d.env.Shards.Of(d.id), wire.ClassMeta, d.interimGateKey(), nil)
	d.check(err)
	return record
}

// forgetInterimGate leaves the records as release 0.6.0 would have written them.
func (d *plainDevice) forgetInterimGate() {
	d.store.Delete(d.env.Shards.Of(d.id), wire.ClassMeta, d.interimGateKey())
	d.crash()
}

func TestNothingExtendsTheDayOfAnUnseenKey(t *testing.T) {
	interludes := map[string]func(*plainDevice){
		"a repeated bootstrap":                  func(d *plainDevice) { d.wantOpen(true, "within the day") },
		"a bootstrap that fails before the key": func(d *plainDevice) { d.bootstrapsUntil(coap.GET, "") },
		"a bootstrap that fails at the key":     func(d *plainDevice) { d.bootstrapsUntil(coap.PUT, "0/") },
		"an edit": func(d *plainDevice) {
			d.wantOpen(true, "within the day")
			edited := keyForAnotherServer
			edited.Endpoint = testName
			edited.Name = "another name"
			d.check(d.edit(edited))
		},
		"a restore": func(d *plainDevice) {
			d.bootstrapsUntil(coap.GET, "")
			d.restore()
			d.setLevel(format.Eighth)
			d.permit(keyring.PlainUnused)
		},
	}
	for _, c := range []struct {
		isByEarlierRelease    bool
		first, middle, ending format.Level
	}{
		{false, format.Seventh, format.Seventh, format.Seventh},
		{false, format.Seventh, format.Seventh, format.Eighth},
		{false, format.Seventh, format.Eighth, format.Eighth},
		{false, format.Eighth, format.Eighth, format.Eighth},
		{true, format.Seventh, format.Seventh, format.Seventh},
		{true, format.Seventh, format.Seventh, format.Eighth},
		{true, format.Seventh, format.Eighth, format.Eighth},
	} {
		for name, interlude := range interludes {
			t.Run(fmt.Sprintf("%s %v", name, c), func(t *testing.T) {
				d := newPlainDevice(t, c.first, keyForAnotherServer)
				d.wantOpen(true, "at first")
				end := d.now.Add(keyring.UnseenUseTime)
				if c.isByEarlierRelease {
					d.forgetInterimGate()
				}
				d.advance(12 * time.Hour)
				d.setLevel(c.middle)
				interlude(d)
				version := d.record(wire.ClassProvision)[0]
				if d.env.FormatLevel() == format.Seventh && version != 1 {
					t.Errorf("at level 7, the device configuration has version %d", version)
				}
				d.setLevel(max(c.ending, d.env.FormatLevel()))
				d.advance(end.Sub(d.now) - 2*time.Hour)
				d.bootstrapsUntil(coap.GET, "") // it is still open
				d.advance(end.Sub(d.now))
				d.wantOpen(false, "a day after the key was first sent")
				d.setLevel(format.Eighth)
				d.wantOpen(false, "at level 8")
				d.permit(keyring.PlainOnce)
				d.wantOpen(true, "with a permission")
				d.advance(keyring.UnseenUseTime - time.Hour)
				d.wantOpen(true, "within the new day")
				d.advance(time.Hour)
				d.wantOpen(false, "after the new day")
			})
		}
	}
}

func TestInterimGateDoesNotApplyToALaterDeviceWithTheSameName(t *testing.T) {
	for _, isByEarlierRelease := range []bool{false, true} {
		for _, isReleased := range []bool{false, true} {
			d := newPlainDevice(t, format.Seventh, keyForAnotherServer)
			d.wantOpen(true, "at first")
			d.advance(year)
			d.wantOpen(false, "after a year")
			record := d.interimGate()
			reply := func(_ []string, err error) { d.check(err) }
			if isReleased {
				d.handle(&endpoint.Release{Reply: reply})
			} else {
				d.handle(&endpoint.Remove{Reply: reply})
			}
			if len(record) == 0 || len(d.interimGate()) > 0 {
				t.Errorf("the interim gate was %x before the deletion, and is %x after it", record, d.interimGate())
			}
			if isByEarlierRelease {
				d.store.Put(d.env.Shards.Of(d.id), wire.ClassMeta, d.interimGateKey(), record)
			}
			d.announce(keyForAnotherServer)
			d.wantOpen(true, "for the new device")
			d.advance(keyring.UnseenUseTime - time.Hour)
			d.wantOpen(true, "within the new device's day")
			d.advance(time.Hour)
			d.wantOpen(false, "after the new device's day")
		}
	}
}

func TestUnfinishedBootstrapOfAnEarlierReleaseBeginsTheDay(t *testing.T) {
	d := newPlainDevice(t, format.Seventh, keyForAnotherServer)
	d.beginsBootstrapUntil(coap.POST, "bs")
	end := d.now.Add(keyring.UnseenUseTime)
	d.forgetInterimGate()
	d.bootstrapsUntil(coap.GET, "")
	d.advance(end.Sub(d.now))
	d.wantOpen(false, "a day after the key was sent")
}
