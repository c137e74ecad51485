package recovery_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/service/credentials"
	"dormouse/node/service/recovery"
)

func withBootstrapKey(name string) provision.Device {
	d := meter(name)
	d.BootstrapMode = provision.PSK
	d.BootstrapPSKID = "boot-" + name
	d.BootstrapPSKKey = key("boot")
	return d
}

func withoutSecurity(name string) provision.Device {
	return provision.Device{Endpoint: name, Mode: provision.NoSec}
}

func (w *world) keepBootstrapOpen() { w.permit(keyring.PlainAlways) }

func (w *world) permit(p keyring.PlainPermission) {
	_, permit, err := w.Fleet.Keys().PlanPermit(w.t.Context(), credentials.Permit{
		RotationPage: credentials.RotationPage{RotationSelection: credentials.RotationSelection{Endpoint: "m"}}, Allow: p,
	})
	if err == nil {
		_, err = permit(api.Consent{keyring.PlainEffectCode})
	}
	w.step(err)
}

func (w *world) closeBootstrap() { w.permit(keyring.PlainNone) }

// useKey records that the device has used its key, as an import does.
func (w *world) useKey() {
	d := meter("m")
	d.HasUsedKey = true
	w.step(w.Fleet.UpdateFrom(w.t.Context(), d, 0, nil))
}

func (w *world) suspend()        { w.step(w.Fleet.Suspend(w.t.Context(), w.id("m"), true)) }
func (w *world) replaceKey()     { w.setKey("m", "second") }
func (w *world) deleteDevice()   { w.remove(w.id("m")) }
func (w *world) forgetDeletion() { w.Store.DeleteClass(wire.ClassDeletion) }

func (w *world) rotateKey() {
	_, err := w.Credentials.Rotate(w.t.Context(), platform.NewCredentials{Endpoint: "m", Identity: "m", Key: key("second").Bytes()})
	w.step(err)
}

func (w *world) replaceBootstrapKey() {
	w.edit(w.Fleet, "m", `{"bootstrapPskKey":"`+hexKey("boot2")+`"}`)
}

func (w *world) secure() {
	w.edit(w.Fleet, "m", `{"securityMode":"PSK","lwm2mPskId":"m","lwm2mPskKey":"`+hexKey("first")+`"}`)
}

func (w *world) addWithOtherKey() {
	d := meter("m")
	d.PSKKey = key("second")
	w.add(d)
}

func (w *world) replaceKeyInOtherTenant() {
	other := w.Fleet.In("other")
	w.step(w.Fleet.MoveDevice(w.t.Context(), w.id("m"), "other"))
	w.edit(other, "m", `{"lwm2mPskKey":"`+hexKey("second")+`"}`)
	w.step(other.DeleteObject(w.t.Context(), w.id("m"), api.Cascade{}))
}

