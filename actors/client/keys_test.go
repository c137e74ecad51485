package client

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// verify checks that the device is not locked out, and that the shown state agrees with the keys that work.
func (d *keyedDevice) verify() {
	d.t.Helper()
	newest := d.noteKeys()
	older := 0
	for account, keys := range d.serials {
		for key := range keys {
			works := d.works(account, key)
			if !works && (key == d.stored[account] || key == d.working[account] || key == newest[account]) {
				d.t.Fatalf("%q does not work; the device has %q and %q", key, d.stored, d.working)
			}
			if works && key != newest[account] {
				older++
			}
		}
	}
	r := d.credentials().Ring()
	if older != len(r.Server.Older)+len(r.Bootstrap.Older) || r.State().HasOlderKey() != (older > 0) {
		d.t.Fatalf("%d older keys work, but the ring is %+v", older, r)
	}
	for account, progress := range []keyring.Progress{r.Server.Progress, r.Bootstrap.Progress} {
		if progress >= keyring.Delivered && d.stored[account] != newest[account] {
			d.t.Fatalf("%q is shown as %s, but the device has %q", newest[account], progress, d.stored)
		}
	}
}

func (d *keyedDevice) wantState(want keyring.State) {
	d.t.Helper()
	if got := d.keyStatus().State(); got != want {
		d.t.Fatalf("got %q, want %q", got.Text(), want.Text())
	}
}

func TestRotationSurvivesPowerLossAtEveryDatagram(t *testing.T) {
	seeds := uint64(24)
	if testing.Short() {
		seeds = 3
	}
	for seed := range seeds {
		for cut, wasCut := 1, true; wasCut && !t.Failed(); cut++ {
			t.Run(fmt.Sprintf("seed %d, datagram %d", seed, cut), func(t *testing.T) { wasCut = rotateWithPowerLoss(t, seed, cut) })
		}
	}
}

// rotateWithPowerLoss reports whether the rotation had as many datagrams as cut. The first two seeds have no other fault.
func rotateWithPowerLoss(t *testing.T, seed uint64, cut int) bool {
	d := newKeyedDevice(t)
	d.storesAtOnce = seed%2 == 0
	d.powerOn()
	d.rotate(true)
	r := rand.New(rand.NewPCG(seed, uint64(cut)))
	datagrams := 0
	isDisturbed := seed > 1
	d.survives = func() bool {
		datagrams++
		if isDisturbed {
			d.disturb(r)
		}
		d.verify()
		return datagrams != cut
	}
	d.powerOn()
	wasCut := datagrams >= cut
	d.powerOn()
	isDisturbed = false
	for range keyring.MaxRequests {
		d.powerOn()
	}
	d.wantState(keyring.StateOldBootstrap)
	d.check(d.retire(false))
	d.verify()
	d.wantState(keyring.StateInUse)
	return wasCut
}

func TestUnfinishedRotationNamesItsCause(t *testing.T) {
	for name, c := range map[string]struct {
		refusedPath    string
		ignoresTrigger bool
		want           keyring.State
		triggers       int
	}{
		"refused trigger":       {refusedPath: "1/0/9", want: keyring.StateRefused},
		"refused finish":        {refusedPath: "bs", want: keyring.StateRefused, triggers: 1},
		"refused bootstrap key": {refusedPath: "0/0/5", want: keyring.StateBootstrapRefused, triggers: 1},
		"ignored trigger":       {ignoresTrigger: true, want: keyring.StateGivenUp, triggers: keyring.MaxRequests},
	} {
		t.Run(name, func(t *testing.T) {
			d := newKeyedDevice(t)
			d.refusedPath = c.refusedPath
			d.ignoresTrigger = c.ignoresTrigger
			first := d.stored
			d.rotate(true)
			for range 2 * keyring.MaxRequests {
				d.powerOn()
			}
			d.wantState(c.want)
			err := d.retire(false)
			if d.triggers != c.triggers || !errors.Is(err, endpoint.ErrKeyNeeded) {
				t.Errorf("%d triggers, and retiring gave %v", d.triggers, err)
			}
			d.verify()
			d.check(d.retire(true))
			for account, key := range first {
				if d.works(account, key) {
					t.Errorf("%q still works", key)
				}
			}
		})
	}
}

