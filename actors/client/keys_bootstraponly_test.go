package client

import (
	"errors"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// reconfigure edits the stored configuration of the device.
func (d *keyedDevice) reconfigure(change func(*provision.Device)) {
	d.t.Helper()
	p, err := endpoint.ParseProvision(d.record(wire.ClassProvision))
	d.check(err)
	edited, err := p.Open(d.seal, wire.EndpointKey(d.id))
	d.check(err)
	change(&edited)
	d.handle(&endpoint.Announce{Device: edited, Serial: p.Serial + 1, Before: p.Serial, Reply: func(_ []string, err error) { d.check(err) }})
	d.noteKeys()
}

func newDeviceWithOnlyBootstrapKey(t *testing.T, mode provision.SecurityMode) *keyedDevice {
	d := newKeyedDevice(t)
	d.stored[serverAccount] = ""
	d.reconfigure(func(c *provision.Device) {
		c.Mode = mode
		c.PSKID = ""
		c.PSKKey = provision.Key{}
	})
	return d
}

func TestOnlyBootstrapKeyIsDeliveredAfterABackupAndRetired(t *testing.T) {
	d := newDeviceWithOnlyBootstrapKey(t, provision.NoSec)
	leaked := d.stored[bootstrapAccount]
	var backup time.Time
	d.env.LastBackupBegan = func() time.Time { return backup }
	d.waitsForBackup = true
	d.wantState(keyring.StateUnchanged)
	d.rotate(true)
	d.reconfigure(func(c *provision.Device) { c.Name = "edited during the rotation" })
	d.crash()
	d.powerOn()
	d.wantState(keyring.StateWaiting)
	err := d.retire(false)
	if d.triggers != 0 || !errors.Is(err, endpoint.ErrKeyNeeded) {
		t.Fatalf("before the backup, there were %d triggers, and retiring gave %v", d.triggers, err)
	}

	backup = d.now
	d.powerOn()
	d.wantState(keyring.StateOldBootstrap)
	d.check(d.retire(false))
	if d.triggers != 1 || d.works(bootstrapAccount, leaked) || !d.works(bootstrapAccount, d.stored[bootstrapAccount]) {
		t.Errorf("after %d triggers, the device has %q, and the ring is %+v", d.triggers, d.stored, d.keyStatus().Ring)
	}
}

func TestBootstrapKeyOfADeviceWithACertificateIsRotated(t *testing.T) {
	d := newDeviceWithOnlyBootstrapKey(t, provision.X509)
	leaked := d.stored[bootstrapAccount]
	d.rotate(true)
	d.wantState(keyring.StateWaiting)
	if !d.works(bootstrapAccount, leaked) {
		t.Error("the old key has ended before the device has the new one")
	}
	d.check(d.retire(true))
	d.wantState(keyring.StateCutOff)
	if d.works(bootstrapAccount, leaked) || !d.works(bootstrapAccount, d.noteKeys()[bootstrapAccount]) {
		t.Errorf("the wrong key works, and the ring is %+v", d.keyStatus().Ring)
	}
}

func TestRotationChangesTheListedAccountOfThisClusterOnly(t *testing.T) {
	d := newKeyedDevice(t)
	leaked := d.stored
	const foreignKey = "key of another server"
	account := func(id uint16, uri, key string) provision.Server {
		security := provision.Security{Mode: provision.PSK, PSKID: accountIdentities[serverAccount], PSKKey: provision.NewKey([]byte(key))}
		return provision.Server{URI: uri, ShortServerID: provision.Some(id), Security: security}
	}
	d.reconfigure(func(c *provision.Device) {
		c.Servers = []provision.Server{account(1, "coaps://here", leaked[serverAccount]), account(2, "coaps://other", foreignKey)}
	})
	d.powerOn()
	d.rotate(true)
	d.powerOn()
	d.check(d.retire(false))
	d.verify()
	if d.works(serverAccount, leaked[serverAccount]) || d.works(bootstrapAccount, leaked[bootstrapAccount]) {
		t.Error("a leaked key still works")
	}
	d.reconfigure(func(c *provision.Device) {
		if string(c.Servers[1].Security.PSKKey.Bytes()) != foreignKey {
			t.Error("the key of the other server has changed")
		}
	})
}
