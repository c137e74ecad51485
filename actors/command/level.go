package command

import (
	"strings"

	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
)

// CheckLevel returns a format.UpgradeError if the command text uses a command that is too new for the
// cluster's format level (data format version), because older nodes may be unable to parse it. It does not
// reject malformed text; Parse reports such errors.
func CheckLevel(text string, level format.Level) error {
	if IsKeyDelivery(text) {
		return format.Require(level, format.Seventh, "use the command "+deliverKeys)
	}
	if level >= format.Fifth || !strings.Contains(strings.ToUpper(text), lwm2m.FormatLwM2MCBOR.String()) {
		return nil
	}
	lines, _ := Parse(text)
	for i := range lines {
		if lines[i].Verb == Serialization && lines[i].Format == lwm2m.FormatLwM2MCBOR {
			return format.Require(level, format.Fifth, "select the format LWM2M_CBOR")
		}
	}
	return nil
}
