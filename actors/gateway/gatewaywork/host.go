package gatewaywork

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// Host is what this package needs of the gateway's own endpoint. Two hosts must be equal if they are the same endpoint.
type Host interface {
	Gateway
	Inventory
	Connection
	Reporter
}

// Gateway gives access to the gateway's own records.
type Gateway interface {
	// Role returns what the contact record says about the device as a gateway.
	Role() Role
	// SetDue marks the device as a gateway in its contact record, and stores how urgently it wants to send a request.
	SetDue(agenda.Due)
	// Facts reads nothing from the store.
	Facts() Facts
	// Registration may read the registration from the store.
	Registration() Registration
	// ListsGatewayObject reports whether the device has registered object 25.
	ListsGatewayObject() bool
	// Records returns the records of the gateway's directory, state and waiting messages.
	Records() gateway.Records

	// Random returns a random number.
	Random() uint32
	// SetTimer makes sure that the endpoint's stored timer fires no later than at.
	SetTimer(now, at time.Time, fx *agenda.Effects)
	// PlanObservations decides again what the server observes on the device.
	PlanObservations(now time.Time, fx *agenda.Effects)
}

// Inventory finds end devices among the devices of the gateway's shard.
type Inventory interface {
	// EndDeviceID returns the ID of the endpoint for a Device ID of this gateway.
	EndDeviceID(deviceID string) ids.Endpoint
	// LoadEndDevice loads an endpoint, and gives it the State that leads to its gateway. An endpoint that has no
	// records is returned too, but its Status is not Known.
	LoadEndDevice(id ids.Endpoint, state State) (EndDevice, error)
	// CheckNewDevice explains why no device with this ID can be created. It returns "" if one can.
	CheckNewDevice(id ids.Endpoint) (obstacle string, err error)
}

// Connection exchanges messages with the gateway.
type Connection interface {
	// Read sends a Read and reports whether it has. It cannot if the gateway has rejected all content formats. When the
	// request ends, the host calls done, unless the server itself has stopped the request.
	Read(now time.Time, r agenda.Read, done ReadHandler, fx *agenda.Effects) bool
	// StopEndDeviceRequest stops the request in progress if it is an end device's, or a Read of one instance of /25.
	StopEndDeviceRequest(now time.Time)
	// AwaitsRestart reports whether the gateway is about to restart for a firmware update.
	AwaitsRestart(now time.Time) bool
	// DropUpload discards the blocks that have arrived of an incomplete Send.
	DropUpload()
	// DecodeSend decodes the payload of a Send with the given data types, and discards the gateway's own values.
	DecodeSend(m *coap.Message, types lwm2m.Types)
}

// Reporter records alarms and events of the gateway.
type Reporter interface {
	// Record stores alarms and events.
	Record(now time.Time, r *devicetype.MappingResult, fx *agenda.Effects) error
	// MayHaveAlarm reports whether an alarm of this type may be open, or held back during maintenance.
	MayHaveAlarm(alarmType string) bool
	// ReportLoss logs that values were not stored, and raises an alarm even if the device is at its limit of alarms.
	ReportLoss(now time.Time, alarmType, text string, fx *agenda.Effects) error
}

// Role summarizes a gateway's state in its contact record, so that most messages need not read that state.
type Role struct {
	IsGateway bool
	Due       agenda.Due // how urgently the gateway must read /25 or send a request of an end device
}

// Facts describes the gateway's endpoint at one moment.
type Facts struct {
	CanBeGateway bool // the device is not an end device itself
	Registered   bool
	Suspended    bool
	Disconnected bool // the gateway's TCP connection has closed
	MayHaveSlept bool // the gateway is marked as asleep, or cannot be reached at all times
	HasRequest   bool // a request is in progress, either the gateway's or an end device's
	HasWritten   bool // an earlier event has written something since the endpoint was loaded

	Missing      bool // the alarm for the gateway's silence is raised
	LastContact  time.Time
	UsualSilence time.Duration // the longest silence that the registration lifetime allows, or 0 for no limit
}

// Registration is a part of the gateway's registration. During an event, it may be newer than Facts.
type Registration struct {
	Registered bool
	Objects    []link.Object
}

// A ReadHandler receives the end of a Read.
type ReadHandler func(now time.Time, end agenda.End, response Response, fx *agenda.Effects)

// Response interprets the end of a Read.
type Response interface {
	// Values decodes the values. It returns nil unless the Read has succeeded.
	Values(now time.Time, fx *agenda.Effects) []lwm2m.Node
	// NoteRejectedFormat reports whether the gateway has rejected the content format for the first time. The host then
	// remembers that, so the next Read asks for another format.
	NoteRejectedFormat() bool
}
