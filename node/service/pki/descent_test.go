package pki_test

import (
	"crypto/x509"
	"strings"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/node/api"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

// wantEffect checks that a request was rejected for one effect, whose message names the given CA.
func (w *world) wantEffect(err error, code, name string) {
	w.Helper()
	effects := api.UnconfirmedEffects(err)
	if len(effects) != 1 || effects[0].Code != code || !strings.Contains(effects[0].Message, `"`+name+`"`) {
		w.Fatalf("%v, want the effect %s for %s", err, code, name)
	}
}

func (w *world) addBundle(consent api.Consent, status string, bundle ...*pair) error {
	var wanted []pki.Change
	for _, c := range bundle {
		wanted = append(wanted, pki.Change{PEM: new(c.PEM()), Status: &status})
	}
	_, err := w.Add(w.Context(), admin("acme"), consent, wanted...)
	return err
}

func (w *world) remove(c *pair) {
	w.Helper()
	w.must(w.Remove(w.Context(), admin("acme"), fingerprint(c)))
}

func TestARevocationSparesNoLowerCAInSilence(t *testing.T) {
	for name, settle := range map[string]func(f family, lowest *pair){
		"the intermediate is added":   func(f family, _ *pair) { f.trust("acme", f.middle) },
		"the intermediate is revoked": func(f family, _ *pair) { f.revokeCA(f.middle) },
		"the lower CA is revoked":     func(f family, lowest *pair) { f.revokeCA(lowest) },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFamily(t, day, day, day)
			lowest := pkitest.NewCA("Lowest", f.middle)
			f.trust("acme", lowest)
			f.wantEffect(f.RevokeFile(t.Context(), admin("acme"), f.root.Raw), pki.UnknownIssuerEffect, "Lowest")
			f.want(atServer, chain(f.root.Issue("a")), "in as a")
			settle(f, lowest)
			f.revokeCA(f.root)
			f.want(atServer, chain(lowest.Issue("a")), "revoked for acme")
		})
	}
}

func TestDisablingSparesNoLowerCAInSilence(t *testing.T) {
	disable := pki.Change{Status: new(pki.Disabled)}
	f := newFamily(t, day, day, day)
	lowest := pkitest.NewCA("Lowest", f.middle)
	f.trust("acme", lowest)
	f.must(f.addBundle(nil, pki.Disabled, pkitest.NewCA("Staged", nil)))
	f.wantEffect(f.update("acme", f.root, disable), pki.UnknownIssuerEffect, "Lowest")
	f.want(atServer, chain(f.root.Issue("a")), "in as a")

	f.disable("acme", lowest)
	f.disable("acme", f.root)
	f.wantEffect(f.update("acme", lowest, pki.Change{Status: new(pki.Enabled)}), pki.UnknownIssuerEffect, "Lowest")
	f.trust("acme", f.middle)
	f.must(f.update("acme", lowest, pki.Change{Status: new(pki.Enabled)}))
	f.want(atServer, chain(lowest.Issue("a")), "unknown_ca for acme")
}

func TestASparedCAStillRejectsAChainThatLeadsToTheRevokedRoot(t *testing.T) {
	f := newFamily(t, day, day, day)
	lowest := pkitest.NewCA("Lowest", f.middle)
	foreign := pkitest.NewCA("Foreign", pkitest.NewCA("Other", nil))
	f.trust("acme", lowest, foreign)
	whole := chain(lowest.Issue("a"), lowest, f.middle)
	d := f.connect(atServer, whole)
	f.must(f.RevokeFile(t.Context(), admin("acme"), f.root.Raw, pki.UnknownIssuerEffect))
	d.want("a", "closed: "+endpoint.WhyRevoked)
	f.want(atServer, whole, "revoked for acme")

	// None of these requests changes which CAs are in doubt, so none needs a confirmation.
	f.revokeCA(f.root)
	f.revoke("acme", foreign.Issue("b"))
	f.must(f.update("acme", foreign, pki.Change{Name: new("Meters")}))
	f.trust("acme", pkitest.NewCA("Below", foreign), pkitest.NewCA("New root", nil))
	f.remove(f.root)
	f.want(atServer, whole, "revoked for acme")
	f.want(atServer, chain(foreign.Issue("a")), "in as a")
}

