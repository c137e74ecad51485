package pki_test

import (
	"testing"
	"testing/synctest"
	"time"

	"dormouse/node/api"
	"dormouse/node/service/pki"
)

func (w *world) revokeCA(c *pair) {
	w.Helper()
	_, err := w.RevokeAndCount(w.Context(), admin("acme"), c.Raw)
	w.must(err)
}

func TestARemovalLetsNoDeviceInUnlessConfirmed(t *testing.T) {
	for name, lockOut := range map[string]func(f family) (removed *pair){
		"a disabled root":         func(f family) *pair { f.disable("acme", f.root); return f.root },
		"an expired root":         func(f family) *pair { <-time.After(2 * day); return f.root },
		"a disabled intermediate": func(f family) *pair { f.disable("acme", f.middle); return f.middle },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFamily(t, day, 9*day, 9*day)
				f.trust("acme", f.middle)
				removed := fingerprint(lockOut(f))
				err := f.Remove(t.Context(), admin("acme"), removed)
				effects := api.UnconfirmedEffects(err)
				if len(effects) != 1 || effects[0].Code != pki.ReadmitEffect {
					t.Fatalf("the removal gives %v", err)
				}
				f.must(f.Remove(t.Context(), admin("acme"), removed, pki.ReadmitEffect))
				f.want(atServer, chain(f.leaf, f.middle), "in as a")
			})
		})
	}
}

func TestARemovalThatLetsNobodyInNeedsNoConfirmation(t *testing.T) {
	f := newFamily(t, day, day, day)
	f.trust("acme", f.middle)
	f.revokeCA(f.root)
	f.revokeCA(f.middle)
	f.must(f.Remove(t.Context(), admin("acme"), fingerprint(f.root)))
	f.want(atServer, chain(f.leaf, f.middle), "revoked for acme")
	f.must(f.Remove(t.Context(), admin("acme"), fingerprint(f.middle)))
}
