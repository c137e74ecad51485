package replacement

import (
	"encoding/json"
	"fmt"
	"regexp"
	"time"
)

// Resource is the last segment of the API path of a device's replacements.
const Resource = "replacement"

// These are the codes of the effects for which a replacement needs consent.
const (
	OverwriteDetails = "overwrite-details" // the new device loses its own name, attributes, position or kept profile
	DropConsumption  = "drop-consumption"  // the new device's earlier readings no longer count as consumption
)

// EndReplacement is the code of the effect that a move to another tenant has on the replacements of its devices.
const EndReplacement = "end-replacement"

// Request is the body of the request that replaces a device.
type Request struct {
	Device string    `json:"device"`      // the endpoint name or the ID of the new device
	At     time.Time `json:"at,omitzero"` // zero for now, or for the time of the replacement that is repeated

	// The dial readings of the two meters at the exchange are optional. Series is needed if the old meter has several.
	OldReading json.Number `json:"oldReading,omitempty"`
	NewReading json.Number `json:"newReading,omitempty"`
	Series     string      `json:"series,omitempty"`
}

var dialReading = regexp.MustCompile(`^\s*0*(\d+(?:\.\d+)?)\s*$`)

// NormalizeReadings turns readings as a person has typed them, such as 00548.2, into JSON numbers.
func (r *Request) NormalizeReadings() error {
	for _, reading := range []*json.Number{&r.OldReading, &r.NewReading} {
		if *reading == "" {
			continue
		}
		parts := dialReading.FindStringSubmatch(reading.String())
		if parts == nil {
			return fmt.Errorf("%.40q is not a valid reading: write only digits and a decimal point, such as 54800.5", reading.String())
		}
		*reading = json.Number(parts[1])
	}
	return nil
}

// View shows the replacements in which a device takes part.
type View struct {
	Replaces   *Other   `json:"replaces,omitempty"`
	ReplacedBy *Other   `json:"replacedBy,omitempty"`
	Warnings   []string `json:"warnings,omitempty"` // only in the response to a Request
	Followed   []string `json:"followed,omitempty"` // likewise; the items that follow the replacement
}

// Other shows one replacement. It has only At and State if the other device is gone, or hidden from the caller.
type Other struct {
	ID       string    `json:"id,omitempty"`
	Endpoint string    `json:"endpoint,omitempty"`
	At       time.Time `json:"at"`
	State    State     `json:"state"`
}