func TestKeysAndSuspension(t *testing.T) {
	type steps = []func(*world)
	deleted := (*world).deleteDevice
	always := (*world).keepBootstrapOpen
	for name, c := range map[string]struct {
		device        func(string) provision.Device
		before, after steps  // the backup
		want          string // see world.describe
		withheld      string // the result without the unverified keys, if there are any
	}{
		"an unchanged key":                       {meter, nil, steps{deleted}, "first open", ""},
		"a key used before the backup":           {meter, steps{(*world).useKey}, steps{deleted}, "first", ""},
		"a key used after the backup":            {meter, nil, steps{(*world).useKey, deleted}, "first", ""},
		"a key replaced before the backup":       {meter, steps{(*world).replaceKey}, steps{deleted}, "second open", ""},
		"a key replaced after the backup":        {meter, nil, steps{(*world).replaceKey, deleted}, "random suspended", ""},
		"a key rotated after the backup":         {meter, nil, steps{(*world).rotateKey, deleted}, "random suspended", ""},
		"a rotation during the backup":           {meter, steps{(*world).rotateKey}, steps{deleted}, "second open", ""},
		"a key replaced by adding it again":      {meter, nil, steps{deleted, (*world).addWithOtherKey, deleted}, "random suspended", ""},
		"a key replaced in another tenant":       {meter, nil, steps{(*world).replaceKeyInOtherTenant}, "random suspended", ""},
		"a replaced bootstrap key":               {withBootstrapKey, nil, steps{(*world).replaceBootstrapKey, deleted}, "first random suspended", ""},
		"a replaced key beside a bootstrap key":  {withBootstrapKey, nil, steps{(*world).replaceKey, deleted}, "random boot suspended", ""},
		"no record":                              {meter, nil, steps{deleted, (*world).forgetDeletion}, "first", "random suspended"},
		"no record of two keys":                  {withBootstrapKey, nil, steps{deleted, (*world).forgetDeletion}, "first boot", "random random suspended"},
		"no record of a rotation":                {meter, steps{(*world).rotateKey}, steps{deleted, (*world).forgetDeletion}, "second first", "random suspended"},
		"a key older than the recorded change":   {meter, nil, steps{deleted, (*world).forgetDeletion, (*world).addWithOtherKey, deleted}, "first", "random suspended"},
		"suspended in the backup":                {meter, steps{(*world).suspend}, steps{deleted}, "first suspended", ""},
		"suspended after the backup":             {meter, nil, steps{(*world).suspend, deleted}, "first suspended", ""},
		"a bootstrap that is always open":        {meter, steps{(*world).useKey, always}, steps{deleted}, "first open", ""},
		"it was closed after the backup":         {meter, steps{(*world).useKey, always}, steps{(*world).closeBootstrap, deleted}, "first", ""},
		"the suspension closes it":               {meter, steps{always}, steps{(*world).suspend, deleted}, "first suspended", ""},
		"the replaced key closes it":             {meter, steps{always}, steps{(*world).replaceKey, deleted}, "random suspended", ""},
		"no security":                            {withoutSecurity, nil, steps{deleted}, "", ""},
		"no security, suspended later":           {withoutSecurity, nil, steps{(*world).suspend, deleted}, "suspended", ""},
		"no security, but a key at the deletion": {withoutSecurity, nil, steps{(*world).secure, deleted}, "suspended", ""},
	} {
		prepare := func(w *world) {
			w.add(c.device("m"))
			for _, step := range append(append(c.before, (*world).backUp), c.after...) {
				step(w)
			}
		}
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				prepare(w)
				if c.withheld != "" {
					w.expectRefusal(recovery.ConfirmUnverifiedKeys)
				}
				report := w.run(w.job(), all, recovery.ConfirmUnverifiedKeys)
				w.equal("the device", w.describe("m"), c.want)
				w.equal("a key is unverified", report.UnverifiedKeys == 1, c.withheld != "")
			})
			if c.withheld == "" {
				return
			}
			inWorld(t, func(w *world) {
				prepare(w)
				j := w.job()
				j.WithoutUnverifiedKeys = true
				w.run(j, all)
				w.equal("the device without its unverified keys", w.describe("m"), c.withheld)
			})
		})
	}
}

// fetchKey records a plain bootstrap. If mayStayUnseen is true, the key is for a server that may not be this cluster.
func (w *world) fetchKey(mayStayUnseen bool) {
	id := w.id("m").Endpoint()
	w.step(w.Do(w.Env.Shards.Of(id), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
		e := must(endpoint.LoadFrom(s, id))
		e.Transact(endpoint.Tick{}, fx, func() { e.OfferSecrets(now, mayStayUnseen, fx) })
	}, nil))
	if mayStayUnseen {
		w.step(w.Do(w.Env.Shards.Of(id), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
			e := must(endpoint.LoadFrom(s, id))
			e.Transact(endpoint.Tick{}, fx, func() { e.NoteUnseenDelivery(now, fx) })
		}, nil))
	}
	w.Restart()
}

func TestThePreviewCountsThePlainBootstrapsThatClose(t *testing.T) {
	for steps, c := range map[string]struct{ isOpen, isCounted bool }{
		"backup":                   {isOpen: true},
		"fetch backup":             {isOpen: true},
		"backup fetch":             {isOpen: true},
		"fetch-unseen backup":      {isCounted: true},
		"backup fetch-unseen":      {isCounted: true},
		"backup use":               {isCounted: true},
		"use backup":               {},
		"fetch-unseen wait backup": {},
	} {
		t.Run(steps, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.add(meter("m"))
				for step := range strings.FieldsSeq(steps) {
					map[string]func(){
						"backup": w.backUp, "use": w.useKey, "wait": func() { w.advance(keyring.UnseenUseTime) },
						"fetch": func() { w.fetchKey(false) }, "fetch-unseen": func() { w.fetchKey(true) },
					}[step]()
				}
				w.deleteDevice()
				report := w.run(w.job(), all)
				w.equal("the bootstrap is open", w.isBootstrapOpen("m"), c.isOpen)
				w.equal("the device is counted and listed", report.ClosedBootstraps == 1 && len(report.Remarkable) == 1, c.isCounted)
				w.equal("the command is named", strings.Contains(fmt.Sprint(report.Remarks(false)), "credentials allow-bootstrap DEVICE"), c.isCounted)
				w.permit(keyring.PlainOnce)
				w.equal("the command opens the bootstrap", w.isBootstrapOpen("m"), true)
			})
		})
	}
}

