package platform

import (
	"encoding/json"

	"dormouse/codec/ids"
)

// NewOperation is what a client wants a device to do: a command text, or a fragment that
// means something to the device, such as c8y_Restart.
type NewOperation struct {
	Device    ids.Object `json:"device"`
	Text      string     `json:"text"`            // c8y_Command.text, "" where a fragment says what is wanted; its grammar is not checked here
	Retry     bool       `json:"retry,omitempty"` // "retry": true
	Fragments Fragments  `json:"fragments,omitempty"`
	Creator   string     `json:"creator,omitempty"` // who asks, as tenant/name; no client says it
}

// annotations are the fragments that say something of an operation and ask for nothing.
var annotations = []string{"description", "deliveryType", "externalSource", "profileId", "profileName", "bulkOperationId", SoftwareFragment, ExpiresAtFragment, WakeFragment}

// ParseNewOperation reads the body of a POST. Members that are the server's
// are passed over, other fragments kept.
func ParseNewOperation(body []byte) (NewOperation, error) {
	f, err := ParseFragments(body)
	if err != nil {
		return NewOperation{}, err
	}
	n, _, err := takeCommand(f)
	if err != nil {
		return NewOperation{}, err
	}
	f = f.Without(nulls(f)...)
	n.Fragments = n.Fragments.Without(nulls(n.Fragments)...)
	if n.Text == "" && (f.Get(commandName) != nil || len(n.Fragments.Without(annotations...)) == 0) {
		return NewOperation{}, wrongShape("%s is missing", Field(commandName+".text"))
	}
	return n, nil
}

// nulls names the members that are null: in a creation they say nothing.
func nulls(f Fragments) (names []string) {
	for _, g := range f {
		if isNull(g.Raw) {
			names = append(names, g.Name)
		}
	}
	return names
}

// Append appends the body of a POST.
func (n NewOperation) Append(dst []byte) []byte {
	o := newObject(dst)
	o.text("deviceId", n.Device.String())
	if n.Retry {
		o.raw("retry", json.RawMessage("true"))
	}
	if n.Text != "" {
		o.name(commandName)
		o.buf = appendCommand(o.buf, n.Text, "", n.Fragments)
	}
	o.fragments(n.Fragments.Without(commandName))
	return o.close()
}
