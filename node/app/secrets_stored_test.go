package app_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/config"
	"dormouse/node/service/campaigns/rollout"
)

// filesWith returns the files below a directory that contain a text.
func filesWith(t *testing.T, directory, text string) (names []string) {
	t.Helper()
	check(t, filepath.WalkDir(directory, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(name)
		if bytes.Contains(content, []byte(text)) {
			names = append(names, name)
		}
		return err
	}))
	return names
}

func TestCommandsAreEncryptedOnDiskAndSurviveANewSealKey(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	c.SealKey = config.Secret(keyOf(1))
	n := start(t, c, app.Options{})
	api := caller{t, n.api}
	n.run(t, n.object(t, n.device(t, "awake")).ID, "write /11/0/6 hunter0\nread /3/0/0")
	id := api.post(registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	api.post(platform.OperationsPath, `{"deviceId":%q,"description":"set hunter1","c8y_Command":{"text":"write /11/0/6 hunter1"}}`, id)
	api.do(http.MethodPost, platform.BulkOperationsPath, `{"deviceIds":["`+id+`"],"note":"set hunter2","startDate":"2999-01-01T00:00:00Z",`+
		`"operationPrototype":{"c8y_Command":{"text":"write /11/0/6 hunter2"}}}`)
	api.do(http.MethodPost, rollout.Path, `{"name":"set hunter3","targets":{"deviceIds":["`+id+`"]},"watch":"0s",`+
		`"operationPrototype":{"c8y_Command":{"text":"write /11/0/6 hunter3"}}}`)
	api.do(http.MethodPut, platform.PostOperationsPath, `{"text":"write /11/0/6 hunter4"}`)
	check(t, n.Stop())
	if len(filesWith(t, c.Data, "write /11/0/6")) == 0 {
		t.Fatal("the search does not find the stored commands")
	}
	if names := filesWith(t, c.Data, "hunter"); len(names) > 0 {
		t.Errorf("a password is readable in %v", names)
	}

	c.SealKey = config.Secret(keyOf(2) + "," + keyOf(1))
	const done = "the old key may be removed"
	if log := must[string](t)(runUntil(c, done)); !strings.Contains(log, done) {
		t.Fatalf("the secrets were not encrypted again: %s", log)
	}
	c.SealKey = config.Secret(keyOf(2))
	n = start(t, c, app.Options{})
	api = caller{t, n.api}
	awake := n.device(t, "awake")
	arrives := func(d *apptest.Device, want string) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			if got := d.Value(lwm2m.NewPath(11, 0, 6)).String(); got != want {
				return fmt.Errorf("the device has %q, want %q", got, want)
			}
			return nil
		}))
	}
	check(t, apptest.Eventually(func() error { // the node loads the tenant's commands shortly after its start
		if awake.Value(lwm2m.NewPath(11, 0, 6)).String() != "hunter4" {
			return fmt.Errorf("the commands after a registration have not run: %w", awake.Register())
		}
		return nil
	}))
	meter := n.device(t, "meter")
	arrives(meter, "hunter4")
	api.await(platform.OperationsPath+"?status=SUCCESSFUL&deviceId="+id, `"description":"set ********"`)
	api.do(http.MethodPut, platform.BulkOperationAddress(1), `{"startDate":"2020-01-01T00:00:00Z"}`)
	arrives(meter, "hunter2")
	api.do(http.MethodPost, rollout.Path+"/2/start", "")
	arrives(meter, "hunter3")
}

