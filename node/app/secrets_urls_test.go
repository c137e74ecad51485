package app_test

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/config"
	"dormouse/node/service/campaigns/rollout"
)

func TestURLsAreEncryptedOnDiskAndSurviveANewSealKey(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	host := httptest.NewServer(http.NotFoundHandler())
	defer host.Close()
	url := strings.Replace(host.URL, "://", "://vendor:hunter1@", 1) + "/meter.bin?token=hunter2"
	c := settings(t.TempDir())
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
	for _, path := range []string{object, platform.BulkOperationAddress(1), rollout.Path + "/2", platform.PostOperationsPath} {
		if shown := api.do(http.MethodGet, path, ""); !bytes.Contains(shown, []byte(url)) {
			t.Errorf("%s has lost the URL: %s", path, shown)
		}
	}
	redacted := `{"deviceId":"` + other + `","c8y_Command":{"text":"write /5/0/1 https://********@firmware.example/meter.bin"}}`
	api.expectStatus(http.StatusUnprocessableEntity, http.MethodPost, platform.OperationsPath, redacted)
}
