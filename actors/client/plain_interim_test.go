package client

import (
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

var keyForAnotherServer = provision.Device{Mode: generatedKey.Mode, PSKKey: generatedKey.PSKKey, ServerURI: "coaps://other"}

func (d *plainDevice) interimGateKey() []byte {
	return append([]byte("plain gate "), wire.EndpointKey(d.id)...)
}

// interimGate returns the stored record, or nil if there is none.
func (d *plainDevice) interimGate() []byte {
	record, _, err := d.store.Get(d.env.Shards.Of(d.id), wire.ClassMeta, d.interimGateKey(), nil)
	d.check(err)
	return record
}

// forgetGate leaves the records as release 0.6.0 would have written them, and returns the gate that they had.
func (d *plainDevice) forgetGate() keyring.PlainGate {
	p, err := endpoint.ParseProvision(d.record(wire.ClassProvision))
	d.check(err)
	gate := p.Gate
	p.Gate = keyring.PlainGate{}
	d.store.Put(d.env.Shards.Of(d.id), wire.ClassProvision, wire.EndpointKey(d.id), p.Append(nil))
	d.crash()
	return gate
}

// makeGateInterim leaves the records as release 0.7.0 would have written them before its upgrade was finalized.
func (d *plainDevice) makeGateInterim() {
	gate := d.forgetGate()
	interim := keyring.PlainGate{IsInDoubt: gate.IsInDoubt, UsedFrom: gate.UsedFrom}
	r, err := endpoint.ParseRegistration(d.record(wire.ClassRegistration))
	d.check(err)
	d.store.Put(d.env.Shards.Of(d.id), wire.ClassMeta, d.interimGateKey(), interim.Append(wire.AppendTime(nil, r.Created)))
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
			d.permit(keyring.PlainUnused)
		},
	}
	for release, storeAs := range map[string]func(*plainDevice){
		"0.6.0":                func(d *plainDevice) { d.forgetGate() },
		"0.7.0 before level 8": (*plainDevice).makeGateInterim,
		"0.7.0":                func(*plainDevice) {},
	} {
		for name, interlude := range interludes {
			t.Run(name+" after "+release, func(t *testing.T) {
				d := newPlainDevice(t, keyForAnotherServer)
				d.wantOpen(true, "at first")
				end := d.now.Add(keyring.UnseenUseTime)
				storeAs(d)
				d.advance(12 * time.Hour)
				interlude(d)
				d.advance(end.Sub(d.now) - 2*time.Hour)
				d.bootstrapsUntil(coap.GET, "") // it is still open
				d.advance(end.Sub(d.now))
				d.wantOpen(false, "a day after the key was first sent")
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
			d := newPlainDevice(t, keyForAnotherServer)
			d.wantOpen(true, "at first")
			d.makeGateInterim()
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
	d := newPlainDevice(t, keyForAnotherServer)
	d.beginsBootstrapUntil(coap.POST, "bs")
	end := d.now.Add(keyring.UnseenUseTime)
	d.forgetGate()
	d.bootstrapsUntil(coap.GET, "")
	d.advance(end.Sub(d.now))
	d.wantOpen(false, "a day after the key was sent")
}
