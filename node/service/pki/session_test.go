package pki_test

import (
	"cmp"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
	"dormouse/node/transport/dtls"
)

// family is a device "a" of acme under an intermediate CA that it sends.
type family struct {
	*world
	root, middle, leaf *pair
}

func newFamily(t *testing.T, rootLife, middleLife, leafLife time.Duration) family {
	f := family{world: newWorld(t), root: pkitest.NewCA("Root", nil, validity(-day, rootLife))}
	f.middle = pkitest.NewCA("Middle", f.root, validity(-day, middleLife))
	f.leaf = f.middle.Issue("a", validity(-day, leafLife))
	f.trust("acme", f.root)
	f.register("acme", "a", "X509", nil)
	return f
}

func (w *world) contact(name string) (c endpoint.Contact) {
	raw, _, err := w.node.Env.State.Get(w.node.Env.Shards.Of(w.id(name)), wire.ClassContact, wire.EndpointKey(w.id(name)), nil)
	w.must(errors.Join(err, c.Parse(raw)))
	return c
}

func TestWhatEndsASession(t *testing.T) {
	const closed, goesOn = "closed: ", ""
	for name, c := range map[string]struct {
		event               func(f family)
		server, atBootstrap string // "" is the usual answer
	}{
		"a restart":                  {func(f family) { f.restart() }, goesOn, goesOn},
		"another device is revoked":  {func(f family) { f.revoke("acme", f.middle.Issue("b")) }, goesOn, goesOn},
		"another tenant revokes it":  {func(f family) { f.revoke("evil", f.leaf) }, goesOn, goesOn},
		"it is revoked":              {func(f family) { f.revoke("acme", f.leaf) }, closed + endpoint.WhyRevoked, closed + endpoint.WhyRevoked},
		"it is revoked, and restart": {func(f family) { f.revoke("acme", f.leaf); f.restart() }, closed + endpoint.WhyRevoked, closed + endpoint.WhyRevoked},
		"the intermediate is revoked": {func(f family) {
			f.must(f.RevokeFile(f.Context(), admin("acme"), f.root.RevocationList(f.middle.Certificate)))
		}, closed + endpoint.WhyRevoked, closed + endpoint.WhyRevoked},
		"the CA is disabled": {func(f family) { f.disable("acme", f.root) }, closed + endpoint.WhyUntrusted, closed + endpoint.WhyUntrusted},
		"the CA is removed": {func(f family) {
			f.trust("evil", f.root)
			f.must(f.Remove(f.Context(), admin("acme"), fingerprint(f.root)))
		}, closed + endpoint.WhyUntrusted, closed + endpoint.WhyUntrusted},
		"a move":               {func(f family) { f.trust("evil", f.root); f.move("a", "evil") }, "silence", "closed"},
		"another mode":         {func(f family) { f.change("acme", "a", fields{"securityMode": "EST"}) }, "silence", "closed"},
		"a pre-shared key":     {func(f family) { f.change("acme", "a", fields{"securityMode": "PSK_GENERATED"}) }, "silence", "closed"},
		"another key":          {func(f family) { f.change("acme", "a", fields{"x509ClientCertificate": f.root.Issue("a").PEM()}) }, "silence", "closed"},
		"another display name": {func(f family) { f.change("acme", "a", fields{"name": "Meter"}) }, goesOn, "closed"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFamily(t, day, day, day)
			client := chain(f.leaf, f.middle)
			d, b := f.connect(atServer, client), f.connect(atBootstrap, client)
			d.want("a", "2.01")
			b.want("a", "2.04")
			c.event(f)
			d.want("a", cmp.Or(c.server, "2.01"))
			b.want("a", cmp.Or(c.atBootstrap, "2.04"))
			if ended := f.contact("a").Session == nil; ended != (c.server != goesOn) {
				t.Errorf("the stored session has ended: %v", ended)
			}
		})
	}
}

func TestExpiryEndsASleepingSession(t *testing.T) {
	for _, lives := range [][3]time.Duration{{day, 9 * day, 9 * day}, {9 * day, day, 9 * day}, {9 * day, 9 * day, day}} {
		synctest.Test(t, func(t *testing.T) {
			f := newFamily(t, lives[0], lives[1], lives[2])
			d := f.connect(atServer, chain(f.leaf, f.middle))
			<-time.After(day)
			d.want("a", "2.01")
			<-time.After(time.Second)
			d.want("a", "closed: "+endpoint.WhyExpired)
			d.want("a", "silence")
		})
	}
}

func TestARenewedCAKeepsItsSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFamily(t, day, 9*day, 9*day)
		d := f.connect(atServer, chain(f.leaf, f.middle))
		f.trust("acme", pkitest.NewCA("Root", f.root, func(c *x509.Certificate) { c.PublicKey = f.root.PublicKey }))
		<-time.After(2 * day)
		d.want("a", "2.01")
		f.must(f.Remove(t.Context(), admin("acme"), fingerprint(f.root)))
		d.want("a", "2.01")
	})
}

func TestATrustedCACountsForThoseBelowIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFamily(t, day, 9*day, 9*day)
		lowest := pkitest.NewCA("Lowest", f.middle)
		f.trust("acme", f.middle, lowest)
		client := chain(lowest.Issue("a"))
		d := f.connect(atServer, client)
		f.disable("acme", f.root)
		d.want("a", "closed: "+endpoint.WhyUntrusted)
		f.want(atServer, client, "unknown_ca for acme")
		if shown, _ := f.Get("acme", fingerprint(lowest)); shown.DisabledAbove != "Root" || shown.Status != pki.Enabled {
			t.Errorf("below a disabled root: %+v", shown)
		}

		f.must(f.update("acme", f.root, pki.Change{Status: new(pki.Enabled)}))
		d = f.connect(atServer, client)
		<-time.After(2 * day)
		d.want("a", "closed: "+endpoint.WhyExpired)
		f.want(atServer, client, "expired for acme")
		if shown, _ := f.Get("acme", fingerprint(lowest)); !shown.HasEndedAbove(time.Now()) {
			t.Errorf("below an expired root: %+v", shown)
		}

		renewed := renew(f.root)
		f.trust("acme", renewed)
		f.disable("acme", f.root)
		d = f.connect(atServer, client)
		f.must(errors.Join(f.Remove(t.Context(), admin("acme"), fingerprint(f.root)), f.Remove(t.Context(), admin("acme"), fingerprint(renewed))))
		d.want("a", "2.01")
	})
}

func TestAPrivateKeyIsNotSentUnencrypted(t *testing.T) {
	w, c := newWorld(t), pkitest.NewCA("Root", nil).Issue("a")
	added := w.tryRegister("acme", "a", "X509", fields{"x509ClientCertificate": c.PEM(), "x509ClientPrivateKey": c.KeyPEM(), "bootstrapSecurityMode": "NO_SEC"})
	w.register("acme", "a", "X509", fields{"x509ClientCertificate": c.PEM(), "x509ClientPrivateKey": c.KeyPEM()})
	_, changed := w.fleet.In("acme").ChangeRegistration(t.Context(), w.id("a").Object(), []byte(`{"bootstrapSecurityMode":"NO_SEC"}`))
	for _, err := range []error{added, changed} {
		if err == nil || !strings.Contains(err.Error(), "unencrypted") {
			t.Error(err)
		}
	}
}

func TestNothingIsAskedOfARevokedDevice(t *testing.T) {
	f := newFamily(t, day, day, day)
	f.connect(atServer, chain(f.leaf, f.middle)).want("a", "2.01")
	f.revoke("acme", f.leaf)
	op, err := f.fleet.In("acme").CreateOperation(t.Context(), platform.NewOperation{Device: f.id("a").Object(), Text: "read /3/0"}, api.IdempotencyKey{})
	if f.must(err); op.Status != platform.Pending || f.contact("a").Session != nil {
		t.Errorf("the operation is %s, and the session %x", op.Status, f.contact("a").Session)
	}
}

func TestAChangeVoidsAHandshakeUnderWay(t *testing.T) {
	for _, server := range []bool{atServer, atBootstrap} {
		f := newFamily(t, day, day, day)
		credential, err := f.Authenticate(server, chain(f.leaf, f.middle))
		f.must(err)
		f.move("a", "evil")
		if _, err := f.establish(server, credential, ""); !errors.Is(err, endpoint.ErrCredentials) {
			t.Errorf("at bootstrap %v: %v", server, err)
		}
	}
}

