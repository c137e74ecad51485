package pki_test

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/node/api"
	"dormouse/node/service/pki"
	"dormouse/node/transport/dtls"
)

// enroll returns a client with a certificate of a tenant's own CA.
func (w *world) enroll(tenant, name string) dtls.Client {
	own, _, err := w.EnsureOwnCA(w.Context(), tenant)
	w.must(err)
	key, err := pki.NewKey()
	w.must(err)
	c, err := own.Issue(x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(day)}, key.Public(), time.Now())
	w.must(err)
	return dtls.Client{Chain: []*x509.Certificate{c}}
}

func TestOwnCA(t *testing.T) {
	w, ctx, by := newWorld(t), t.Context(), admin("acme")
	w.register("acme", "meter", "EST", nil)
	if _, err := w.RenewOwnCA(ctx, by); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("renewing none: %v", err)
	}
	client := w.enroll("acme", "meter")
	session, err := w.Authenticate(false, client)
	w.must(err)
	if _, err := w.Authenticate(false, w.enroll("evil", "meter")); !errors.Is(err, dtls.ErrUnknownCA) {
		t.Errorf("under the own CA of another tenant: %v", err)
	}
	if _, err := w.CreateOwnCA(ctx, by); !errors.Is(err, api.ErrConflict) {
		t.Errorf("a second one: %v", err)
	}

	renewed, err := w.RenewOwnCA(ctx, by)
	w.must(err)
	list, _ := w.List("acme")
	why, _ := w.CheckProof(time.Now(), session.Proof)
	if _, err := w.Authenticate(false, client); err != nil || why != "" || len(list) != 1 || !list[0].Own {
		t.Errorf("after the renewal: %v, %q, %d certificates", err, why, len(list))
	}

	_, err = w.Update(ctx, by, renewed.Fingerprint, pki.Change{Status: new(pki.Disabled)})
	w.must(err)
	if _, trusted, err := w.EnsureOwnCA(ctx, "acme"); trusted || err != nil {
		t.Errorf("a disabled one: trusted %t, %v", trusted, err)
	}

	w.must(w.Remove(ctx, by, renewed.Fingerprint))
	if _, err := w.Authenticate(false, w.enroll("acme", "meter")); err != nil {
		t.Errorf("under its successor: %v", err)
	}
	if why, _ := w.CheckProof(time.Now(), session.Proof); why != endpoint.WhyUntrusted {
		t.Errorf("the session under the removed one: %q", why)
	}
}
