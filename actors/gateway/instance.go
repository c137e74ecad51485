package gateway

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
)

// Object is the ID of the LwM2M Gateway object.
const Object = 25

// Path is the path of the LwM2M Gateway object, /25.
var Path = lwm2m.NewPath(Object)

// The resource IDs in version 2.0 of the LwM2M Gateway object.
const (
	resourceDeviceID = 0
	resourcePrefix   = 1
	resourceObjects  = 3
)

// Resources lists the resources that the server must read from each instance of the Gateway object, because
// the function [Instances] needs them.
var Resources = []uint16{resourceDeviceID, resourcePrefix, resourceObjects}

// maxDeviceID is the maximum length of an end device's Device ID, in bytes.
const maxDeviceID = 255

// Instance is one instance of the Gateway object, in which a gateway describes one of its end devices.
type Instance struct {
	Number           uint16
	DeviceID, Prefix string
	Objects          []link.Object // the end device's objects; nil if the list is missing or invalid
}

// Instances extracts the instances of the Gateway object from the values of a message, which must be sorted
// by path. ok is false if a resource occurs twice, as it does when a gateway uploads a history of changes.
func Instances(values []lwm2m.Node) (list []Instance, ok bool) {
	for i, n := range values {
		if n.Path.Len() < 2 || n.Path.Object() != Object {
			continue
		}
		if i > 0 && values[i-1].Path == n.Path {
			return nil, false
		}
		if len(list) == 0 || list[len(list)-1].Number != n.Path.Instance() {
			list = append(list, Instance{Number: n.Path.Instance()})
		}
		switch x := &list[len(list)-1]; {
		case n.Path.Len() != 3:
		case n.Path.Resource() == resourceDeviceID:
			x.DeviceID = n.Value.Text()
		case n.Path.Resource() == resourcePrefix:
			x.Prefix = strings.Trim(n.Value.Text(), "/")
		case n.Path.Resource() == resourceObjects:
			objects, _ := link.ParseUpdate([]byte(n.Value.Text()), "/"+x.Prefix) // a malformed list gives no objects
			x.Objects = objects.Objects
		}
	}
	return list, true
}

// Listed returns the IDs of the Gateway object's instances in a gateway's own object list.
func Listed(objects []link.Object) (numbers []uint16) {
	for _, o := range objects {
		if o.Path.Len() == 2 && o.Path.Object() == Object {
			numbers = append(numbers, o.Path.Instance())
		}
	}
	return numbers
}

// Refusal is an instance of the Gateway object that cannot be used as an end device, with the reason.
type Refusal struct {
	Instance
	Why string
}

func (r Refusal) String() string {
	return fmt.Sprintf("/%d/%d (%.80q): %s", Object, r.Number, r.DeviceID, r.Why)
}

// Sort divides the instances of the Gateway object into valid end devices and those that must be rejected.
//
// If several instances have the same Device ID, only one is accepted. Sort prefers the instance whose path
// prefix the end device already had, as reported by the callback hasPrefix, and otherwise takes the first.
func Sort(all []Instance, hasPrefix func(Instance) bool) (usable []Instance, refused []Refusal) {
	prefixes := map[string]int{}
	chosen := map[string]uint16{}
	for _, x := range all {
		prefixes[x.Prefix]++
		if _, taken := chosen[x.DeviceID]; nodes.IsPrefix(x.Prefix) && (!taken || hasPrefix(x)) {
			chosen[x.DeviceID] = x.Number
		}
	}
	for _, x := range all {
		switch {
		case !isDeviceID(x.DeviceID):
			refused = append(refused, Refusal{x, fmt.Sprintf("its Device ID is not a string of 1 to %d bytes", maxDeviceID)})
		case !nodes.IsPrefix(x.Prefix):
			refused = append(refused, Refusal{x, "its prefix is empty, is a number, or has more than one path segment"})
		case prefixes[x.Prefix] > 1:
			refused = append(refused, Refusal{x, "another instance has the same prefix"})
		case chosen[x.DeviceID] != x.Number:
			refused = append(refused, Refusal{x, "another instance has the same Device ID"})
		default:
			usable = append(usable, x)
		}
	}
	return slices.Clip(usable), refused
}

func isDeviceID(text string) bool {
	return text != "" && len(text) <= maxDeviceID && utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl)
}
