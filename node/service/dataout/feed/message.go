// Package feed reads the change logs of the shards and converts their entries into messages for
// subscriptions and streams.
package feed

import (
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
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

	Parents []ids.Object // see changelog.Change.Parents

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
