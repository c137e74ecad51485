package gatewaywork

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/actors/history"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// EndDevice is what this package needs of an end device's endpoint. Methods that change the end device must be called
// within Work.Visit, which then calls EndEvent. AbandonRequest and Unload are the exceptions.
type EndDevice interface {
	// Status reads nothing from the store.
	Status() Status
	// EndEvent starts the end device's next request if it has the turn, and writes what has changed.
	// lastContact is Status.LastContact from before the end device's event. Such events may be nested.
	EndEvent(now, lastContact time.Time, fx *agenda.Effects) Outcome
	// Unload is called when the end device leaves memory because it has nothing left to do.
	Unload()

	Lifecycle
	Values
	Requests
}

// Lifecycle creates, registers and deletes an end device.
type Lifecycle interface {
	// Membership may read the registration from the store.
	Membership() Membership
	// Tenant returns the tenant that the end device belongs to.
	Tenant() string

	// Create creates the records of a new end device, in the tenant of its gateway.
	Create(now time.Time, deviceID string, fx *agenda.Effects)
	// Register acts like a Register of the end device, with the parameters of the gateway's registration. If joins is
	// true, it also records that the device has joined the gateway.
	Register(now time.Time, x *gateway.Instance, place uint16, joins bool, fx *agenda.Effects)
	// Update acts like an Update of the end device, with the parameters of the gateway's registration.
	Update(now time.Time, objects []link.Object, fx *agenda.Effects)
	// Deregister ends the registration, if there is one.
	Deregister(now time.Time, why string, fx *agenda.Effects)
	// Release gives up the end device's name. Its tenant keeps its data.
	Release(now time.Time, fx *agenda.Effects)
	// Delete deletes all records of the end device, because another tenant takes its gateway's name.
	Delete(now time.Time, fx *agenda.Effects)
}

// Values stores what an end device reports.
type Values interface {
	// Types returns the data types of the end device's resources.
	Types() lwm2m.Types
	// AdmitValues explains why the values of a Send must be rejected. The reason is "" if they can be stored.
	AdmitValues(values []lwm2m.Node) (code coap.Code, reason string)
	// StoreSend stores the end device's part of a Send. If the values have waited for a Read of /25, heldSince is
	// their arrival, and via describes the message that has ended the wait. Otherwise heldSince is zero.
	StoreSend(now, heldSince time.Time, values []lwm2m.Node, via agenda.Delivery, fx *agenda.Effects)
	// StoreNotification decodes and stores a notification that has waited. m holds its payload and content format.
	StoreNotification(now time.Time, waited *gateway.Message, m *coap.Message, via agenda.Delivery, fx *agenda.Effects)
	// CheckSilence raises the alarm for a silent end device. If the gateway has been just as silent, it leaves the end
	// device Overdue instead.
	CheckSilence(now time.Time, fx *agenda.Effects)
}

// Requests follows the requests that the gateway sends for an end device.
type Requests interface {
	// OwnsToken reports whether an observation or an operation of the end device has the token.
	OwnsToken(token []byte) bool
	// TokenUse says what the end device uses one of its tokens for.
	TokenUse(token []byte) TokenUse

	// SetAsleep marks the end device as asleep or awake.
	SetAsleep(asleep bool)
	// WakeUp begins a new wake-up, in which requests that got no response are sent again.
	WakeUp()
	// EndRequest passes the end of the request in progress to the end device.
	EndRequest(now time.Time, end agenda.End, fx *agenda.Effects)
	// AbandonRequest is EndRequest for a request that the server has stopped. It writes and sends nothing.
	AbandonRequest(now time.Time, end agenda.End)
	// PostponeOperations returns the operations that are EXECUTING to PENDING.
	PostponeOperations(now time.Time, fx *agenda.Effects)
	// FailUnconfirmed fails the operation's current line, because the Device ID could not be verified. It does nothing
	// if the operation has ended, or if that line does not change the end device.
	FailUnconfirmed(now time.Time, op *operations.Operation, why string, fx *agenda.Effects)
}

// Status describes an end device's endpoint at one moment.
type Status struct {
	Known      bool         // the end device has records
	Gateway    ids.Endpoint // the gateway that its contact record names
	Registered bool
	Asleep     bool
	Overdue    bool // it has been silent for too long, but the silence may be its gateway's
	HasRequest bool // a request is in progress

	LastContact time.Time // the time of its last message
}

// Outcome is the result of an end device's event.
type Outcome struct {
	Deleted  bool              // the end device no longer has records
	Due      agenda.Due        // how urgently it wants a turn
	Recorder *history.Recorder // must be told of the commit; nil if the end device has recorded nothing
}

// Membership is what an end device's registration says about its position at the gateway.
type Membership struct {
	Registered bool
	DeviceID   string
	Prefix     string // the last prefix, if the end device has left
	Place      uint16
}

// TokenUse says what a token belongs to.
type TokenUse struct {
	Observation bool // an observation that the end device has accepted
	Query       bool // the current line of an operation, and that line does not change the end device
}
