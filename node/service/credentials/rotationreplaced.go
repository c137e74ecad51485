package credentials

import (
	"context"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
)

// ReplacedTerm selects the devices that are out of service for good, and therefore never fetch a new key.
const ReplacedTerm = "state:replaced"

// WithTerms returns a filter for those of a filter's devices that also match further terms.
func WithTerms(filter, terms string) string {
	if filter == platform.AllDevices {
		return terms
	}
	return strings.TrimSpace(filter + " " + terms)
}

// StatusOfReplaced counts those of the devices that have been replaced. [RotationClient.Status] includes them.
func (c RotationClient) StatusOfReplaced(ctx context.Context) (RotationStatus, error) {
	replaced := RotationClient{API: c.API}
	for _, s := range c.Selections {
		if s.Endpoint != "" {
			s.Filter, s.Endpoint = "endpoint:"+search.Quote(s.Endpoint), ""
		}
		s.Filter = WithTerms(s.Filter, ReplacedTerm)
		replaced.Selections = append(replaced.Selections, s)
	}
	return replaced.Status(ctx)
}

// ReplacedRow returns the single row that stands for a result of [RotationClient.StatusOfReplaced].
func ReplacedRow(replaced RotationStatus) RotationRow {
	return RotationRow{
		Count: replaced.Devices, Filter: ReplacedTerm, IsOld: replaced.Old > 0,
		Text: "The device has been replaced, so a rotation does not wait for it. It needs its keys only if you undo the replacement.",
	}
}
