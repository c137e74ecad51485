package admin

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
)

// modeHeader says whether the platform stores a change, passes it to real-time processing, or both.
const modeHeader = "X-Cumulocity-Processing-Mode"

func modeOf(r *http.Request) string {
	return strings.ToUpper(strings.TrimSpace(strings.Join(r.Header.Values(modeHeader), ",")))
}

// isTransient reports that the client does not want its change stored.
func isTransient(r *http.Request) bool {
	mode := modeOf(r)
	return mode == "TRANSIENT" || mode == "CEP"
}

// checkMode refuses a change whose processing mode is unknown, or cannot be followed.
func checkMode(m *route, r *http.Request) error {
	switch mode := modeOf(r); {
	case mode == "", mode == "PERSISTENT", mode == "QUIESCENT":
		return nil
	case !isTransient(r):
		return backend.Refuse(backend.ErrBadRequest, "%s %.40q is none of PERSISTENT, QUIESCENT, TRANSIENT and CEP.", modeHeader, mode)
	case !m.transient:
		return backend.Refuse(backend.ErrUnprocessable, "Nothing is changed: %s %s is only for new measurements, events and alarms.", modeHeader, mode)
	}
	return nil
}

// transient checks new measurements, events and alarms, and stores none. They get the ID
// backend.NoAlarm.
type transient struct {
	backend.Telemetry
	inventory backend.Backend
}

func (t transient) checkSource(ctx context.Context, id ids.Object) error {
	_, err := t.inventory.Object(ctx, id)
	if errors.Is(err, backend.ErrNotFound) {
		return backend.Refuse(backend.ErrUnprocessable, "source.id %s is no managed object.", id)
	}
	return err
}

// CreateMeasurements implements backend.Telemetry.
func (t transient) CreateMeasurements(ctx context.Context, all []platform.Measurement) ([]platform.Measurement, error) {
	for i := range all {
		if i == 0 || all[i].Source != all[i-1].Source {
			if err := t.checkSource(ctx, all[i].Source); err != nil {
				return nil, err
			}
		}
		all[i].ID = backend.NoAlarm
	}
	return all, nil
}

// CreateEvent implements backend.Telemetry.
func (t transient) CreateEvent(ctx context.Context, e platform.Event) (platform.Event, error) {
	e.ID = backend.NoAlarm
	return e, t.checkSource(ctx, e.Source)
}

// CreateAlarm implements backend.Telemetry.
func (t transient) CreateAlarm(ctx context.Context, a platform.Alarm) (platform.Alarm, error) {
	a.ID, a.Count = backend.NoAlarm, 0
	return a, t.checkSource(ctx, a.Source)
}
