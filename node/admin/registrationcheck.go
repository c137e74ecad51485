package admin

import (
	"errors"
	"net/http"

	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// checkRegistration performs a dry run of registerDevice. It responds with all validation errors and
// name conflicts of the device configuration in body, and adds no device.
func (s *site) checkRegistration(r *http.Request, body []byte) (answer, error) {
	b := s.in(r)
	d, err := parseNewDevice(b, body)
	var faults provision.Faults
	if err != nil && !errors.As(err, &faults) {
		return answer{}, err
	}
	c := api.RegistrationCheck{Faults: []api.FieldFault{}}
	for _, f := range faults {
		c.Faults = append(c.Faults, api.FieldFault{Field: f.Name, Reason: f.Reason, Mentions: f.Message().Mentions})
	}
	taken, err := b.Taken(r.Context(), d.Device)
	if err != nil {
		return answer{}, err
	}
	for i := range taken {
		c.Faults = append(c.Faults, conflictFault(&taken[i]))
	}
	return jsonAnswer(mediaRegistration, c, nil)
}

func conflictFault(t *api.Taken) api.FieldFault {
	f := api.FieldFault{Field: t.Field, Reason: "belongs to another device"}
	if t.Device != 0 {
		f.Device = &api.ConflictingDevice{ID: t.Device.String(), Name: t.Name, Created: t.Created}
	}
	return f
}
