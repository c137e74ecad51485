package platform

import (
	"fmt"
	"slices"
	"strings"
)

// ConfirmHeader is the request header with which a client accepts harmful effects. Its value is a list, separated by
// commas, of the tokens of plans that the client has shown, and of the codes of effects that it accepts in advance.
const ConfirmHeader = "Dormouse-Confirm"

// Effect describes a harmful effect that a request would have. The response that rejects such a request lists the
// effects in its JSON field "unconfirmed".
type Effect struct {
	Code    string           `json:"code"`             // identifies the kind of effect, such as "expire-data"
	Message string           `json:"message"`          // says in complete sentences what would happen, with the numbers
	Counts  map[string]int64 `json:"counts,omitempty"` // the numbers of the message, such as {"devices": 12}
	// Devices has the names of the devices that the effect concerns. A response has only the first of them, and
	// Counts["devices"] is their number.
	Devices []string `json:"devices,omitempty"`
}

// Describe returns the message, followed by the names of the devices.
func (e Effect) Describe() string {
	if len(e.Devices) == 0 {
		return e.Message
	}
	names := strings.Join(e.Devices, ", ")
	if more := e.Counts["devices"] - int64(len(e.Devices)); more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	return e.Message + " This concerns " + names + "."
}

// ConfirmationOf returns the value of ConfirmHeader that accepts all the effects.
func ConfirmationOf(effects []Effect) string {
	var codes []string
	for _, effect := range effects {
		if !slices.Contains(codes, effect.Code) {
			codes = append(codes, effect.Code)
		}
	}
	return strings.Join(codes, ",")
}

// ParseUnconfirmed returns the effects that the body of an error response lists. It returns nil for any other body.
func ParseUnconfirmed(body []byte) []Effect {
	fault, _ := ParseFault(body) // any other body has no effects
	return fault.Unconfirmed
}
