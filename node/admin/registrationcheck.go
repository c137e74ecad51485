package admin

import (
	"errors"
	"net/http"
	"time"

	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// registrationCheck is the response to a dry run of adding a device. It lists the validation errors and
// the JSON fields that would be ignored.
type registrationCheck struct {
	Faults  []fieldFault `json:"faults"`
	Unknown []string     `json:"unknownMembers,omitempty"`
}

// fieldFault is one validation error in a device configuration. Field is "" if the error concerns
// several fields.
type fieldFault struct {
	Field  string             `json:"field,omitempty"`
	Reason string             `json:"reason"` // continues a sentence that begins with the name of the field
	Device *conflictingDevice `json:"device,omitempty"`
}

// conflictingDevice identifies the existing device that already uses a requested endpoint name or
// identity.
type conflictingDevice struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Created time.Time `json:"creationTime"`
}

// checkRegistration performs a dry run of registerDevice. It responds with all validation errors and
// name conflicts of the device configuration in body, and adds no device.
func (s *site) checkRegistration(r *http.Request, body []byte) (answer, error) {
	b := s.in(r)
	d, err := parseNewDevice(b, body)
	var faults provision.Faults
	if err != nil && !errors.As(err, &faults) {
		return answer{}, err
	}
	c := registrationCheck{Faults: []fieldFault{}, Unknown: d.unknown}
	for _, f := range faults {
		c.Faults = append(c.Faults, fieldFault{Field: f.Name, Reason: f.Reason})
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

func conflictFault(t *api.Taken) fieldFault {
	f := fieldFault{Field: t.Field, Reason: "belongs to another device"}
	if t.Device != 0 {
		f.Device = &conflictingDevice{t.Device.String(), t.Name, t.Created}
	}
	return f
}
