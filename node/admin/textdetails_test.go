package admin_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
)

// updatingFirmware is a backend whose operations all have the given status of a firmware update.
type updatingFirmware struct {
	api.Backend
	status []byte
}

func (b updatingFirmware) Operation(ctx context.Context, id ids.Operation) (platform.Operation, error) {
	o, err := b.Backend.Operation(ctx, id)
	o.Fragments = o.Fragments.With("dormouse_Firmware", b.status)
	return o, err
}

func (b updatingFirmware) Operations(ctx context.Context, f api.OperationFilter, p api.Page) (api.List[platform.Operation], error) {
	list, err := b.Backend.Operations(ctx, f, p)
	for i, o := range list.Items {
		list.Items[i].Fragments = o.Fragments.With("dormouse_Firmware", b.status)
	}
	return list, err
}

func TestTextDetailsAreServedOnlyOnRequest(t *testing.T) {
	status, _ := json.Marshal(platform.FirmwareStatus{
		Phase: "prepare", State: "PLANNED", Text: "Not started yet.", Waiting: "Until 2026-03-01 13:30 UTC",
	})
	w := newWorld(t, func(o *admin.Options) {
		decorate(o, func(b api.Backend) api.Backend { return updatingFirmware{b, status} })
	})
	one := platform.OperationsPath + "/" + w.operation(w.device("urn:a"), "read /3")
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

func TestAnUnknownOperationIsNotFoundWhateverTheQuery(t *testing.T) {
	w := newWorld(t)
	removed := platform.OperationsPath + "/" + w.operation(w.device("urn:a"), "read /3")
	w.want(204, "DELETE", removed, "")
	for _, path := range []string{removed, platform.OperationsPath + "/x"} {
		w.want(404, "GET", path+"?withTextDetails=junk", "")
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
