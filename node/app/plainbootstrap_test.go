package app_test

import (
	"encoding/json"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app"
	"dormouse/node/cli"
	"dormouse/node/service/credentials"
)

func TestOpeningPlainBootstrapNeedsAConfirmation(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	run := typed(t, n)
	run(cli.Done, "", "devices", "add", "plain", "securityMode=PSK_GENERATED")
	run(cli.Done, "", "devices", "add", "keyless", "securityMode=NO_SEC")
	run(cli.Done, "00112233445566778899aabbccddeeff\n", "devices", "add", "secure", "--psk", "secure")
	run(cli.Failed, "", "credentials", "rotate", "secure", "plain")
	status, _ := run(cli.Done, "", "credentials", "status")
	if !strings.Contains(status, "No key has been rotated") {
		t.Errorf("after a rotation without the confirmation: %s", status)
	}
	run(cli.Done, "", "credentials", "allow-bootstrap", "plain") // its bootstrap is still open
	run(cli.Done, "", "devices", "find", "refused:bootstrap_closed")
	for _, command := range [][]string{
		{"credentials", "rotate", "plain"},
		{"credentials", "rotate", "--filter", "key:waiting"},
		{"credentials", "allow-bootstrap", "--filter", "*", "--always"},
	} {
		_, complaint := run(cli.Failed, "", command...)
		if !strings.Contains(complaint, "1 device would be opened") || !strings.Contains(complaint, "--confirm plain-bootstrap") {
			t.Errorf("%q says: %s", command, complaint)
		}
		run(cli.Done, "", append(command, "--confirm", "plain-bootstrap")...)
	}
	trigger := func(device string, want int) {
		t.Helper()
		_, err := n.api.Expect(want, "POST", "/service/lwm2m-agent/devices/"+device+"/bootstrap", "")
		check(t, err)
	}
	trigger("keyless", 201)
	trigger("plain", 201) // its bootstrap is always open
	run(cli.Done, "", "credentials", "allow-bootstrap", "plain", "--revoke")
	trigger("plain", 409)
	run(cli.Failed, "", "credentials", "allow-bootstrap", "keyless")
}

func TestExportAndImportCarryTheUseOfAKey(t *testing.T) {
	t.Parallel()
	run := typed(t, start(t, settings(t.TempDir()), app.Options{}))
	line := func(name, remark string) string {
		return name + ";PSK;" + name + ";00112233445566778899aabbccddeeff;NO_SEC;coaps://h;" + remark + "\n"
	}
	const header = "endpoint id;securityMode;lwm2m psk_id;lwm2m psk_key;bootstrapSecurityMode;lwm2m server uri;remark\n"
	const used = "has used its key"
	run(cli.Done, header+line("used", used)+line("later", "")+line("unused", ""), "devices", "import", "-")
	run(cli.Done, "", "credentials", "allow-bootstrap", "later") // an open bootstrap needs no confirmation
	run(cli.Done, header+line("later", used), "devices", "import", "--update", "-")
	file, _ := run(cli.Done, "", "devices", "export", "--keys")

	run = typed(t, start(t, settings(t.TempDir()), app.Options{}))
	run(cli.Done, file, "devices", "import", "-")
	run(cli.Failed, "", "credentials", "allow-bootstrap", "--filter", "*", "--unused")
	run(cli.Done, "", "credentials", "allow-bootstrap", "--filter", "*", "--unused", "--confirm", "plain-bootstrap")
	run(cli.Done, "", "credentials", "allow-bootstrap", "unused")
	for _, name := range []string{"used", "later"} {
		_, complaint := run(cli.Failed, "", "credentials", "allow-bootstrap", name)
		if !strings.Contains(complaint, "1 device would be opened") {
			t.Errorf("the bootstrap of %s is not closed: %s", name, complaint)
		}
	}
}

func TestRotationDoesNotAskToOpenABootstrapThatIsAlwaysOpen(t *testing.T) {
	t.Parallel()
	for _, isOpenForAll := range []bool{true, false} {
		c := settings(t.TempDir())
		c.PlainBootstrapAlways = isOpenForAll
		run := typed(t, start(t, c, app.Options{}))
		run(cli.Done, "", "devices", "add", "open", "securityMode=PSK_GENERATED")
		run(cli.Done, "", "devices", "add", "other", "securityMode=PSK_GENERATED")
		if !isOpenForAll {
			run(cli.Done, "", "credentials", "allow-bootstrap", "open", "--always", "--confirm", "plain-bootstrap")
		}
		run(cli.Done, "", "credentials", "rotate", "open")
		if isOpenForAll {
			run(cli.Done, "", "credentials", "rotate", "--filter", "*")
			continue
		}
		_, complaint := run(cli.Failed, "", "credentials", "rotate", "--filter", "*")
		if !strings.Contains(complaint, "1 device would be opened") {
			t.Errorf("the rotation of both devices says: %s", complaint)
		}
	}
}

