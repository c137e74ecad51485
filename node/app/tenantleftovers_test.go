package app_test

import (
	"net/http"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

func TestRemovingATenantNamesWhatBlocksIt(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	d := &districts{caller: caller{t, n.api}, node: n, run: typed(t, n)}
	const password = "a long enough phrase 47"
	d.do("POST", platform.TenantsPath, `{"id":"acme","adminName":"ann","adminPass":"`+password+`"}`)
	ann := *n.api
	ann.User = "acme/ann"
	ann.Password = password
	check(t, apptest.Eventually(func() error {
		_, err := ann.Expect(http.StatusCreated, "POST", platform.ObjectsPath, `{"name":"Old Town","c8y_IsDeviceGroup":{}}`)
		return err
	}))
	d.command(cli.Failed, "tenants remove acme", `still has groups \("Old Town" with the ID \d+\)\.`)
}
