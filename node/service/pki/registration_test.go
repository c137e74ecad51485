package pki_test

import (
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

var registering = pki.Change{AutoRegistration: new(true)}

func TestACARegistersDevicesAfterItsProof(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, root := newWorld(t), pkitest.NewCA("Root", nil)
		w.trust("acme", root)
		w.must(w.update("acme", root, registering))
		w.want(atServer, chain(root.Issue("a")), "unproven_ca for management")
		if err := w.prove("acme", root, pkitest.NewCA("Root", nil)); !errors.Is(err, api.ErrBadRequest) {
			t.Errorf("signed with another key: %v", err)
		}
		if _, err := w.Approve(t.Context(), admin("acme"), fingerprint(root)); err == nil {
			t.Error("a tenant approves its own CA")
		}
		<-time.After(25 * time.Hour)
		if err := w.prove("acme", root, root); !errors.Is(err, api.ErrUnprocessable) {
			t.Errorf("an old code: %v", err)
		}
		if w.tenantOf("a") != "nobody" {
			t.Fatal("it is registered without a proof")
		}
		renewed, err := w.RenewCode(t.Context(), admin("acme"), fingerprint(root))
		w.must(err)
		signed := root.SignCode(renewed.Code + "\n")
		_, err = w.Prove(t.Context(), admin("acme"), fingerprint(root), signed)
		w.must(err)
		w.connect(atServer, chain(root.Issue("a"))).want("a", "2.01")
		w.connect(atBootstrap, chain(root.Issue("b"))).want("b", "2.04")
		if w.tenantOf("a") != "acme" || w.tenantOf("b") != "acme" {
			t.Error("they are not acme's")
		}

		w.trust("evil", root)
		if _, err := w.Prove(t.Context(), admin("evil"), fingerprint(root), signed); !errors.Is(err, api.ErrBadRequest) {
			t.Errorf("another tenant's signed code: %v", err)
		}
	})
}

func TestWhatACADoesNotRegister(t *testing.T) {
	w, root := newWorld(t), pkitest.NewCA("Root", nil)
	w.registrar("acme", root)
	revoked := root.Issue("a")
	w.revoke("acme", revoked)
	w.want(atServer, chain(revoked), "revoked for acme")
	w.want(atServer, chain(root.Issue("a", validity(-20*time.Hour, -time.Hour))), "expired for acme")
	w.want(atServer, chain(root.Issue(strings.Repeat("a", 3000))), "other_name for acme")
	w.node.Env.Quota = func(string, bool) bool { return false }
	w.want(atServer, chain(root.Issue("a")), "quota for acme")
	w.node.Env.Quota, w.node.Env.Suspended = nil, func() map[string]bool { return map[string]bool{"acme": true} }
	w.want(atServer, chain(root.Issue("a")), "suspended for acme")
	w.node.Env.Suspended = nil
	w.must(w.update("acme", root, pki.Change{AutoRegistration: new(false)}))
	w.want(atServer, chain(root.Issue("a")), "other_name for acme")
	w.must(w.update("acme", root, pki.Change{AutoRegistration: new(true), Status: new(pki.Disabled)}))
	w.want(atServer, chain(root.Issue("a")), "unknown_ca for acme")
	if w.tenantOf("a") != "nobody" {
		t.Error("it is registered")
	}
}

func TestHandshakesAtOnceStayWithinTheQuota(t *testing.T) {
	w, root := newWorld(t), pkitest.NewCA("Root", nil)
	w.registrar("acme", root)
	w.register("acme", "first", "X509", nil)
	w.quota = 5
	var handshakes sync.WaitGroup
	for i := range 24 {
		handshakes.Go(func() {
			if _, err := w.Authenticate(atServer, chain(root.Issue(fmt.Sprint("d", i)))); err != nil && !strings.Contains(err.Error(), "quota: ") {
				t.Error(err)
			}
		})
	}
	handshakes.Wait()
	if n, err := w.countDevices(t.Context(), "acme"); n != 5 {
		t.Errorf("%d devices, %v", n, err)
	}
}

func renew(root *pair) *pair {
	renewed := pkitest.NewCA(root.Subject.CommonName, root, func(c *x509.Certificate) { c.PublicKey = root.PublicKey })
	renewed.Key = root.Key
	return renewed
}

func TestARenewedCAKeepsItsProofAndRegistration(t *testing.T) {
	for _, proofFirst := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			w, old := newWorld(t), pkitest.NewCA("Root", nil)
			renewed := renew(old)
			if !proofFirst {
				w.trust("acme", renewed)
			}
			w.registrar("acme", old)
			<-time.After(time.Second)
			w.trust("evil", old)
			w.register("evil", "guessed", "X509", nil)
			<-time.After(time.Second)
			if proofFirst {
				w.trust("acme", renewed)
			}
			w.must(w.Remove(t.Context(), admin("acme"), fingerprint(old)))
			w.restart()
			w.want(atServer, chain(old.Issue("guessed")), "unknown_ca for evil")
			w.want(atServer, chain(old.Issue("new")), "in as new")

			w.must(w.prove("evil", old, old))
			_, err := w.Add(t.Context(), admin("evil"), nil, pki.Change{PEM: new(renewed.PEM()), Status: new(pki.Enabled), AutoRegistration: new(true)})
			if !errors.Is(err, api.ErrConflict) {
				t.Errorf("a renewal registers for a second tenant: %v", err)
			}
			w.trust("acme", old)
			w.must(w.update("acme", old, pki.Change{AutoRegistration: new(false)}))
			w.want(atServer, chain(old.Issue("late")), "other_name for management")
		})
	}
}

