package campaignstest_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
)

// mixedModels creates two devices of the model M100, one M200, and one whose model is unknown, in this order.
func (w *world) mixedModels() []ids.Object {
	devices := w.meters("north", 4)
	for i, model := range []string{"M100", "M100", "M200"} {
		c, err := platform.ParseObjectChange(fmt.Appendf(nil, `{"c8y_Hardware":{"model":%q}}`, model))
		w.ok(err)
		_, err = w.Fleet.UpdateObject(w.Context(), devices[i], c)
		w.ok(err)
	}
	return devices
}

func (w *world) sendToAllButM200(members string) error {
	r, err := platform.ParseBulkRequest(fmt.Appendf(nil, `{%s,"filter":"-hw:M200"%s}`, read, members))
	w.ok(err)
	_, err = w.jobs.Create(w.Context(), r, "ann", noKey)
	pass(10 * time.Second)
	return err
}

func TestBulkOperationSparesAndListsADeviceWithAnUnknownModel(t *testing.T) {
	scenario(t, func(w *world) {
		devices := w.mixedModels()
		w.ok(w.sendToAllButM200(""))
		w.reached(1, devices[:2]...)
		skipped, err := w.jobs.Devices(w.Context(), 1, []string{"SKIPPED"}, api.Page{Size: 10})
		w.ok(err)
		if list := skipped.Items; len(list) != 1 || list[0].ID != devices[3].String() || !strings.HasPrefix(list[0].Failure, rollout.SparedReason) {
			w.Errorf("the skipped devices are %+v", list)
		}
		w.ok(w.sendToAllButM200(`,"includeUnknown":true`))
		w.reached(2, devices[0], devices[1], devices[3])

		found, err := w.Fleet.Find(w.Context(), search.Selection{Text: "-hw:M200"}.Search().ForAction(false), api.Page{Size: 10})
		if err != nil || found.Count.Total != 2 || found.Spared != 1 || !strings.Contains(found.SparedNote(), `"north-3"`) {
			w.Errorf("the search finds %+v, %v", found, err)
		}
	})
}

func TestChangedBulkOperationStillSpares(t *testing.T) {
	scenario(t, func(w *world) {
		w.mixedModels()
		w.ok(w.sendToAllButM200(`,"creationRamp":3600`))
		_, err := w.jobs.Update(w.Context(), 1, platform.BulkRequest{Ramp: new(1.0)}, "ann")
		w.ok(err)
		pass(time.Minute)
		if first, second := len(w.operations(1)), len(w.operations(2)); first != 1 || second != 1 {
			w.Errorf("the bulk operation has reached %d devices, and its replacement %d", first, second)
		}
	})
}

func TestNothingIsSparedBeforeLevelNine(t *testing.T) {
	scenario(t, func(w *world) {
		w.SetLevel(format.Eighth)
		devices := w.mixedModels()
		w.ok(w.sendToAllButM200(""))
		w.reached(1, devices[0], devices[1], devices[3])
		if err := w.sendToAllButM200(`,"includeUnknown":true`); !errors.Is(err, format.ErrUpgrade) {
			w.Errorf("includeUnknown gives %v", err)
		}
	})
}
