package admin

import (
	"errors"
	"net/http"
	"time"

	"dormouse/codec/provision"
	"dormouse/node/backend"
)

// registrationCheck is the answer to a dry run of a registration: its faults, and the members that
// would be ignored.
type registrationCheck struct {
	Faults  []fieldFault `json:"faults"`
	Unknown []string     `json:"unknownMembers,omitempty"`
}

// fieldFault is one fault of a registration. Field is "" if the fault concerns several fields.
type fieldFault struct {
	Field  string             `json:"field,omitempty"`
	Reason string             `json:"reason"` // continues a sentence that begins with the name of the field
	Device *conflictingDevice `json:"device,omitempty"`
}

// conflictingDevice is the device that already has a name or an identity.
type conflictingDevice struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Created time.Time `json:"creationTime"`
}

// checkRegistration is the dry run of registerDevice. It lists all faults at once, and registers
// nothing.
func (s *site) checkRegistration(r *http.Request, body []byte) (answer, error) {
	b := s.in(r)
	d, unknown, err := provision.Draft(body, b.Rules())
	var faults provision.Faults
	if err != nil && !errors.As(err, &faults) {
		return answer{}, err
	}
	c := registrationCheck{Faults: []fieldFault{}, Unknown: unknown}
	for _, f := range faults {
		c.Faults = append(c.Faults, fieldFault{Field: f.Name, Reason: f.Reason})
	}
	taken, err := b.Taken(r.Context(), d)
	if err != nil {
		return answer{}, err
	}
	for i := range taken {
		c.Faults = append(c.Faults, conflictFault(&taken[i]))
	}
	return jsonAnswer(mediaRegistration, c, nil)
}

func conflictFault(t *backend.Taken) fieldFault {
	f := fieldFault{Field: t.Field, Reason: "belongs to another device"}
	if t.Device != 0 {
		f.Device = &conflictingDevice{t.Device.String(), t.Name, t.Created}
	}
	return f
}
