package words

import (
	"strings"

	"dormouse/node/service/devicetypes"
)

// TypeName returns a readable name for a built-in type of alarm, event or object. For example,
// c8y_LWM2MMappingFailed_/3/0/9 becomes "Mapping failed: /3/0/9". A type without the prefix c8y_ or dormouse_
// was named by a user, and is returned unchanged.
func TypeName(kind string) string {
	namespace, rest, _ := strings.Cut(kind, "_")
	if namespace != "c8y" && namespace != "dormouse" {
		return kind
	}
	if rest == "lwm2m" {
		return "LwM2M device"
	}
	identifier, subject, _ := strings.Cut(rest, "_")
	name := devicetypes.Phrase(namespace + "_" + identifier)
	switch {
	case name == "":
		return kind
	case subject == "":
		return name
	}
	return name + ": " + subject
}
