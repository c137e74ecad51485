package app_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app"
	"dormouse/node/cli"
	"dormouse/node/service/credentials"
)

func TestKeyStatusOmitsNoKey(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	const key = `"00112233445566778899aabbccddeeff"`
	api := caller{t, n.api}
	api.do("POST", platform.CredentialsPath, `{"endpointId":"spare","lwm2mPskId":"spare","lwm2mPskKey":`+key+`}`)
	api.do("POST", registrations, `{"endpointId":"plain","securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://h"}`)
	api.do("POST", registrations, `{"endpointId":"other","securityMode":"NO_SEC","lwm2mServerUri":"coap://h",`+
		`"bootstrapSecurityMode":"PSK","bootstrapPskId":"b","bootstrapPskKey":`+key+`}`)
	run := typed(t, n)
	status := func() (s credentials.RotationStatus) {
		out, _ := run(0, "", "credentials", "status", "--json")
		check(t, json.Unmarshal([]byte(out), &s))
		return s
	}
	run(0, "", "credentials", "rotate", "--filter", "*", "--confirm", "plain-bootstrap")
	run(1, "", "credentials", "retire", "--filter", "key:old")
	if s := status(); s.Old != 3 || s.States["noBootstrap"] != 1 || s.PlainBootstrap != 1 || s.OnlyBootstrapKey != 1 {
		t.Errorf("after the rotation: %+v", s)
	}
	found, _ := run(0, "", "devices", "find", "key:waiting")
	if !strings.Contains(found, "other") {
		t.Errorf("the search omits the device with only a bootstrap key: %s", found)
	}
	_, warning := run(0, "", "devices", "export", "--keys")
	if !strings.Contains(warning, "3 devices may still need an older key") {
		t.Errorf("the export during the rotation says: %s", warning)
	}
	run(0, "", "credentials", "retire", "--filter", "spa", "--yes")
	if s := status(); s.States["waiting"] != 2 || s.States["unused"] != 1 {
		t.Errorf("after the retirement: %+v", s)
	}
	run(0, "", "credentials", "retire", "other", "--yes")
	if s := status(); s.Old != 1 || s.States["cutOff"] != 1 {
		t.Errorf("after the retirement of the only bootstrap key: %+v", s)
	}
}

func TestKeyStatusListsReplacedDevicesApart(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	for _, name := range []string{"worn", "spare"} {
		caller{t, n.api}.do("POST", registrations, `{"endpointId":"`+name+`","securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://h"}`)
	}
	run := typed(t, n)
	run(cli.Done, "", "credentials", "rotate", "--filter", "*", "--confirm", "plain-bootstrap")
	run(cli.Done, "", "devices", "replace", "worn", "spare")
	text, _ := run(cli.Done, "", "credentials", "status")
	mentions(t, text, "still valid for 1 of 1 device", "key:waiting -state:replaced", "The device has been replaced")
	text, _ = run(cli.Done, "", "credentials", "status", "worn", "spare", "--json")
	var status struct {
		Old      int64
		Replaced credentials.RotationStatus
	}
	check(t, json.Unmarshal([]byte(text), &status))
	if status.Old != 2 || status.Replaced.Old != 1 {
		t.Errorf("the status is %s", text)
	}
}

func TestLeakedListCannotBringBackABootstrapKeyThatWasReplacedByHand(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	api := caller{t, n.api}
	run := typed(t, n)
	const leaked, replacement = "00112233445566778899aabbccddeeff", "ffeeddccbbaa99887766554433221100"
	list := filepath.Join(t.TempDir(), "list.csv")
	check(t, os.WriteFile(list, []byte("ID,securityMode,lwm2mServerUri,bootstrapSecurityMode,bootstrapPskId,bootstrapPskKey\n"+
		"with-key,PSK_GENERATED,coaps://h,PSK,with-key-b,"+leaked+"\n"+
		"without-security,NO_SEC,coap://h,PSK,without-security-b,"+leaked+"\n"+
		"with-certificate,X509,coaps://h,PSK,with-certificate-b,"+leaked+"\n"), 0o600))
	run(cli.Done, "", "devices", "import", list)
	setBootstrapKeys := func(key string) {
		var all struct{ DeviceRegistrations []struct{ ID string } }
		check(t, json.Unmarshal(api.do("GET", registrations, ""), &all))
		for _, r := range all.DeviceRegistrations {
			_, err := n.api.Expect(200, "PUT", registrations+"/"+r.ID, `{"bootstrapPskKey":"`+key+`"}`, platform.ConfirmHeader, "reinstate-key")
			check(t, err)
		}
	}
	reinstated := func() int64 {
		var s credentials.RotationStatus
		out, _ := run(cli.Done, "", "credentials", "status", "--json")
		check(t, json.Unmarshal([]byte(out), &s))
		return s.States["reinstated"]
	}
	setBootstrapKeys(replacement)
	out, complaints := run(cli.Failed, "", "devices", "import", "--update", list)
	if strings.Count(out+complaints, "endpoint id would get back a key that has been replaced") != 3 || reinstated() != 0 {
		t.Errorf("the import says: %s%s", out, complaints)
	}
	setBootstrapKeys(leaked)
	if got := reinstated(); got != 3 {
		t.Errorf("after the deliberate edits, %d devices count as reinstated", got)
	}
}

