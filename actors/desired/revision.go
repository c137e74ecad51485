package desired

import (
	"errors"
	"fmt"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/profile"
)

// The size limits of a revision, which is a snapshot of a profile's values. They matter because a copy is
// stored for every device on which the revision is enforced.
const (
	MaxValues = 100
	MaxBytes  = 16 << 10 // the total size of all string and opaque values
)

// Revision is an immutable snapshot of a profile's values. It is stored as JSON.
type Revision struct {
	Profile string            `json:"profile"`
	Number  int64             `json:"number"` // starts at 1, and is unique within the tenant
	Values  []profile.Setting `json:"values"` // sorted by path
}

// NewRevision takes a snapshot of a profile's values, converted to the types in the object definitions.
// It omits secrets and the other resources that are never copied between devices. The error explains
// why the remaining values cannot be applied to devices.
func NewRevision(p *profile.Profile, definitions *model.Registry) (Revision, error) {
	r := Revision{Profile: p.Name}
	for _, values := range profile.Resources(p.Values) {
		path := values.Path()
		if profile.Excluded(path, definitions) {
			continue
		}
		if err := fitDefinition(values, definitions.Resource(path.Object(), lwm2m.Version{}, path.Resource())); err != nil {
			return r, fmt.Errorf("%s %w", path, err)
		}
		r.Values = append(r.Values, values...)
	}
	return r, r.Check()
}

// fitDefinition converts values in place to the type of their resource r, which is nil if the resource
// has no definition. It returns an error if the values do not fit the resource, or cannot be written
// and read back.
func fitDefinition(values profile.Values, r *model.Resource) error {
	switch {
	case r == nil && values.Command(false) == "":
		return errors.New("cannot be written, because no device type defines it")
	case r == nil:
		return nil
	case r.Operations&model.Read == 0:
		return errors.New("is not readable, so its value cannot be verified")
	case r.Operations&model.Write == 0:
		return errors.New("is not writable")
	case r.Multiple && values[0].Path.IsResource():
		return errors.New("is a multiple-instance resource, but the profile does not specify a resource instance")
	case !r.Multiple && !values[0].Path.IsResource():
		return errors.New("is a single-instance resource, but the profile specifies resource instances")
	}
	for i, v := range values {
		typed, err := v.Value.As(r.Type)
		if err != nil {
			return fmt.Errorf("has the type %s, but the profile contains the %s %.60q", r.Type, v.Value.Kind(), v.Value.String())
		}
		values[i].Value = typed
	}
	return nil
}

// Check returns an error if the revision has no values, or exceeds MaxValues or MaxBytes.
func (r *Revision) Check() error {
	bytes := 0
	for _, v := range r.Values {
		bytes += len(v.Value.Text())
	}
	switch {
	case len(r.Values) == 0:
		return errors.New("the profile has no values that can be copied to devices")
	case len(r.Values) > MaxValues:
		return fmt.Errorf("the profile has %d values, but the limit is %d", len(r.Values), MaxValues)
	case bytes > MaxBytes:
		return fmt.Errorf("the profile's values have %d bytes, but the limit is %d", bytes, MaxBytes)
	}
	return nil
}
