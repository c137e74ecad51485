package command

import (
	"strings"

	"dormouse/codec/lwm2m"
)

const deliverKeys = "deliverkeys"

// IsKeyDelivery reports whether a valid command text is that of DeliverKeys.
func IsKeyDelivery(text string) bool { return strings.TrimSpace(text) == deliverKeys }

// BootstrapTrigger returns the path of the Bootstrap-Request Trigger in an instance of the Server object.
func BootstrapTrigger(instance uint16) lwm2m.Path { return lwm2m.NewPath(1, instance, 9) }

// keyDelivery parses DeliverKeys. The sender replaces the path if the device has another instance.
func (s *scanner) keyDelivery(l *Line) error {
	if !IsKeyDelivery(s.text) {
		return s.fail(s.pos, "expected no arguments and no other commands beside %s", deliverKeys)
	}
	l.Paths = []lwm2m.Path{BootstrapTrigger(0)}
	return nil
}