func TestStatusNamesWhatARotationHasNotAchieved(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	api := caller{t, n.api}
	run := typed(t, n)
	const key = `"00112233445566778899aabbccddeeff"`
	var made struct{ ID string }
	check(t, json.Unmarshal(api.do("POST", registrations, `{"endpointId":"edited","securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://h",`+
		`"bootstrapSecurityMode":"PSK","bootstrapPskId":"b","bootstrapPskKey":`+key+`}`), &made))
	api.do("POST", registrations, `{"endpointId":"listed","securityMode":"PSK_GENERATED","bootstrapSecurityMode":"NO_SEC","servers":[`+
		`{"uri":"coaps://h","shortServerId":1},`+
		`{"uri":"coaps://g","shortServerId":2,"security":{"securityMode":"PSK","lwm2mPskId":"g","lwm2mPskKey":`+key+`}}]}`)
	status := func(name string) (s credentials.RotationStatus) {
		out, _ := run(cli.Done, "", "credentials", "status", name, "--json")
		check(t, json.Unmarshal([]byte(out), &s))
		return s
	}
	if s := status("listed"); s.PlainBootstrap != 1 || s.KeysInServers != 1 {
		t.Errorf("the device with further servers: %+v", s)
	}

	run(cli.Done, "", "credentials", "rotate", "edited", "--bootstrap-key")
	api.do("PUT", registrations+"/"+made.ID, `{"securityMode":"PSK","lwm2mPskId":"edited","lwm2mPskKey":"ffeeddccbbaa99887766554433221100"}`)
	if s := status("edited"); s.KeyFromEdit != 1 || s.LockedOut != 1 || s.LosingBootstrap != 0 {
		t.Errorf("the device that must bootstrap to get its edited key: %+v", s)
	}
	run(cli.Done, "", "credentials", "rotate", "edited")
	if s := status("edited"); s.KeyFromEdit != 0 {
		t.Errorf("after the next rotation: %+v", s)
	}
}

func TestEveryStepOfARotationNamesTheKeysForOtherServers(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	run := typed(t, n)
	const key = `"00112233445566778899aabbccddeeff"`
	caller{t, n.api}.do("POST", registrations, `{"endpointId":"listed","securityMode":"PSK_GENERATED",`+
		`"bootstrapSecurityMode":"PSK","bootstrapPskId":"b","bootstrapPskKey":`+key+`,"servers":[{"uri":"coaps://h","shortServerId":1},`+
		`{"uri":"coaps://g","shortServerId":2,"security":{"securityMode":"PSK","lwm2mPskId":"g","lwm2mPskKey":`+key+`}}]}`)
	for _, step := range [][]string{{"rotate"}, {"status"}, {"retire", "--yes"}} {
		out, warnings := run(cli.Done, "", append([]string{"credentials", step[0], "--filter", "*"}, step[1:]...)...)
		mentions(t, out+warnings, "1 device has keys for other LwM2M servers")
	}
}

func TestUpdateOfAnotherTenantsDeviceFails(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	run := typed(t, n)
	const list = "ID,securityMode\nmoved,NO_SEC\n"
	run(cli.Done, list, "devices", "import", "-")
	caller{t, n.api}.do("POST", "/tenant/tenants", `{"id":"acme","company":"Acme"}`)
	run(cli.Done, "", "devices", "move", "moved", "acme")
	run(cli.Failed, list, "devices", "import", "--update", "-")
}