func TestACATakesNoNameThatIsTaken(t *testing.T) {
	w, root := newWorld(t), pkitest.NewCA("Root", nil)
	w.registrar("evil", root)
	w.register("acme", "theirs", "X509", nil)
	w.register("evil", "plain", "NO_SEC", nil)
	_, _, err := w.fleet.In("evil").Credentials().Add(t.Context(), platform.NewCredentials{Endpoint: "key", Identity: "i", Key: []byte{1}}, false)
	w.must(err)
	for name, want := range map[string]string{"theirs": "unknown_ca for acme", "plain": "wrong_mode for evil", "key": "wrong_mode for evil"} {
		w.want(atServer, chain(root.Issue(name)), want)
		w.want(atBootstrap, chain(root.Issue(name)), want)
		// The name may also be taken after Authenticate has looked.
		if err := w.options.Register(t.Context(), "evil", provision.Device{Endpoint: name, Mode: provision.X509}); !errors.Is(err, api.ErrConflict) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestACARegistersForOneTenant(t *testing.T) {
	w, root := newWorld(t), pkitest.NewCA("Root", nil)
	below := pkitest.NewCA("Below", root)
	again := pkitest.NewCA("Root", root, func(c *x509.Certificate) { c.PublicKey = root.PublicKey })
	w.registrar("acme", root)
	w.trust("evil", again)
	_, err := w.Approve(t.Context(), platformAdmin("evil"), fingerprint(again))
	w.must(err)
	if err := w.update("evil", again, registering); !errors.Is(err, api.ErrConflict) {
		t.Errorf("the same CA in another certificate: %v", err)
	}
	w.registrar("evil", below)
	w.want(atServer, chain(root.Issue("a")), "in as a")
	w.want(atServer, chain(below.Issue("b"), below), "in as b")
	if w.tenantOf("a") != "acme" || w.tenantOf("b") != "evil" {
		t.Errorf("the nearest CA does not count: %s, %s", w.tenantOf("a"), w.tenantOf("b"))
	}
}

func TestAMakersPublicCACapturesNoDevice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, maker, own := newWorld(t), pkitest.NewCA("Maker", nil), pkitest.NewCA("Evil", nil)
		copied := pkitest.NewCA("Maker", own, func(c *x509.Certificate) { c.PublicKey, c.SubjectKeyId = maker.PublicKey, maker.SubjectKeyId })
		w.registrar("evil", own)
		w.trust("evil", maker, copied)
		w.must(errors.Join(w.update("evil", maker, registering), w.update("evil", copied, registering)))
		if w.prove("evil", maker, own) == nil || w.prove("evil", copied, own) == nil {
			t.Fatal("the maker's key is proven without it")
		}
		w.register("acme", "registered", "X509", nil)
		w.register("evil", "bought", "X509", nil)
		w.want(atServer, chain(maker.Issue("registered")), "unknown_ca for acme")
		w.want(atServer, chain(maker.Issue("new")), "unproven_ca for management")
		w.want(atBootstrap, chain(maker.Issue("new")), "unproven_ca for management")

		<-time.After(time.Second)
		w.registrar("acme", maker)
		w.want(atServer, chain(maker.Issue("new")), "in as new")
		if tenant := w.tenantOf("new"); tenant != "acme" {
			t.Errorf("it belongs to %s", tenant)
		}

		// Nor does a guessed name help, once another tenant has proven the CA.
		w.register("evil", "guessed", "X509", nil)
		guessed := maker.Issue("guessed")
		w.want(atServer, chain(guessed), "unknown_ca for evil")
		w.want(atBootstrap, chain(guessed), "unknown_ca for evil")
		w.must(w.Remove(t.Context(), admin("evil"), fingerprint(maker)))
		w.want(atServer, chain(guessed), "unknown_ca for evil")

		// What the tenant had before, gets from a platform-admin, or has approved, goes on.
		w.want(atServer, chain(maker.Issue("bought")), "in as bought")
		w.move("new", "evil")
		w.want(atServer, chain(maker.Issue("new")), "in as new")
		w.must(w.update("evil", copied, pki.Change{AutoRegistration: new(false)}))
		_, err := w.Approve(t.Context(), platformAdmin("evil"), fingerprint(copied))
		w.must(err)
		w.want(atServer, chain(guessed), "in as guessed")
	})
}
