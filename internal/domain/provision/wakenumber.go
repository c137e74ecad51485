package provision

import (
	"regexp"
	"strings"
)

// maxWakeNumber is the length of a plus sign and the 22 digits of the longest ICCID.
const maxWakeNumber = 23

var (
	wakeNumberPattern = regexp.MustCompile(`^\+?[0-9]{3,22}$`)
	digitSeparators   = strings.NewReplacer(" ", "", "-", "")
)

// wakeNumber is a text of digits, which may begin with a plus sign.
func wakeNumber() ops[Device] {
	o := text(func(d *Device) *string { return &d.WakeNumber })
	o.parse = func(_ check, d *Device, s string) string {
		d.WakeNumber = digitSeparators.Replace(s)
		if !wakeNumberPattern.MatchString(d.WakeNumber) {
			return "must have 3 to 22 digits after an optional plus sign, such as +491701234567"
		}
		return ""
	}
	return o
}
