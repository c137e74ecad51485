package campaignwork

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign"
	"dormouse/actors/desired"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
)

// Host is what the campaigns need of the device's endpoint.
type Host interface {
	Storage
	Device
	Requests

	Operations() Operations
	Firmware() Firmware
	Profiles() Profiles
	// AskPermit sends a request to a campaign after the commit. The response arrives through Work.PermitAnswered, unless
	// it is lost.
	AskPermit(now time.Time, r campaign.PermitRequest, fx *agenda.Effects)
}

// Storage keeps the parts and claims while the endpoint is not in memory.
type Storage interface {
	ID() ids.Endpoint
	// HasParts and SetHasParts access the flag in the contact record that says whether the device has any part. Thanks
	// to the flag, devices outside campaigns need no read.
	HasParts() bool
	SetHasParts(bool)
	// ReadRecord reads a record of class wire.ClassCampaigns.
	ReadRecord(key []byte) (record []byte, found bool, err error)
	// SealParts returns the value to store for the record of the parts. ReadRecord reverses it.
	SealParts(record []byte) []byte
	// Scratch returns a buffer for encoding a record. Its contents last until the next call of the host.
	Scratch() *[]byte
	// SetTimer makes sure that the endpoint's stored timer fires no later than at.
	SetTimer(now, at time.Time, fx *agenda.Effects)
}

// Device describes the device.
type Device interface {
	// Registration reads the device's registration if necessary.
	Registration() Registration
	// Contact needs no read.
	Contact(now time.Time) Contact
	// Availability returns the fields of a PartDevice that are the same for all parts. It leaves out Asked,
	// Cell, Job and SleepsAt.
	Availability(now time.Time) PartDevice

	// OpenAlarms returns the device's open alarms, which must not be modified.
	OpenAlarms(fx *agenda.Effects) []*series.Alarm
	// TakeAlarmChanges returns the alarms that have been opened, and those whose severity has increased, since the
	// previous call.
	TakeAlarmChanges() (opened []series.Alarm, escalated []*series.Alarm)
}

// Registration holds facts from the device's registration.
type Registration struct {
	Tenant    string
	Count     uint16        // the number of the device's Registers
	Objects   []link.Object // must not be modified
	Fragments string        // those of the device's managed object, as one JSON object
}

// Contact describes the server's contact with the device.
type Contact struct {
	LastHeard time.Time
	// SleepsAt is the last moment at which the device listens after its last message, or zero if it does not sleep.
	SleepsAt time.Time
	// IsAlwaysOn is true if the device can be reached at any time, as far as the server knows.
	IsAlwaysOn bool
	// MissedRequest is true if the device counts as asleep because it has not acknowledged a request.
	MissedRequest bool
	// IsDormant is true if the server neither believes that the device listens, nor tries to reach it anyway.
	IsDormant bool
}

// Requests gives access to the requests that go to the device.
type Requests interface {
	// MayAsk reports whether a request may go to the device now, provided that no other request is in progress.
	MayAsk(now time.Time) bool
	// InProgress returns the request that is in progress, or the zero Request.
	InProgress() Request
	// Resend sends the last datagram of the request that is in progress again, unless the device may have forgotten the
	// message ID and would carry out the request twice.
	Resend(now time.Time, fx *agenda.Effects)
	// AskAgain lets requests go to an always-online device although it has missed the last one.
	AskAgain(now time.Time)
	// PrepareRead prepares a Read, and returns the function that sends it. It returns nil if no content format is left
	// to ask in. Unless the server stops the Read, the host calls ended at its end.
	PrepareRead(now time.Time, r agenda.Read, ended ReadEnded) (send func(*agenda.Effects))
}

// Request describes a request to the device, whoever has sent it.
type Request struct {
	// Key identifies the request. It is only compared.
	Key any
	// IsAcknowledged is true if the device has acknowledged the request.
	IsAcknowledged bool
	// Operation is the operation that waits for the response, or nil.
	Operation *operations.Operation
	// IsLine is true if this is the request of the operation's current line, rather than a request that follows it up.
	IsLine bool
	// Job is the firmware job that has sent the request, or nil. Step is then the job's step.
	Job  *firmware.Job
	Step firmware.Step
}

// ReadEnded takes the result of a Read that Requests.PrepareRead has prepared.
type ReadEnded func(now time.Time, result ReadResult, fx *agenda.Effects)

// ReadResult is the result of a Read.
type ReadResult struct {
	agenda.End
	Values []lwm2m.Node // without the values that do not have their resource's type
	// IsWrongFormat is true if the device has rejected the content format, so that another attempt may succeed.
	IsWrongFormat bool
}

// Operations gives access to the device's operations. Each attempt of a campaign on the device is one operation.
type Operations interface {
	agenda.Queue
	// Admit checks that a command is valid and that the queue has room for it. The error wraps agenda.ErrCommand if
	// the command is invalid.
	Admit(now time.Time, text string) error
	// Create adds an operation for an admitted command to the end of the queue.
	Create(now time.Time, c PartCommand, fx *agenda.Effects) *operations.Operation
	// AppendLines adds command lines to an operation in memory. If they are invalid, it changes nothing.
	AppendLines(now time.Time, op *operations.Operation, text string) error
	// End stops the request of an operation if it is in progress, and gives the operation its final status. The host
	// calls Work.OperationEnded before it returns.
	End(now time.Time, op *operations.Operation, s operations.Status, failure string, fx *agenda.Effects)
	// CountRestart is called at a Register. If the Register has come instead of the response to the operation's line,
	// CountRestart counts that as a missing response. op may be nil.
	CountRestart(op *operations.Operation, fx *agenda.Effects)
	// CouldStart reports whether an operation would get the next turn if its campaign did not hold it back.
	CouldStart(now time.Time, op *operations.Operation) bool
	// AwaitsWrite reports whether a line that writes or deletes has been sent, and has no result yet.
	AwaitsWrite() bool
}

// Firmware is what the campaigns need of the device's firmware job.
type Firmware interface {
	// Job returns the job, or nil if there is none. The caller must not change it.
	Job() *firmware.Job
	// PlanJob creates the job of a new operation, if the operation is an update and no other update is ahead of it.
	PlanJob(now time.Time, op *operations.Operation, fx *agenda.Effects)
	// Tell passes an event to the job. The host calls Work.JobChanged before it returns.
	Tell(now time.Time, ev firmware.Event, fx *agenda.Effects)
}

// Profiles is what the campaigns need of configuration profiles, and of the profile that the device keeps as its desired
// state.
type Profiles interface {
	// Revision reads a revision of one of the tenant's profiles.
	Revision(number int64) (r desired.Revision, found bool, err error)
	// Keep makes k the device's desired state. Writes of the operations up to lastBefore exempt no setting from it.
	Keep(now time.Time, k *desired.Kept, lastBefore ids.Operation, fx *agenda.Effects)
	// Drift describes how the device differs from its desired state. It returns "" if no difference is known.
	Drift(now time.Time) string
	// Recheck has a setting of the desired state read again, if the device has a desired state.
	Recheck(lwm2m.Path)
}