func TestManagedObjectTakesNoKey(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	const key = `"00112233445566778899aabbccddeeff"`
	api := caller{t, n.api}
	object := platform.ObjectsPath + "/" + api.post(registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	for _, body := range []string{
		`{"lwm2mPskKey":` + key + `}`, `{"self":"x","BootstrapPskKey":` + key + `}`, `{"servers":[{"security":{"lwm2mPskKey":` + key + `}}]}`,
	} {
		n.refused(t, http.StatusUnprocessableEntity, "cannot hold a device's key", http.MethodPut, object, body)
		n.refused(t, http.StatusUnprocessableEntity, "cannot hold a device's key", http.MethodPost, platform.ObjectsPath, body)
	}
	api.do(http.MethodPut, object, `{"lwm2mPskKey":null}`)
	if audit := api.do(http.MethodGet, platform.AuditPath+"?pageSize=100", ""); bytes.Contains(audit, []byte(key)) {
		t.Errorf("the audit log has the key: %s", audit)
	}
}

func TestReplacedKeyReturnsOnlyByConfirmation(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	run := typed(t, n)
	const leaked, replacement = "00112233445566778899aabbccddeeff", "ffeeddccbbaa99887766554433221100"
	list := func(name, key string) string {
		file := filepath.Join(t.TempDir(), "list.csv")
		check(t, os.WriteFile(file, []byte("ID,securityMode,lwm2mPskId,lwm2mPskKey\n"+name+",PSK,meter,"+key+"\n"), 0o600))
		return file
	}
	fails := func(want, in string, words ...string) {
		t.Helper()
		if out, told := run(cli.Failed, in, words...); !strings.Contains(out+told, want) {
			t.Errorf("dormouse %q says %s%s", words, out, told)
		}
	}
	wantKey := func(key string) {
		t.Helper()
		if out, _ := run(cli.Done, "", "devices", "export", "--keys"); !strings.Contains(out, key) {
			t.Errorf("want the key %s: %s", key, out)
		}
	}
	run(cli.Done, "", "devices", "import", list("meter", leaked))
	fails("1 error", "", "devices", "import", list("other", replacement)) // its identity is taken
	run(cli.Done, "", "devices", "import", "--update", list("meter", replacement))
	fails("reinstate-key", "", "devices", "import", "--update", list("meter", leaked))
	fails("--confirm reinstate-key", leaked+"\n", "credentials", "add", "meter", "meter", "--replace")
	wantKey(replacement)
	run(cli.Done, "", "devices", "import", "--update", list("meter", leaked), "--confirm", "reinstate-key")
	wantKey(leaked)
	run(cli.Done, replacement+"\n", "credentials", "add", "meter", "meter", "--replace", "--confirm", "reinstate-key")
	wantKey(replacement)
}

func TestReaderSeesNoCredentialsInURLs(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	rest := caller{t, n.api}
	const url = "https://vendor:hunter1@firmware.example/meter.bin?token=hunter2"
	id := rest.post(registrations, `{"endpointId":"meter","securityMode":"NO_SEC","fwUpdateURL":%q}`, strings.Replace(url, "vendor:hunter1@", "", 1))
	rest.post(platform.AlarmsPath, `{"source":{"id":%q},"type":"download","severity":"MAJOR","time":"2026-01-01T00:00:00Z","text":%q}`, id, url)
	rest.post(platform.ObjectsPath, `{"type":"c8y_Firmware","name":"meter","version":"2.0","url":%q}`, url)
	rest.post(platform.OperationsPath, `{"deviceId":%q,"c8y_Command":{"text":"write /5/0/1 %s"}}`, id, url)
	rest.do(http.MethodPost, "/user/management/users", `{"userName":"rita","password":"a long password 1","accessRoles":["reader"]}`)
	reader := caller{t, n.api.As("management/rita", "a long password 1")}
	for _, path := range []string{platform.ObjectsPath + "?type=c8y_Firmware", platform.OperationsPath, "/service/lwm2m-agent/firmware",
		api.BulkPath, platform.AlarmsPath + "?format=csv"} {
		if shown := reader.do(http.MethodGet, path, ""); bytes.Contains(shown, []byte("hunter")) || !bytes.Contains(shown, []byte("meter.bin")) {
			t.Errorf("%s shows a reader %s", path, shown)
		}
		isRedactedForAll := path == platform.OperationsPath // like every secret in a command
		if shown := rest.do(http.MethodGet, path, ""); bytes.Contains(shown, []byte("meter.bin?token=hunter2")) == isRedactedForAll {
			t.Errorf("%s shows an administrator %s", path, shown)
		}
	}
	redacted := `{"endpointId":"copy","securityMode":"NO_SEC","fwUpdateURL":"https://firmware.example/meter.bin?token=********"}`
	rest.expectStatus(http.StatusUnprocessableEntity, http.MethodPost, registrations, redacted)
	file := reader.do(http.MethodGet, platform.AlarmsPath+"?format=xlsx", "")
	workbook := must[*zip.Reader](t)(zip.NewReader(bytes.NewReader(file), int64(len(file))))
	rows := ""
	for _, part := range workbook.File {
		rows += string(must[[]byte](t)(fs.ReadFile(workbook, part.Name)))
	}
	if strings.Contains(rows, "hunter") || !strings.Contains(rows, "meter.bin") {
		t.Errorf("the workbook of alarms shows a reader %s", rows)
	}
}