// expectRefusal checks that a recovery changes nothing without the confirmation code.
func (w *world) expectRefusal(code string) {
	w.t.Helper()
	j := w.job()
	must(j.Preview(w.t.Context(), all))
	ctx := w.t.Context()
	if code != recovery.ConfirmRecovery {
		ctx = w.confirming()
	}
	_, err := j.Run(ctx)
	w.equal("the missing confirmation", platform.ConfirmationOf(api.UnconfirmedEffects(err)), code)
	w.equal("the device exists", w.exists("m"), false)
}

func TestAKeyForAnotherServerNeedsAConfirmationIfItHasChanged(t *testing.T) {
	withServer := func(word string) provision.Device {
		d := withBootstrapKey("m")
		d.ServerURI = ""
		d.Servers = []provision.Server{{URI: "coaps://example.com"}}
		d.Servers[0].Security.Mode = provision.PSK
		d.Servers[0].Security.PSKID = "elsewhere"
		d.Servers[0].Security.PSKKey = key(word)
		d.Mode = provision.NoSec
		d.PSKID = ""
		d.PSKKey = provision.Key{}
		return d
	}
	inWorld(t, func(w *world) {
		w.add(withServer("first"))
		w.backUp()
		w.deleteDevice()
		w.equal("unverified keys", w.run(w.job(), all).UnverifiedKeys, 0)
		w.deleteDevice()
		w.add(withServer("second"))
		w.deleteDevice()
		w.expectRefusal(recovery.ConfirmUnverifiedKeys)
		j := w.job()
		j.WithoutUnverifiedKeys = true
		w.equal("blocked devices", w.run(j, all).Devices[recovery.Blocked], 1)
	})
}

func TestAStandInReplacesNoKey(t *testing.T) {
	inWorld(t, func(w *world) {
		w.add(withBootstrapKey("m"))
		w.backUp()
		older := w.job()
		w.replaceBootstrapKey()
		w.replaceKey()
		w.backUp()
		w.deleteDevice()
		w.run(older, all)
		w.equal("from the older backup", w.describe("m"), "random random suspended")

		w.deleteDevice()
		w.run(w.job(), all)
		w.equal("from the newer backup", w.describe("m"), "second boot2 suspended")

		w.deleteDevice()
		w.run(older, all)
		_, err := w.Fleet.ChangeRegistration(w.t.Context(), w.id("m"), []byte(`{"lwm2mPskKey":"`+hexKey("first")+`"}`))
		w.equal("setting the replaced key", platform.ConfirmationOf(api.UnconfirmedEffects(err)), credentials.ReinstateKey)
		w.replaceKey()
		w.replaceBootstrapKey()
		w.equal("with the keys from a current list", w.describe("m"), "second boot2 suspended")
	})
}

func TestRecoveryNeedsAConfirmationAndAnOwnBackup(t *testing.T) {
	inWorld(t, func(w *world) {
		w.add(meter("m"))
		w.backUp()
		w.deleteDevice()
		w.expectRefusal(recovery.ConfirmRecovery)

		j := w.job()
		j.Cluster = consenting{w.Recovery.In("other")}
		_, err := j.Preview(w.t.Context(), all)
		w.equal("another tenant is refused", errors.Is(err, api.ErrUnprocessable), true)

		w.Env.Key[0]++
		_, err = w.job().Preview(w.t.Context(), all)
		w.equal("another cluster is refused", errors.Is(err, api.ErrUnprocessable), true)
	})
}

// newerTenant is a cluster whose tenant was created after the one in the backup had been removed.
type newerTenant struct{ recovery.Cluster }

func (c newerTenant) Recover(ctx context.Context, r *recovery.Request) (recovery.Result, error) {
	r.IsOtherTenant = true
	return c.Cluster.Recover(ctx, r)
}

func TestANewerTenantWithTheSameIDNeedsAConfirmation(t *testing.T) {
	inWorld(t, func(w *world) {
		w.add(meter("m"))
		w.backUp()
		w.deleteDevice()
		j := w.job()
		j.Cluster = newerTenant{j.Cluster}
		must(j.Preview(w.t.Context(), all))
		_, err := j.Run(w.confirming())
		w.equal("the missing confirmation", platform.ConfirmationOf(api.UnconfirmedEffects(err)), recovery.ConfirmOtherTenant)
		w.equal("the device exists", w.exists("m"), false)
		w.run(j, all, recovery.ConfirmOtherTenant)
		w.equal("the device exists", w.exists("m"), true)
	})
}
