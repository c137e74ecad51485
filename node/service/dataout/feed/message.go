// Package feed reads the change logs of the shards and converts their entries into messages for
// subscriptions and streams.
package feed

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/search"
)

// Message is a change in the form in which it is sent to other systems, or a notice that changes are
// missing (a gap). A Message and its Data must not be modified after creation.
type Message struct {
	ID     string // stays the same if the message is delivered again
	Shard  ids.Shard
	Cursor changelog.Cursor

	Source string          // the CloudEvent source, which identifies the cluster and the tenant
	Tenant string          // the tenant's ID in the API
	Kind   changelog.Kinds // exactly one kind; 0 for a gap or test message
	Action changelog.Action
	Type   string // the CloudEvent type, such as "dormouse.alarm.created"

	Device   ids.Object // 0 for a gap or a test message
	Endpoint string     // the endpoint name, which may contain any bytes; empty unless Device is an LwM2M device
	Time     time.Time  // when the server made the change
	Data     []byte     // a JSON object in the format of the API
	// ItemTime is the time at which a reader must have selected the device, or zero for the time of the change. For an update
	// or a deletion, it is when the item was created, or when the alarm last occurred. See also changelog.Change.ItemTime.
	ItemTime time.Time
	// Attributes has all attributes that the device had when it was selected. It is nil unless a Selector has looked them up.
	Attributes *attributes.Set

	Parents   []ids.Object        // see changelog.Change.Parents
	Line      search.Predecessors // see changelog.Change.Line
	IsUndated bool                // the change was logged before format level 9; see changelog.Change.IsDated

	// Earlier is set only in a message that ends an alarm. It holds a variant of Data for each earlier
	// state of the alarm that was announced to readers. A filter passes the message if it matches any
	// of these variants.
	Earlier [][]byte

	// Measurement is the parsed form of Data, which saves readers from parsing it. It is nil unless the
	// message reports a new measurement that consists only of series.
	Measurement *platform.Measurement
}

// These constants are the CloudEvent types of the messages that do not describe a change.
const (
	TypeGap  = "dormouse.gap"
	TypeTest = "dormouse.test"
)

// IsAbout reports whether the message is about an object, or about a device that serves in its place.
func (m *Message) IsAbout(id ids.Object) bool {
	return m.Device == id || slices.ContainsFunc(m.Line, func(p search.Predecessor) bool { return p.ID == id })
}

// deviceField is the field of a message's data that has the chosen attributes of its device.
const deviceField = "dormouse_Device"

// withAttributes returns the message with the field deviceField. That field comes last, so that it takes precedence over a custom
// field of the same name.
func (m *Message) withAttributes(attributes map[string]string) Message {
	text, _ := json.Marshal(attributes) // strings always encode
	device := append(object(nil).member("attributes"), text...)
	var data object
	if len(m.Data) > len("{}") {
		data = slices.Clone(m.Data[:len(m.Data)-1])
	}
	with := *m
	with.Data = append(data.member(deviceField), device.close()...).close()
	return with
}

// withSourceName returns the message with another name of its device, if its data has one.
func (m *Message) withSourceName(name string) *Message {
	source := rawMember(m.Data, "source")
	old := rawMember(source, "name")
	if old == nil {
		return m
	}
	quoted, _ := json.Marshal(name) // strings always encode
	const field = `"name":`
	renamed := bytes.Replace(source, append([]byte(field), old...), append([]byte(field), quoted...), 1)
	with := *m
	with.Data = bytes.Replace(m.Data, source, renamed, 1)
	return &with
}

// forFormerReader returns the update or the deletion of an item for a reader that no longer selects the device. It
// has the item's state, but nothing that the device may have reported since, and not the device's present name.
func (m *Message) forFormerReader() *Message {
	kept := []string{"id", "self", "type", "deviceId", "severity", "status", "time", "count", "firstOccurrenceTime", "creationTime", "lastUpdated"}
	var data object
	for _, name := range kept {
		if value := rawMember(m.Data, name); value != nil {
			data = append(data.member(name), value...)
		}
	}
	text := rawMember(m.Data, "text")
	if rawMember(m.Data, "dormouse_Rule") != nil { // a rule keeps its latest reading in the text
		text = rawMember(m.Data, "type")
	}
	if text != nil {
		data = append(data.member("text"), text...)
	}
	if m.Kind != changelog.Operations {
		data = append(data.member("source"), object(nil).text("id", m.Device.String()).close()...)
	}
	if command := rawMember(rawMember(m.Data, "c8y_Command"), "text"); command != nil {
		data = append(data.member("c8y_Command"), append(object(nil).member("text"), command...).close()...)
	}
	reduced := *m
	reduced.Data = data.close()
	return &reduced
}
