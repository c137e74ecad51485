package app_test

import (
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/cli"
)

func TestChangingOneDeviceOnTheCommandLine(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.command(cli.Done, "devices add added", "")
	for _, device := range []string{"added", "s1", "g/e0"} { // only the first one has a configuration
		change := "devices change " + device
		show := "devices show " + device
		d.command(cli.Done, change+" attr.floor=2 attr.street=Mill latitude=53.5 longitude=9.5", "was changed")
		d.command(cli.Done, change+" name=Alder attr.floor= lwm2mRequestTimeout=20000 --add-group North", "was changed")
		const changed = `name: "Alder".*dormouse_Attributes:\n  street: "Mill"\nc8y_Position:\n  lat: 53.5\n`
		d.command(cli.Done, show, changed)
		d.command(cli.Done, show+" --json", `"dormouse_Attributes":\{"street":"Mill"\}`)
		wantText(t, string(d.do("GET", "/inventory/managedObjects/"+d.awaitDevice(device), "")), `"lwm2mRequestTimeout":20000`)

		d.command(cli.Failed, change+" name=Birch --add-group Nowhere", "Nowhere")
		d.command(cli.Failed, change+" name=Birch lwm2mRequestTimeout=1 --remove-group North", "lwm2mRequestTimeout")
		d.command(cli.Failed, change+" name=Birch latitude=91 longitude=0", "latitude")
		d.command(cli.Usage, change+" nmae=Birch", "nmae")
		d.command(cli.Usage, change+" lwm2mPskKey=00", "dormouse credentials")
		d.command(cli.Usage, change, "specify what to change")
		d.command(cli.Done, show, changed)
		d.command(cli.Done, change+" --remove-group North", "^"+device+" was changed")
		d.command(cli.Done, change+" --remove-group North", "is not in North")
	}
	d.command(cli.Failed, "devices change s1 securityMode=NO_SEC", "has no configuration")
}
