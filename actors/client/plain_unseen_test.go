package client

import (
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// isExportedAsUsed reports whether an export marks the device's key as used.
func (d *plainDevice) isExportedAsUsed() bool {
	p, err := endpoint.ParseProvision(d.record(wire.ClassProvision))
	d.check(err)
	isUsed, err := p.MayHaveUsedKey(d.store, d.env.Shards.Of(d.id), d.id)
	d.check(err)
	return isUsed
}

// restore treats the stored records as a backup, and reports whether the restore counts the device.
func (d *plainDevice) restore() bool {
	var b wire.Batch
	shard := d.env.Shards.Of(d.id)
	closes, err := endpoint.RestorePlainBootstrap(d.store, shard, wire.EndpointKey(d.id), d.record(wire.ClassProvision), d.now, &b)
	d.check(err)
	d.check(b.Each(func(w wire.Write) error {
		d.store.Put(shard, w.Class, w.Key, w.Value)
		return nil
	}))
	d.crash()
	return closes
}

func TestPlainBootstrapClosesADayAfterADeliveryWhoseUseMayStayUnseen(t *testing.T) {
	for _, c := range []struct {
		name          string
		uri           string
		hasPublicHost bool
		closes        bool
	}{
		{"this server", "coaps://H:5784", true, false},
		{"another host", "coaps://other:5784", true, true},
		{"another port", "coaps://h", true, true},
		{"no public host", "coaps://h:5784", false, true},
	} {
		for _, level := range []format.Level{format.Seventh, format.Eighth} {
			configuration := generatedKey
			configuration.ServerURI = c.uri
			d := newPlainDevice(t, level, configuration)
			if !c.hasPublicHost {
				unknown := func(bool) string { return "" }
				d.boot.Configs = &Configs{Env: d.env, Server: unknown, Bootstrap: unknown}
			}
			d.advance(year)
			d.wantOpen(true, c.name+", after a year in the warehouse")
			if level == format.Eighth && d.isExportedAsUsed() != c.closes {
				t.Errorf("%s: the export marks the key as used: %v", c.name, !c.closes)
			}
			d.advance(keyring.UnseenUseTime)
			d.wantOpen(!c.closes, c.name+", a day after the bootstrap")
		}
	}
}

func TestRepeatedBootstrapsDoNotKeepTheKeyOfAnotherServerAvailable(t *testing.T) {
	configuration := generatedKey
	configuration.ServerURI = "coaps://other"
	d := newPlainDevice(t, format.Eighth, configuration)
	for range 2 {
		d.wantOpen(true, "at first")
		d.advance(keyring.UnseenUseTime - time.Hour)
		d.wantOpen(true, "after a power loss")
		d.advance(time.Hour)
		d.wantOpen(false, "a day after the first bootstrap")
		d.permit(keyring.PlainUnused)
		d.wantOpen(false, "with the permission that only undoes a restore")
		d.permit(keyring.PlainOnce)
	}
}

func TestImportedKeyThatWasUsedKeepsPlainBootstrapClosed(t *testing.T) {
	d := newPlainDevice(t, format.Eighth, generatedKey)
	if d.isExportedAsUsed() || !newDeviceInService(t).isExportedAsUsed() {
		t.Fatal("the export does not tell a used key from an unused one")
	}
	d = newPlainDevice(t, format.Eighth, provision.Device{
		Mode: provision.PSK, PSKID: testName, PSKKey: generatedKey.PSKKey, BootstrapMode: provision.NoSec, HasUsedKey: true,
	})
	d.wantOpen(false, "after the import")
	d.permit(keyring.PlainUnused)
	d.connects()
	d.wantOpen(false, "after the first handshake with this cluster")
	d.permit(keyring.PlainOnce)
	d.wantOpen(true, "with a permission")
}

func TestRestoreClosesPlainBootstrapUntilTheDeviceIsDeclaredUnused(t *testing.T) {
	d := newPlainDevice(t, format.Eighth, generatedKey)
	if !d.restore() {
		t.Error("the restore does not count a device that had not used its key")
	}
	d.wantOpen(false, "after the restore")
	d.permit(keyring.PlainUnused)
	d.advance(year)
	d.wantOpen(true, "after a year in the warehouse")
	d.restore()
	d.connects()
	d.wantOpen(false, "after the first handshake since the restore")

	d = newDeviceInService(t)
	d.permit(keyring.PlainOnce)
	if d.restore() {
		t.Error("the restore counts a device in service")
	}
	d.permit(keyring.PlainUnused)
	d.wantOpen(false, "with a permission that may have been used after the backup")
}
