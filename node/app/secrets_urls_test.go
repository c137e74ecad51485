package app_test

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"dormouse/actors/changelog"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	nodeapi "dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/config"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/dataout/subscriptions"
)

func TestURLsAreEncryptedOnDiskAndSurviveANewSealKey(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	host := httptest.NewServer(http.NotFoundHandler())
	defer host.Close()
	url := strings.Replace(host.URL, "://", "://vendor:hunter1@", 1) + "/meter.bin?token=hunter2"
	c := settings(t.TempDir())
	c.OutboundTargets = "127.0.0.1"
	c.SealKey = config.Secret(keyOf(1))
	n := start(t, c, app.Options{})
	api := caller{t, n.api}
	id := api.post(registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	object := platform.ObjectsPath + "/" + api.post(platform.ObjectsPath, `{"type":"c8y_Firmware","name":"meter","version":"2.0","url":%q}`, url)
	update := `"c8y_Firmware":{"name":"meter","version":"2.0","url":"` + url + `"}`
	api.post(platform.OperationsPath, `{"deviceId":%q,%s}`, id, update)
	api.do(http.MethodPost, platform.BulkOperationsPath, `{"deviceIds":["`+id+`"],"startDate":"2999-01-01T00:00:00Z","operationPrototype":{`+update+`}}`)
	api.do(http.MethodPost, rollout.Path, `{"name":"new","targets":{"deviceIds":["`+id+`"]},"firmware":{"name":"meter","version":"2.0","url":"`+url+`"}}`)
	api.do(http.MethodPut, platform.PostOperationsPath, `{"text":"write /3/0/15 `+url+`"}`)
	other := api.post(registrations, `{"endpointId":"other","securityMode":"NO_SEC"}`)
	api.post(platform.OperationsPath, `{"deviceId":%q,"c8y_Command":{"text":"write /3/0/15 %s"}}`, other, url)
	withToken := host.URL + "/meter.bin?token=hunter2" // the setting fwUpdateURL accepts no user name
	registered := api.post(registrations, `{"endpointId":"own","securityMode":"NO_SEC","fwUpdateURL":%q}`, withToken)
	api.do(http.MethodPut, platform.ObjectsPath+"/"+other, `{"fwUpdateURL":"`+withToken+`"}`)
	api.do(http.MethodPost, nodeapi.ProfilesPath, `{"name":"p","values":[{"path":"/3/0/15","type":"String","value":"`+url+`"}]}`)
	hook := host.URL + "/hunter3?code=hunter4"
	api.do(http.MethodPost, nodeapi.DecodersPath, `{"name":"d","url":"`+hook+`"}`)
	api.do(http.MethodPost, subscriptions.Path, `{"name":"s","kinds":["alarms"],"target":{"type":"webhook","url":"`+hook+`"}}`)
	check(t, n.Stop())
	if len(filesWith(t, c.Data, "meter.bin")) == 0 {
		t.Fatal("the search does not find the stored URLs")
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
	for path, want := range map[string]string{
		object: url, platform.BulkOperationAddress(1): url, rollout.Path + "/2": url, platform.PostOperationsPath: url,
		registrations + "/" + registered: withToken, platform.ObjectsPath + "/" + other: withToken,
		nodeapi.ProfilesPath + "/p": url, nodeapi.DecodersPath + "/d": hook, subscriptions.Path + "/s": hook,
	} {
		if shown := api.do(http.MethodGet, path, ""); !bytes.Contains(shown, []byte(want)) {
			t.Errorf("%s has lost the URL: %s", path, shown)
		}
	}
	redacted := `{"deviceId":"` + other + `","c8y_Command":{"text":"write /5/0/1 https://********@firmware.example/meter.bin"}}`
	api.expectStatus(http.StatusUnprocessableEntity, http.MethodPost, platform.OperationsPath, redacted)

	// An update that is copied from an operation is accepted only if the repository knows its real URL.
	copied := `{"deviceId":"` + id + `",` + changelog.BlankURLs(update) + `}`
	api.expectStatus(http.StatusUnprocessableEntity, http.MethodPost, platform.OperationsPath, strings.Replace(copied, `"2.0"`, `"3.0"`, 1))
	api.do(http.MethodPost, object+"/childAdditions", `{"type":"c8y_FirmwareBinary","c8y_Firmware":{"version":"2.0","url":"`+url+`"}}`)
	api.expectStatus(http.StatusCreated, http.MethodPost, platform.OperationsPath, copied)
}