func TestLeakedListCannotBringKeysBack(t *testing.T) {
	replace := func(d *keyedDevice, key string) {
		d.handle(&endpoint.SetCredentials{
			Endpoint: testName, Identity: accountIdentities[serverAccount], Key: []byte(key), Replace: true,
			Reply: func(_ []string, err error) { d.check(err) },
		})
	}
	for name, change := range map[string]func(*keyedDevice){
		"waiting":  func(d *keyedDevice) { d.rotate(true) },
		"replaced": func(d *keyedDevice) { replace(d, "a key from the operator") },
		"edited": func(d *keyedDevice) {
			edited := d.configuration()
			edited.PSKKey = provision.NewKey([]byte("a key from the operator"))
			d.check(d.edit(edited))
		},
		"certificate": func(d *keyedDevice) { d.changeMode(d.configuration(), provision.X509) },
		"retired": func(d *keyedDevice) {
			d.rotate(true)
			d.powerOn()
			d.check(d.retire(false))
		},
	} {
		d := newKeyedDevice(t)
		leaked := d.configuration()
		change(d)
		err := d.edit(leaked)
		if !errors.Is(err, endpoint.ErrSupersededKey) {
			t.Errorf("%s: got %v", name, err)
		}
		d.check(d.editConfirmed(leaked, true))
		d.wantState(keyring.StateReinstated)
	}
}

func TestDeviceThatLosesItsKeysIsNotRetiredSilently(t *testing.T) {
	d := newKeyedDevice(t)
	fromFactory := d.stored
	d.rotate(true)
	d.powerOn()
	d.working = fromFactory
	d.visit(bootstrapAccount)
	d.visit(bootstrapAccount) // with the new key, which it has fetched again
	d.wantState(keyring.StateReverted)
	err := d.retire(false)
	if !errors.Is(err, endpoint.ErrKeyNeeded) {
		t.Errorf("got %v", err)
	}
	d.check(d.retire(true))
	d.wantState(keyring.StateCutOff)
}

func TestDeviceThatLostPowerBeforeUsingItsNewKeysRecovers(t *testing.T) {
	d := newKeyedDevice(t)
	fromFactory := d.stored
	d.rotate(true)
	for range 2 {
		d.working = fromFactory
		d.visit(serverAccount)
		d.visit(bootstrapAccount)
	}
	d.visit(serverAccount)
	d.wantState(keyring.StateReverted)
	d.visit(bootstrapAccount)
	d.wantState(keyring.StateOldBootstrap)

	d.working = fromFactory // a device that loses keys which it has used stays suspect
	d.visit(bootstrapAccount)
	d.visit(bootstrapAccount)
	d.wantState(keyring.StateReverted)
}

// edit replaces the device's configuration.
func (d *keyedDevice) edit(configuration provision.Device) error {
	return d.editConfirmed(configuration, false)
}

// editConfirmed is edit with the operator's decision on whether a replaced key may return.
func (d *keyedDevice) editConfirmed(configuration provision.Device, reinstates bool) (failure error) {
	p, err := endpoint.ParseProvision(d.record(wire.ClassProvision))
	d.check(err)
	d.handle(&endpoint.Announce{
		Device: configuration, Before: p.Serial, Serial: p.Serial + 1, Consent: keyring.Consent{Reinstate: reinstates},
		Reply: func(_ []string, err error) { failure = err },
	})
	return failure
}

func TestLeakedListCannotBringBackTheKeyOfADeviceWithoutConfiguration(t *testing.T) {
	w := newWorld(t)
	var failure error
	reply := func(_ []string, err error) { failure = err }
	const leaked, replacement = "a key from the factory", "a key from the operator"
	for _, key := range []string{leaked, replacement} {
		w.handle(&endpoint.SetCredentials{Endpoint: testName, Identity: "server", Key: []byte(key), Replace: true, Reply: reply})
	}
	for _, c := range []struct {
		key  string
		want error
	}{{leaked, endpoint.ErrSupersededKey}, {replacement, nil}} {
		row := provision.Device{Endpoint: testName, Mode: provision.PSK, PSKID: "server", PSKKey: provision.NewKey([]byte(c.key))}
		w.handle(&endpoint.Announce{Device: row, Serial: 1, Reply: reply})
		if !errors.Is(failure, c.want) {
			t.Errorf("importing %q: got %v, want %v", c.key, failure, c.want)
		}
	}
}

func TestLeakedListCannotBringBackARemovedBootstrapKey(t *testing.T) {
	d := newKeyedDevice(t)
	leaked := d.configuration()
	d.rotate(true)
	d.powerOn()
	d.check(d.retire(false))
	edited := d.configuration()
	edited.BootstrapMode = provision.X509
	edited.BootstrapPSKID = ""
	edited.BootstrapPSKKey = provision.Key{}
	d.check(d.edit(edited))
	leaked.PSKKey = edited.PSKKey
	err := d.edit(leaked)
	if !errors.Is(err, endpoint.ErrSupersededKey) {
		t.Errorf("got %v", err)
	}
}

