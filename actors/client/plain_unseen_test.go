package client

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/coap"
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
		configuration := generatedKey
		configuration.ServerURI = c.uri
		d := newPlainDevice(t, configuration)
		if !c.hasPublicHost {
			unknown := func(bool) string { return "" }
			d.boot.Configs = &Configs{Env: d.env, Server: unknown, Bootstrap: unknown}
		}
		d.advance(year)
		d.wantOpen(true, c.name+", after a year in the warehouse")
		if d.isExportedAsUsed() != c.closes {
			t.Errorf("%s: the export marks the key as used: %v", c.name, !c.closes)
		}
		d.advance(keyring.UnseenUseTime)
		d.wantOpen(!c.closes, c.name+", a day after the bootstrap")
	}
}

func TestRepeatedBootstrapsDoNotKeepTheKeyOfAnotherServerAvailable(t *testing.T) {
	configuration := generatedKey
	configuration.ServerURI = "coaps://other"
	d := newPlainDevice(t, configuration)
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

// bootstrapsUntil is beginsBootstrapUntil, followed by an hour in which the bootstrap fails.
func (d *plainDevice) bootstrapsUntil(method coap.Code, prefix string) {
	d.t.Helper()
	d.beginsBootstrapUntil(method, prefix)
	d.deaf = true
	d.advance(time.Hour)
	d.deaf = false
}

// beginsBootstrapUntil begins a bootstrap in which the device falls silent at the first request with the given method
// whose path has the given prefix.
func (d *plainDevice) beginsBootstrapUntil(method coap.Code, prefix string) {
	d.t.Helper()
	isReached := func(s endpoint.Send) bool {
		var m coap.Message
		d.check(coap.Parse(s.Payload, &m))
		return m.Code == method && strings.HasPrefix(strings.TrimPrefix(m.Path(), "/"), prefix)
	}
	d.intercept = func(ev endpoint.Event, fx *endpoint.Effects) bool {
		d.c.Handle(d.now, ev, fx)
		d.deaf = d.deaf || slices.ContainsFunc(fx.Sends, isReached)
		return true
	}
	d.wantOpen(true, "before the interrupted bootstrap")
	if !d.deaf {
		d.t.Fatalf("the request was not sent: %q", d.asked)
	}
	d.intercept = nil
	d.deaf = false
}

func TestTheDayOfAnUnseenKeyBeginsWhenTheKeyIsSent(t *testing.T) {
	for _, c := range []struct {
		name   string
		uri    string
		method coap.Code
		path   string
		closes bool
	}{
		{"no response to Discover", "coaps://other", coap.GET, "", false},
		{"no response to the key", "coaps://other", coap.PUT, "0/", true},
		{"no response to Finish", "coaps://other", coap.POST, "bs", true},
		{"no response to the key of this server", "coaps://h:5784", coap.PUT, "0/", false},
		{"no response to Finish for this server", "coaps://h:5784", coap.POST, "bs", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			configuration := generatedKey
			configuration.ServerURI = c.uri
			d := newPlainDevice(t, configuration)
			d.bootstrapsUntil(c.method, c.path)
			d.advance(keyring.UnseenUseTime)
			d.wantOpen(!c.closes, "a day later")
		})
	}
}

func TestAllowedBootstrapThatFailsEarlyDoesNotLeaveAnUnseenKeyAvailable(t *testing.T) {
	configuration := generatedKey
	configuration.ServerURI = "coaps://other"
	d := newPlainDevice(t, configuration)
	d.wantOpen(true, "at first")
	d.advance(year)
	d.permit(keyring.PlainOnce)
	d.bootstrapsUntil(coap.GET, "")
	d.advance(keyring.UnseenUseTime)
	d.wantOpen(false, "a day after the allowed bootstrap")
}

func TestBootstrapPackBeginsTheDayOfAnUnseenKey(t *testing.T) {
	configuration := generatedKey
	configuration.ServerURI = "coaps://other"
	d := newPlainDevice(t, configuration)
	d.path.Listener = wire.BootstrapListener
	m := &coap.Message{Code: coap.GET, MessageID: 1000, Token: []byte{1}}
	m.AddPath("bspack")
	m.AddString(coap.OptUriQuery, "ep="+testName)
	m.AddString(coap.OptUriQuery, "acc=</0/0>")
	d.says(m)
	if !slices.Equal(d.asked, []string{coap.Content.String()}) {
		t.Fatalf("the client has heard %q", d.asked)
	}
	d.advance(keyring.UnseenUseTime - time.Hour)
	d.wantOpen(true, "within the day")
	d.advance(time.Hour)
	d.wantOpen(false, "a day after the Bootstrap-Pack")
}

func TestImportedKeyThatWasUsedKeepsPlainBootstrapClosed(t *testing.T) {
	d := newPlainDevice(t, generatedKey)
	if d.isExportedAsUsed() || !newDeviceInService(t).isExportedAsUsed() {
		t.Fatal("the export does not tell a used key from an unused one")
	}
	d = newPlainDevice(t, provision.Device{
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
	d := newPlainDevice(t, generatedKey)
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

func TestInterimGateOfARestoreKeepsPlainBootstrapClosed(t *testing.T) {
	restored := func() *plainDevice {
		d := newPlainDevice(t, generatedKey)
		d.restore()
		d.makeGateInterim()
		if !d.isExportedAsUsed() {
			t.Error("the export calls the key unused")
		}
		edited := generatedKey
		edited.Endpoint = testName
		edited.Name = "another name"
		d.check(d.edit(edited))
		return d
	}
	d := restored()
	d.wantOpen(false, "after the migration and an edit")
	d.wantOpen(false, "after the rejection has been stored in the gate")
	d.permit(keyring.PlainNone)
	d.wantOpen(false, "after another decision")

	for _, permission := range []keyring.PlainPermission{keyring.PlainUnused, keyring.PlainOnce} {
		d = restored()
		d.permit(permission)
		d.wantOpen(true, "with the permission "+string(permission))
		d.advance(year)
		d.wantOpen(true, "after a power loss")
		d.connects()
		d.advance(keyring.PlainRetryTime)
		d.wantOpen(false, "after the first use")
	}

	d = restored()
	d.handle(&endpoint.Remove{Reply: func(_ []string, err error) { d.check(err) }})
	d.announce(generatedKey)
	d.wantOpen(true, "for a new device with the same name")

	d = restored()
	d.handle(&endpoint.Release{Reply: func(_ []string, err error) { d.check(err) }})
	d.announce(generatedKey)
	d.wantOpen(true, "for a new configuration of a released name")
}