func TestAProofIsCheckedFromMemory(t *testing.T) {
	f := newFamily(t, day, day, day)
	d := f.connect(atServer, chain(f.leaf, f.middle))
	before := f.reads.Load()
	if d.want("a", "2.01"); f.reads.Load() != before {
		t.Errorf("a message costs %d reads", f.reads.Load()-before)
	}
	contact := f.contact("a")
	key := wire.EndpointKey(f.id("a"))
	f.must(contact.LoadSecret(f.store, f.node.Env.Shards.Of(f.id("a")), key))
	stored, err := contact.OpenProof(f.node.Env.Seal, key)
	f.must(err)
	if n := testing.AllocsPerRun(10, func() { _, _ = f.CheckProof(time.Now(), stored) }); n > 0 {
		t.Errorf("a check allocates %v times", n)
	}
	p, err := pki.ParseProof(stored)
	shown, _ := f.Get("acme", fingerprint(f.root))
	if err != nil || p.Kind != pki.ByTrustedCA || p.CA != shown.CA || !p.NotAfter.Equal(f.middle.NotAfter) || !p.IsOf(f.leaf.Certificate) || p.IsOf(f.middle.Certificate) {
		t.Errorf("%+v, %v", p, err)
	}

	// A node that cannot read what its tenants trust serves no such session, and ends none.
	f.restart()
	f.broken.Store(true)
	d.want("a", "silence")
	f.broken.Store(false)
	d.want("a", "2.01")
}

func TestAFormerKeyHoldsUntilTheNewOneIsUsed(t *testing.T) {
	for _, mode := range []string{"X509", "RPK"} {
		w, root := newWorld(t), pkitest.NewCA("Root", nil)
		w.trust("acme", root)
		client, stored := func(p *pair) dtls.Client { return chain(p) }, func(p *pair) fields { return fields{"x509ClientCertificate": p.PEM()} }
		if mode == "RPK" {
			client, stored = rawKey, func(p *pair) fields { return fields{"rawPublicKey": p.PublicKeyPEM()} }
		}
		wantRefused := func(p *pair) {
			t.Helper()
			if _, err := w.Authenticate(atServer, client(p)); !errors.As(err, new(*pki.Refusal)) {
				t.Errorf("%s: an old key is not refused: %v", mode, err)
			}
		}
		first, unused, second, third := root.Issue("a"), root.Issue("a"), root.Issue("a"), root.Issue("a")
		w.register("acme", "a", mode, stored(first))
		w.change("acme", "a", fields{"keepFormerKey": true})
		d := w.connect(atServer, client(first))
		w.change("acme", "a", stored(unused))
		w.change("acme", "a", stored(second))
		d.want("a", "2.01")
		wantRefused(unused)
		w.connect(atServer, client(first)).want("a", "2.01")
		d = w.connect(atServer, client(second))
		wantRefused(first)

		w.change("acme", "a", stored(third))
		d.want("a", "2.01")
		w.change("acme", "a", fields{"keepFormerKey": false})
		d.want("a", "silence")
		wantRefused(second)
	}
}

const goldenProof = "02" + "0102030405060708" + "1112131415161718" + "006b36ec80" + "2122232425262728" + "313233" + "414243"

func FuzzProof(f *testing.F) {
	golden, _ := hex.DecodeString(goldenProof)
	if p, err := pki.ParseProof(golden); err != nil || p.CA[0] != 0x11 || !p.NotAfter.Equal(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)) {
		f.Fatalf("%+v, %v", p, err)
	}
	for n := range golden {
		if _, err := pki.ParseProof(golden[:n]); err == nil {
			f.Errorf("%d bytes are a proof", n)
		}
	}
	f.Add(golden)
	f.Add([]byte{1})
	f.Add(append(golden, make([]byte, 42)...))
	f.Fuzz(func(t *testing.T, b []byte) {
		if p, err := pki.ParseProof(b); err == nil && (string(p.Append(nil)) != string(b) || len(b) > session.MaxProof) {
			t.Errorf("%x comes back as %x", b, p.Append(nil))
		}
	})
}

func TestARenewalUndoesNothingInSilence(t *testing.T) {
	w, old := newWorld(t), pkitest.NewCA("Root", nil)
	renewed := renew(old)
	w.trust("acme", old, renewed)
	w.disable("acme", renewed)
	if shown, _ := w.Get("acme", fingerprint(renewed)); shown.EnabledBeside != fingerprint(old) {
		t.Errorf("a disabled certificate names %q as the one that lets its devices in", shown.EnabledBeside)
	}
	w.must(w.Remove(t.Context(), admin("acme"), fingerprint(renewed)))
	w.must(w.RevokeFile(t.Context(), admin("acme"), old.Raw))
	if _, err := w.Add(t.Context(), admin("acme"), nil, pki.Change{PEM: new(renewed.PEM()), Status: new(pki.Enabled)}); err == nil || !strings.Contains(err.Error(), "revoked") {
		t.Errorf("renewing a revoked CA: %v", err)
	}
}
