package scope

import (
	"regexp"
	"slices"

	"dormouse/actors/command"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// writableFragments are the fragments of a device that a limited user may change.
var writableFragments = []string{"c8y_Position", "dormouse_Attributes"}

// allowedChange returns the part of a change that a limited user may make to the object m. Fields that
// repeat their current value are dropped, so that a client can send back an object that it has read. Any
// other change is rejected with api.ErrForbidden.
func allowedChange(m *platform.ManagedObject, c platform.ObjectChange) (allowed platform.ObjectChange, err error) {
	forbid := func(what string) (platform.ObjectChange, error) {
		return platform.ObjectChange{}, api.Refuse(api.ErrForbidden, "A user who is limited to device groups cannot "+
			"change %.80s. Only the fields c8y_Position and dormouse_Attributes of a device can be changed.", what)
	}
	switch {
	case !m.Has("c8y_IsDevice") || m.Has("c8y_IsDeviceGroup") && !m.Has("lwm2mEndpoint"):
		return forbid("an object that is not a device")
	case c.Name != nil && *c.Name != m.Name:
		return forbid("the field name")
	case c.Type != nil && *c.Type != m.Type:
		return forbid("the field type")
	case c.Owner != nil && *c.Owner != m.Owner:
		return forbid("the field owner")
	}
	for _, f := range c.Fragments {
		switch {
		case slices.Contains(writableFragments, f.Name):
			allowed.Fragments = append(allowed.Fragments, f)
		case !m.Has(f.Name) && string(f.Raw) == "null":
		case !m.Has(f.Name) || (platform.Fragments{f}).Other(m.Fragments) != "":
			return forbid("the field " + f.Name)
		}
	}
	return allowed, nil
}

// GatewayObject is the ID of the LwM2M object in which a gateway lists its end devices.
const GatewayObject = 25

// prefixedPath matches a command whose path begins with the prefix of an end device, such as
// "read /dev1/3303". A prefix is never a number.
var prefixedPath = regexp.MustCompile(`(^|\s)/[^\s/]*[^\s/0-9][^\s/]*/[0-9]`)

// DeniesCommand reports whether limited users may not use the command with this name at all.
func DeniesCommand(name string) bool {
	return name == command.Coap.String() || name == command.FirmwareUpdate.String() || name == command.SoftwareUpdate.String()
}

// checkOperation returns api.ErrForbidden unless a limited user may create the operation. It excludes
// whatever would read the tenant's files, and whatever could reach an end device through its gateway.
func checkOperation(n *platform.NewOperation) error {
	forbid := func(what string) error {
		return api.Refuse(api.ErrForbidden, "A user who is limited to device groups cannot %s.", what)
	}
	if n.Fragments.Wakes() {
		return forbid("wake devices. Send the command without waking")
	}
	if others := n.Fragments.Without("c8y_Command", "description", platform.ExpiresAtFragment); len(others) > 0 || n.Text == "" {
		return forbid("create operations with other fields than c8y_Command, description, dormouse_ExpiresAt and retry")
	}
	const throughGateway = "address an end device through its gateway. Send the command to the end device itself"
	lines, err := command.Parse(n.Text)
	if err != nil && prefixedPath.MatchString(n.Text) {
		return forbid(throughGateway)
	} // any other syntax error is reported when the operation is submitted to the device
	for i := range lines {
		switch line := &lines[i]; {
		case DeniesCommand(line.Verb.String()):
			return forbid("use the command " + line.Verb.String())
		case line.File != "":
			return forbid("write a file (binary:) to a device")
		case usesRootPath(line):
			return forbid("use the root path /, because it includes the end devices of a gateway")
		case changesEndDevices(line):
			return forbid("change the list of a gateway's end devices (object 25)")
		}
	}
	return nil
}

// AllowsCommands reports whether a limited operator may send the command text to a device of the scope.
func AllowsCommands(text string) bool {
	return checkOperation(&platform.NewOperation{Text: text}) == nil
}

func usesRootPath(line *command.Line) bool { return slices.Contains(line.Paths, lwm2m.Path{}) }

// changesEndDevices reports whether a command does anything to the gateway object other than reading it.
func changesEndDevices(line *command.Line) bool {
	if line.Verb == command.Read || line.Verb == command.ReadComposite || line.Verb == command.Discover {
		return false
	}
	inGateway := func(p lwm2m.Path) bool { return p.Len() > 0 && p.Object() == GatewayObject }
	return slices.ContainsFunc(line.Paths, inGateway) ||
		slices.ContainsFunc(line.Values, func(v command.Value) bool { return inGateway(v.Path) })
}

// keyOfDevice confines an idempotency key to one device. The keys of a tenant are otherwise shared, so a limited user
// could notice and block the keys of requests for foreign devices.
func keyOfDevice(key api.IdempotencyKey, device ids.Object) api.IdempotencyKey {
	if !key.IsZero() {
		key.Name = api.NewIdempotencyKey("operations of "+device.String(), string(key.Name[:]), nil).Name
	}
	return key
}
