package admin_test

import (
	"encoding/json"
	"strings"
	"testing"

	"dormouse/codec/platform"
)

func TestTextDetailsAreServedOnlyOnRequest(t *testing.T) {
	w := newWorld(t)
	status, _ := json.Marshal(platform.FirmwareStatus{
		Phase: "prepare", State: "PLANNED", Text: "Not started yet.", Waiting: "Until 2026-03-01 13:30 UTC",
	})
	created := w.want(201, "POST", platform.OperationsPath, `{"deviceId":"`+w.device("urn:a")+
		`","c8y_Command":{"text":"read /3"},"dormouse_Firmware":`+string(status)+"}")
	one := platform.OperationsPath + "/" + member(t, created.body, "id")
	const details = `"dormouse_TextDetails":{"firmwareWaiting":[{"text":"Until "},` +
		`{"text":"2026-03-01 13:30 UTC","time":"2026-03-01T13:30:00Z"}]}`
	for _, path := range []string{one, platform.OperationsPath} {
		if body := w.want(200, "GET", path+"?withTextDetails=true", "").body; !strings.Contains(body, details) {
			t.Errorf("%s lacks the details: %s", path, body)
		}
		if body := w.want(200, "GET", path, "").body; strings.Contains(body, platform.TextDetailsFragment) {
			t.Errorf("%s has details that were not requested: %s", path, body)
		}
		w.want(400, "GET", path+"?withTextDetails=perhaps", "")
	}
}

func TestErrorResponsesNameTheRejectedField(t *testing.T) {
	w := newWorld(t)
	body := w.want(400, "GET", platform.OperationsPath+"?dateFrom=yesterday", "").body
	if !strings.Contains(body, `"fieldErrors":[{"field":"dateFrom","reason":"\"yesterday\" is not`) {
		t.Error(body)
	}
	if body := w.want(404, "GET", platform.OperationsPath+"/x", "").body; strings.Contains(body, "fieldErrors") {
		t.Error(body)
	}
}