func TestARevocationThatCannotReachAnUnlinkedCANeedsNoConfirmation(t *testing.T) {
	maker := pkitest.NewCA("Maker", nil)
	unlinked := pkitest.NewCA("Unlinked", maker)
	shallow := pkitest.NewCA("Shallow", nil, func(c *x509.Certificate) { c.MaxPathLen = 1 })
	for name, trusted := range map[string][]*pair{ // the first one is revoked
		"a sibling":                   {pkitest.NewCA("Sibling", maker)},
		"a CA below it":               {pkitest.NewCA("Below", unlinked)},
		"a root with one level below": {shallow, pkitest.NewCA("Issuing", shallow)},
		"a self-signed device":        {(*pair)(nil).Issue("b")},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.register("acme", "a", "X509", nil)
			w.trust("acme", unlinked)
			w.trust("acme", trusted...)
			w.revokeCA(trusted[0])
			w.want(atServer, chain(unlinked.Issue("a")), "in as a")
		})
	}
}

func TestARevocationOutlastsTheRemovalOfTheCA(t *testing.T) {
	f := newFamily(t, day, day, day)
	f.trust("acme", f.middle)
	f.revokeCA(f.root)
	f.remove(f.root)
	f.restart()
	f.want(atServer, chain(f.leaf), "revoked for acme")

	later := pkitest.NewCA("Later", f.root)
	f.trust("acme", later)
	f.want(atServer, chain(later.Issue("a")), "revoked for acme")

	region := pkitest.NewCA("Region", f.root)
	plant := pkitest.NewCA("Plant", region)
	f.wantEffect(f.addBundle(nil, pki.Enabled, plant), pki.UnknownIssuerEffect, "Plant")
	f.must(f.addBundle(nil, pki.Enabled, plant, region))
	f.remove(region)
	f.want(atServer, chain(plant.Issue("a")), "revoked for acme")

	dormant := pkitest.NewCA("Dormant", pkitest.NewCA("Unseen", f.root))
	f.must(f.addBundle(nil, pki.Disabled, dormant))
	f.wantEffect(f.update("acme", dormant, pki.Change{Status: new(pki.Enabled)}), pki.UnknownIssuerEffect, "Dormant")

	namesake := pkitest.NewCA("Root", nil)
	innocent := pkitest.NewCA("Innocent", namesake)
	f.trust("acme", namesake, innocent)
	f.want(atServer, chain(innocent.Issue("a")), "in as a")
}

func TestARevokedIntermediateThatWasNeverTrustedCoversALaterCA(t *testing.T) {
	f := newFamily(t, day, day, day)
	f.revokeCA(f.middle)
	lowest := pkitest.NewCA("Lowest", f.middle)
	f.trust("acme", lowest)
	f.want(atServer, chain(lowest.Issue("a")), "revoked for acme")
}

func TestARemovedRevokedCAReturnsOnlyByConfirmation(t *testing.T) {
	f := newFamily(t, day, day, day)
	f.trust("acme", f.middle)
	f.revokeCA(f.root)
	f.remove(f.root)
	f.trust("acme", f.root)
	f.want(atServer, chain(f.leaf), "revoked for acme")
	f.remove(f.root)

	renewed := renew(f.root)
	f.wantEffect(f.addBundle(nil, pki.Enabled, renewed), pki.ReadmitEffect, "Root")
	f.must(f.addBundle(api.Consent{pki.ReadmitEffect}, pki.Enabled, renewed))
	f.want(atServer, chain(f.leaf), "in as a")
}
