package admin

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// modeHeader is the name of the request header that tells Cumulocity whether to store a change, pass it
// to real-time processing, or both.
const modeHeader = "X-Cumulocity-Processing-Mode"

func modeOf(r *http.Request) string {
	return strings.ToUpper(strings.TrimSpace(strings.Join(r.Header.Values(modeHeader), ",")))
}

// isTransient reports whether the request's processing mode (TRANSIENT or CEP) asks the server not to
// store the change.
func isTransient(r *http.Request) bool {
	mode := modeOf(r)
	return mode == "TRANSIENT" || mode == "CEP"
}

// checkMode validates the request's X-Cumulocity-Processing-Mode header. It returns an error if the mode is
// unknown, or if the mode asks not to store the change and the route m does not support that.
func checkMode(m *route, r *http.Request) error {
	switch mode := modeOf(r); {
	case mode == "", mode == "PERSISTENT", mode == "QUIESCENT":
		return nil
	case mode == "PREVIEW" && isPreview(r): // the Go client sends this mode, so that a node without previews rejects the request
		return nil
	case !isTransient(r):
		return api.Refuse(api.ErrBadRequest, "The header %s has the unknown value %.40q. It must be PERSISTENT, QUIESCENT, TRANSIENT or CEP.", modeHeader, mode)
	case !m.transient:
		return api.Refuse(api.ErrUnprocessable, "Nothing was changed. The header %s with the value %s is supported only for creating measurements, events and alarms.", modeHeader, mode)
	}
	return nil
}

// transient wraps a api.Telemetry for requests whose X-Cumulocity-Processing-Mode header asks not to
// store data. It validates new measurements, events and alarms without storing them, and gives them the
// placeholder ID api.NoAlarm.
type transient struct {
	api.Telemetry
	inventory api.Backend
}

func (t transient) checkSource(ctx context.Context, id ids.Object) error {
	_, err := t.inventory.Object(ctx, id)
	if errors.Is(err, api.ErrNotFound) {
		return api.Refuse(api.ErrUnprocessable, "The field source.id is %s, but no managed object with that ID exists.", id)
	}
	return err
}

// CreateMeasurements implements api.Telemetry.
func (t transient) CreateMeasurements(ctx context.Context, all []platform.Measurement) ([]platform.Measurement, error) {
	for i := range all {
		if i == 0 || all[i].Source != all[i-1].Source {
			if err := t.checkSource(ctx, all[i].Source); err != nil {
				return nil, err
			}
		}
		all[i].ID = api.NoAlarm
	}
	return all, nil
}

// CreateMeasurementsOnce implements api.Telemetry.
func (t transient) CreateMeasurementsOnce(ctx context.Context, all []platform.Measurement, _ api.IdempotencyKey) ([]platform.Measurement, error) {
	return t.CreateMeasurements(ctx, all)
}

// CreateEvent implements api.Telemetry.
func (t transient) CreateEvent(ctx context.Context, e platform.Event) (platform.Event, error) {
	e.ID = api.NoAlarm
	return e, t.checkSource(ctx, e.Source)
}

// CreateAlarm implements api.Telemetry.
func (t transient) CreateAlarm(ctx context.Context, a platform.Alarm) (platform.Alarm, error) {
	a.ID = api.NoAlarm
	a.Count = 0
	return a, t.checkSource(ctx, a.Source)
}
