package app_test

import (
	"slices"
	"testing"

	"dormouse/node/app"
	"dormouse/node/core/owner"
)

// Another node names only the method, whichever package declares it in this release.
func TestEveryMethodHasItsService(t *testing.T) {
	services := start(t, settings(t.TempDir()), app.Options{}).Services().Methods()
	unserved := owner.Unserved(services...)
	if len(unserved) > 0 {
		t.Errorf("no entry in the list of services has the Methods for %v", unserved)
	}
	withoutServices := owner.Unserved()
	for _, name := range []string{"holdFile", "reportDownload", "changeKeys", "recoverDevice", "recoverGroup", "inheritPast", "finishRecovery"} {
		if !slices.Contains(withoutServices, name) {
			t.Errorf("the released method %s is not declared, or needs no service", name)
		}
	}
}