// changeMode gives the device a security mode without a pre-shared key for the LwM2M server.
func (d *keyedDevice) changeMode(configuration provision.Device, mode provision.SecurityMode) {
	d.t.Helper()
	configuration.Mode = mode
	configuration.PSKID = ""
	configuration.PSKKey = provision.Key{}
	d.check(d.edit(configuration))
}

var modesWithoutKey = [][]provision.SecurityMode{
	{provision.NoSec}, {provision.X509}, {provision.NoSec, provision.X509}, {provision.EST, provision.NoSec, provision.NoSec},
}

func TestRotatedKeysStayEndedThroughOtherSecurityModes(t *testing.T) {
	for _, modes := range modesWithoutKey {
		t.Run(fmt.Sprint(modes), func(t *testing.T) {
			d := newKeyedDevice(t)
			leaked := d.configuration()
			d.rotate(true)
			d.powerOn()
			d.check(d.retire(false))
			rotated := d.configuration()
			withServerKey := rotated
			withServerKey.PSKKey = leaked.PSKKey
			withBootstrapKey := rotated
			withBootstrapKey.BootstrapPSKKey = leaked.BootstrapPSKKey
			wantRejections := func(when string) {
				for _, edited := range []provision.Device{withServerKey, withBootstrapKey} {
					err := d.edit(edited)
					if !errors.Is(err, endpoint.ErrSupersededKey) {
						t.Fatalf("%s: got %v", when, err)
					}
				}
			}
			for _, mode := range modes {
				d.changeMode(rotated, mode)
				wantRejections(string(mode))
			}
			withoutBootstrapKey := rotated
			withoutBootstrapKey.BootstrapMode = provision.NoSec
			withoutBootstrapKey.BootstrapPSKID = ""
			withoutBootstrapKey.BootstrapPSKKey = provision.Key{}
			d.changeMode(withoutBootstrapKey, provision.NoSec)
			wantRejections("without any key")
			d.check(d.edit(rotated))
			wantRejections("after the return")
		})
	}
}

func TestKeyThatReturnsAfterAnotherSecurityModeIsReinstated(t *testing.T) {
	for _, modes := range modesWithoutKey {
		t.Run(fmt.Sprint(modes), func(t *testing.T) {
			d := newKeyedDevice(t)
			leaked := d.configuration()
			for _, mode := range modes {
				d.changeMode(leaked, mode)
			}
			replaced := leaked
			replaced.PSKKey = provision.NewKey([]byte("a key from the operator"))
			d.check(d.edit(replaced))
			d.wantState(keyring.StateUnused)
			d.check(d.editConfirmed(leaked, true))
			d.wantState(keyring.StateReinstated)
		})
	}
}

func TestNewIdentityIsNoNewKey(t *testing.T) {
	for name, rename := range map[string]func(*provision.Device){
		"server":    func(c *provision.Device) { c.PSKID = "another identity" },
		"bootstrap": func(c *provision.Device) { c.BootstrapPSKID = "another identity" },
	} {
		t.Run(name, func(t *testing.T) {
			d := newKeyedDevice(t)
			edited := d.configuration()
			rename(&edited)
			d.check(d.edit(edited))
			d.wantState(keyring.StateReinstated)
		})
	}
}

func TestNewBootstrapIdentityDuringARotationCutsTheDeviceOff(t *testing.T) {
	d := newKeyedDevice(t)
	d.rotate(true)
	waiting := d.noteKeys()
	edited := d.configuration()
	edited.PSKKey = provision.NewKey([]byte(waiting[serverAccount]))
	edited.BootstrapPSKKey = provision.NewKey([]byte(waiting[bootstrapAccount]))
	edited.BootstrapPSKID = "another identity"
	d.check(d.edit(edited))
	d.wantState(keyring.StateNoBootstrap)
}

// dropKeyRing stores the credentials as format levels 1 to 6 did, which kept only one former key.
func (d *keyedDevice) dropKeyRing() {
	c, err := endpoint.ParseCredentials(d.record(wire.ClassCredentials))
	d.check(err)
	old := endpoint.Credentials{
		Endpoint: c.Endpoint, Identity: c.Identity, Tenant: c.Tenant,
		Key: c.Key, Serial: c.Serial, Changed: c.Changed, Former: c.Former,
	}
	d.store.Put(d.env.Shards.Of(d.id), wire.ClassCredentials, wire.EndpointKey(d.id), old.Append(nil))
	d.crash()
}

