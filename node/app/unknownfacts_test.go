package app_test

import (
	"net/http"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/coverage"
)

func TestActionsSayHowManyDevicesTheySpare(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t) // none of its six devices has reported a model
	const note = "6 devices are left out"
	d.wantAnswer(http.StatusOK, "GET", platform.DevicesPath+"?strict=true&q=-hw:M200", "", `"total":6`)
	d.wantAnswer(http.StatusOK, "GET", platform.DevicesPath+"?strict=true&includeUnknown=false&q=-hw:M200", "", `"spared":6`)
	d.command(cli.Failed, "bulk run --filter=-hw:M200 read /3/0/0", note)
	d.command(cli.Done, "bulk devices 1 skipped", "spared")
	d.command(cli.Done, "bulk run --include-unknown --filter=-hw:M200 read /3/0/0", "Devices: 6")
	d.command(cli.Done, "credentials status --filter=-hw:M200", note)
	newFormFiller(t, d.node, "admin", apptest.AdminPassword).open("/ui/bulk/change?kind=suspend&q=-hw:M200", note)

	d.command(cli.Done, "devices add absent", "")
	d.command(cli.Done, "bulk run --device absent read /3/0/0", "Devices: 1")
	const waiting = platform.DevicesPath + "?strict=true&q=absent+waiting:>0"
	d.await(waiting, `"total":1`)
	d.do("POST", api.CancelOperationsPath, `{"q":"-hw:M200"}`, platform.ConfirmHeader, coverage.UnmatchedExclusion)
	d.wantAnswer(http.StatusOK, "GET", waiting, "", `"total":1`)
	d.do("POST", api.CancelOperationsPath, `{"q":"-hw:M200","includeUnknown":true}`, platform.ConfirmHeader, coverage.UnmatchedExclusion)
	d.wantAnswer(http.StatusOK, "GET", waiting, "", `"total":0`)
}