func TestDefaultRotationChangesBothKeysAndWaitsForABackup(t *testing.T) {
	t.Parallel()
	c := sealed(t, t.TempDir(), strings.Repeat("5a", 32))
	c.HTTP = "127.0.0.1:0"
	n := start(t, c, app.Options{})
	run := typed(t, n)
	added := caller{t, n.api}.do("POST", registrations, `{"endpointId":"meter","securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://h",`+
		`"bootstrapSecurityMode":"PSK","bootstrapPskId":"b","bootstrapPskKey":"00112233445566778899aabbccddeeff"}`)
	var meter struct{ ID string }
	check(t, json.Unmarshal(added, &meter))
	wantWaiting := func(want int64, when string) {
		t.Helper()
		var s credentials.RotationStatus
		out, _ := run(cli.Done, "", "credentials", "status", "--json")
		check(t, json.Unmarshal([]byte(out), &s))
		if s.AwaitingBackup != want || s.BootstrapKeyStaysValid != 0 {
			t.Fatalf("%s: %+v", when, s)
		}
	}
	_, err := n.api.Expect(200, "POST", "/cluster/backup?confirm=true", "")
	check(t, err)
	_, said := run(cli.Done, "", "credentials", "rotate", "meter")
	if !strings.Contains(said, "dormouse backup") {
		t.Errorf("the rotation says: %s", said)
	}
	caller{t, n.api}.do("POST", "/cluster/backup/saved", "")
	wantWaiting(1, "after a backup that began before the rotation")
	delivery := caller{t, n.api}.do("POST", platform.OperationsPath, `{"deviceId":"`+meter.ID+`","c8y_Command":{"text":"deliverkeys"}}`)
	if !strings.Contains(string(delivery), `"reason":"BACKUP"`) {
		t.Errorf("the operation does not say what it waits for: %s", delivery)
	}
	run(cli.Done, "", "backup", t.TempDir())
	wantWaiting(0, "after a later backup")

	_, said = run(cli.Failed, "", "credentials", "rotate", "meter", "--without-backup")
	if !strings.Contains(said, "the keys of 1 device.") {
		t.Errorf("the question does not count the devices: %s", said)
	}
	run(cli.Done, "", "credentials", "rotate", "meter", "--without-backup", "--confirm", "no-backup")
	wantWaiting(0, "after a confirmed rotation")
}

func TestReplacingAKeyThatStillBootstrapsNeedsAConfirmation(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	run := typed(t, n)
	const leaked, other, fresh = "00112233445566778899aabbccddeeff", "ffeeddccbbaa99887766554433221100", "0123456789abcdef0123456789abcdef"
	for name, bootstrapKey := range map[string]string{"shared": leaked, "separate": other} {
		run(cli.Done, leaked+"\n"+bootstrapKey+"\n", "devices", "add", name, "--psk", name, "bootstrapSecurityMode=PSK", "bootstrapPskId=b-"+name)
	}
	run(cli.Done, "", "credentials", "add", "separate", "separate", fresh, "--replace")
	for _, flag := range []string{"--replace", "--keep-old"} {
		_, complaint := run(cli.Failed, "", "credentials", "add", "shared", "shared", fresh, flag)
		if !strings.Contains(complaint, "--confirm keep-bootstrap-key") {
			t.Errorf("%s says: %s", flag, complaint)
		}
	}
	run(cli.Done, "", "credentials", "add", "shared", "shared", fresh, "--replace", "--confirm", "keep-bootstrap-key")
}

func TestEditingAKeyThatStillBootstrapsNeedsAConfirmation(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	run := typed(t, n)
	const leaked, other, fresh = "00112233445566778899aabbccddeeff", "ffeeddccbbaa99887766554433221100", "0123456789abcdef0123456789abcdef"
	add := func(name string) (path string) {
		var device struct{ ID string }
		check(t, json.Unmarshal(caller{t, n.api}.do("POST", registrations, `{"endpointId":"`+name+`","securityMode":"PSK",`+
			`"lwm2mServerUri":"coaps://h","lwm2mPskId":"`+name+`","lwm2mPskKey":"`+leaked+`",`+
			`"bootstrapSecurityMode":"PSK","bootstrapPskId":"`+name+`","bootstrapPskKey":"`+leaked+`"}`), &device))
		return registrations + "/" + device.ID
	}
	edit := func(want int, path, change string, header ...string) {
		t.Helper()
		_, err := n.api.Expect(want, "PUT", path, change, header...)
		check(t, err)
	}
	edited := add("edited")
	edit(200, edited, `{"registrationLifetime":600}`)
	edit(409, edited, `{"lwm2mPskKey":"`+fresh+`"}`)
	edit(409, edited, `{"lwm2mPskKey":"`+fresh+`"}`, platform.ConfirmHeader, "reinstate-key")
	edit(200, edited, `{"lwm2mPskKey":"`+fresh+`"}`, platform.ConfirmHeader, "keep-bootstrap-key")
	edit(200, add("both"), `{"lwm2mPskKey":"`+fresh+`","bootstrapPskKey":"`+other+`"}`)

	add("imported")
	const list = "endpoint id,securityMode,lwm2m psk_id,lwm2m psk_key\nimported,PSK,imported," + fresh + "\n"
	out, complaints := run(cli.Failed, list, "devices", "import", "--update", "-")
	if !strings.Contains(out+complaints, "endpoint id would keep the replaced key") || !strings.Contains(out+complaints, "keep-bootstrap-key") {
		t.Errorf("the import says: %s%s", out, complaints)
	}
	run(cli.Done, list, "devices", "import", "--update", "-", "--confirm", "keep-bootstrap-key")
}