func TestRotationThatBeganBelowLevel7RemembersItsOlderKey(t *testing.T) {
	for _, isRetired := range []bool{false, true} {
		d := newKeyedDevice(t)
		leaked := d.configuration()
		d.handle(&endpoint.SetCredentials{
			Endpoint: testName, Identity: leaked.PSKID, Key: []byte("a key from the operator"), Beside: true,
			Reply: func(_ []string, err error) { d.check(err) },
		})
		d.dropKeyRing()
		if !isRetired {
			d.check(d.editConfirmed(leaked, true))
			d.wantState(keyring.StateReinstated)
			continue
		}
		d.check(d.retire(true))
		err := d.edit(leaked)
		if !errors.Is(err, endpoint.ErrSupersededKey) {
			t.Errorf("after the retirement: got %v", err)
		}
	}
}

func TestNewIdentityDoesNotReplaceTheBootstrapKey(t *testing.T) {
	d := newKeyedDevice(t)
	d.rotate(false)
	d.powerOn()
	edited := d.configuration()
	edited.BootstrapPSKID = "another identity"
	d.check(d.edit(edited))
	if !d.credentials().Ring().KeepsBootstrapKey {
		t.Error("the status hides that the bootstrap key is the same")
	}
	edited.BootstrapPSKKey = provision.NewKey([]byte("a key from the operator"))
	d.check(d.edit(edited))
	if d.credentials().Ring().KeepsBootstrapKey {
		t.Error("the status says that the replaced bootstrap key is valid")
	}
}

func TestReplacingTheBootstrapKeyEndsItsSession(t *testing.T) {
	d := newKeyedDevice(t)
	d.working = d.stored
	datagrams := 0
	d.survives = func() bool {
		datagrams++
		return datagrams < 4
	}
	d.visit(bootstrapAccount)
	edited := d.configuration()
	d.check(d.edit(edited))
	if d.c.account().r.State == nil {
		t.Fatal("an edit that keeps the key has ended the session")
	}
	edited.BootstrapPSKKey = provision.NewKey([]byte("a key from the operator"))
	d.check(d.edit(edited))
	if d.c.account().r.State != nil {
		t.Error("the session of the replaced key continues")
	}
}

func TestANewBootstrapKeyCountsForOneChangeOfTheServerKey(t *testing.T) {
	for steps, wantsRemark := range map[string]bool{
		"set-server":                           true,
		"set-bootstrap set-server":             false,
		"set-server set-bootstrap":             false,
		"import-both":                          false,
		"rotate-both":                          false,
		"rotate-both retire":                   false,
		"rotate-both set-bootstrap set-server": false,
		"rotate-server rotate-both":            false,
		"set-bootstrap set-server set-server":  true,
		"set-server set-bootstrap set-server":  true,
		"import-both set-server":               true,
		"set-bootstrap import-both set-server": true,
		"rotate-both retire set-server":        true,
		"rotate-both set-server retire":        true,
		"rotate-both rotate-server retire":     true,
		"set-bootstrap rotate-server":          true,
		"copy-to-bootstrap set-server":         true,
	} {
		d := newKeyedDevice(t)
		for i, step := range strings.Fields(steps) {
			d.changeKeys(step, fmt.Sprintf("key of step %d", i))
		}
		got := d.credentials().Ring().KeepsBootstrapKey
		if got != wantsRemark {
			t.Errorf("%s: the bootstrap key counts as kept: %v", steps, got)
		}
	}
}

// changeKeys makes one step of TestANewBootstrapKeyCountsForOneChangeOfTheServerKey. New keys contain the text name.
func (d *keyedDevice) changeKeys(step, name string) {
	stored, err := endpoint.ParseProvision(d.record(wire.ClassProvision))
	d.check(err)
	edited, err := stored.Open(d.env.Seal, wire.EndpointKey(d.id))
	d.check(err)
	serverKey := []byte("server " + name)
	edited.BootstrapPSKKey = provision.NewKey([]byte("bootstrap " + name))
	switch step {
	case "set-server":
		d.handle(&endpoint.SetCredentials{
			Endpoint: testName, Identity: edited.PSKID, Key: serverKey, Replace: true, Consent: keyring.Consent{KeepBootstrapKey: true},
			Reply: func(_ []string, err error) { d.check(err) },
		})
		return
	case "rotate-both":
		d.rotate(true)
		d.powerOn()
		return
	case "rotate-server":
		d.rotate(false)
		return
	case "retire":
		d.check(d.retire(true))
		return
	case "copy-to-bootstrap":
		edited.BootstrapPSKKey = edited.PSKKey
	case "import-both":
		edited.PSKKey = provision.NewKey(serverKey)
	case "set-bootstrap":
	default:
		d.t.Fatalf("unknown step %q", step)
	}
	d.check(d.edit(edited))
}
