package client

import (
	"errors"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/internal/domain/provision"
)

func TestNewBootstrapKeyWaitsForABackupThatContainsIt(t *testing.T) {
	for _, rewritesAccount := range []bool{false, true} {
		d := newKeyedDevice(t)
		configuration := d.configuration()
		configuration.GenerateBootstrapServer = provision.Some(rewritesAccount)
		d.check(d.edit(configuration))
		d.noteKeys()
		began := d.now
		d.env.LastBackupBegan = func() time.Time { return began }
		first := d.stored
		d.waitsForBackup = true
		d.rotate(true)
		d.powerOn()
		d.working = d.stored
		d.visit(bootstrapAccount) // on its own initiative
		if d.triggers != 0 || d.stored[bootstrapAccount] != first[bootstrapAccount] {
			t.Fatalf("without a backup, the device was asked %d times, and has %q", d.triggers, d.stored)
		}
		began = d.now
		d.crash()
		d.powerOn()
		d.wantState(keyring.StateOldBootstrap)
		d.verify()
	}
}

func TestBootstrapKeyIsWrittenOrTheDeliveryEndsAfterOneBootstrap(t *testing.T) {
	for name, c := range map[string]struct {
		discovered string
		offset     provision.Optional[uint16]
		want       keyring.State
	}{
		"no Discover, offset 1": {"", provision.Some[uint16](1), keyring.StateOldBootstrap},
		"no Discover, offset 2": {"", provision.Some[uint16](2), keyring.StateNoBootstrap},
		"no Discover":           {"", provision.Optional[uint16]{}, keyring.StateNoBootstrap},
		"spare instance":        {"</0/0>,</0/1>;ssid=0,</0/2>;ssid=1,</1/0>;ssid=1", provision.Optional[uint16]{}, keyring.StateOldBootstrap},
		"two accounts":          {"</0/0>,</0/1>,</0/2>;ssid=1,</1/0>;ssid=1", provision.Optional[uint16]{}, keyring.StateNoBootstrap},
	} {
		t.Run(name, func(t *testing.T) {
			d := newKeyedDevice(t)
			d.discovered = c.discovered
			configuration := d.configuration()
			configuration.SecurityInstanceOffset = c.offset
			d.check(d.edit(configuration))
			d.noteKeys()
			d.rotate(true)
			for range keyring.MaxRequests {
				d.powerOn()
			}
			d.wantState(c.want)
			d.verify()
			if d.triggers != 1 {
				t.Errorf("the device was asked %d times", d.triggers)
			}
			isStillNeeded := errors.Is(d.retire(false), endpoint.ErrKeyNeeded)
			if isStillNeeded != (c.want == keyring.StateNoBootstrap) {
				t.Errorf("the old bootstrap key is still needed: %v", isStillNeeded)
			}
		})
	}
}
