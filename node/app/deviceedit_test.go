package app_test

import (
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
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

func TestDeviceCommandsSayWhatTheyDo(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	for _, mode := range []string{"NO_SEC", "X509", "PSK_GENERATED"} {
		d.command(cli.Done, "devices add "+mode+" --generate --psk id-"+mode, "")
		d.command(cli.Done, "devices change "+mode+" securityMode=psk", "was changed")
		d.command(cli.Done, "devices show "+mode, `lwm2mPskId: "id-`)
		d.command(cli.Done, "devices change "+mode+" securityMode="+mode, "was changed")
		d.command(cli.Done, "devices show "+mode, `securityMode: "`+mode+`"`)
	}
	d.command(cli.Usage, "devices change X509 securityMode=", "has no default")

	d.command(cli.Done, "devices change X509 --add-group Harbour", "was changed")
	text := d.command(cli.Done, "devices show X509", `^endpointId: "X509"\nid: "\d+"\nstate: "never seen"\ngroups: "North/Harbour"\n\n`)
	if strings.Contains(text, `: ""`) || strings.Contains(text, ": null") {
		t.Errorf("devices show prints empty values:\n%s", text)
	}
	d.command(cli.Done, "devices show X509 --json", `"state":"neverSeen"`)
	d.command(cli.Done, "devices show X509 --json", `"groups":\[\{[^}]*"path":"North/Harbour"`)

	d.post("/user/management/users", `{"userName":"ann","password":%q,"accessRoles":["operator"],"deviceGroups":[%q]}`, apptest.AdminPassword, d.harbour)
	d.post("/user/management/users", `{"userName":"bob","password":%q,"accessRoles":["operator"]}`, apptest.AdminPassword)
	const asAnn = " --user management/ann"
	d.command(cli.Done, "devices change X509 name=Alder --user management/bob", "was changed")
	d.command(cli.Failed, "devices change X509 name=Birch securityMode=NO_SEC --user management/bob", "device:admin")
	d.command(cli.Failed, "devices change X509 attr.y=2 --remove-group Harbour"+asAnn, `only in part \(changed attr.y\)`)
	d.command(cli.Done, "devices show X509", `name: "Alder".*y: "2".*securityMode: "X509"`)
	d.command(cli.Done, "devices show n2"+asAnn, `\ngroups: "Harbour"\n`)

	d.command(cli.Done, "firmware add a 1 http://127.0.0.1:1/a", "")
	id := d.command(cli.Done, "campaigns create --group Harbour --firmware a --version 1 --tenant management", `campaigns start \d+ --tenant management\n`)
	d.command(cli.Done, "campaigns show "+id, "the group North/Harbour")
	d.command(cli.Failed, "devices show nobody --tenant management", "devices list --tenant management\n")

	for _, line := range []string{
		"decoders add x htps://u:SECRET@127.0.0.1:1/?token=SECRET", "decoders add x https://u:SECRET%pw@127.0.0.1:1/",
		"firmware update n1 a 1 http://u:SECRET@127.0.0.1:1/x%zz?t=SECRET", "firmware add a 1 http://u:SECRET@127.0.0.1:1/x%zz?t=SECRET",
		"software add a 1 http://u:SECRET@127.0.0.1:1/x%zz?t=SECRET", "subscriptions add a htps://u:SECRET@127.0.0.1:1/?t=SECRET --kinds alarms",
		"waking set --url htps://u:SECRET@127.0.0.1:1/?t=SECRET", "devices list --api htps://u:SECRET@127.0.0.1:1",
		"devices change n1 SECRET", "devices add new SECRET==",
	} {
		var out strings.Builder
		env := map[string]string{cli.APIVariable: d.node.api.Base, cli.PasswordVariable: apptest.AdminPassword}
		words := strings.Fields(line)
		status := cli.Run(words[0], words[1:], cli.System{Out: &out, Err: &out, Getenv: func(name string) string { return env[name] }})
		if status == cli.Done || strings.Contains(out.String(), "SECRET") {
			t.Errorf("dormouse %s ends with %d: %s", line, status, &out)
		}
	}
}
