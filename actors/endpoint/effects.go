package endpoint

import "dormouse/actors/agenda"

// The effects of an event are defined in a package of their own, so that the connection and the kinds of work can add
// to them without importing this package.
type (
	// Effects is what one Handle wants done. Batch and Signposts are committed first. Only then do Sends leave, are
	// Replies called and are Notices published.
	Effects = agenda.Effects
	// Send is one datagram to a device. Payload is valid until Effects.Reset.
	Send = agenda.Send
	// Signpost sets or clears the routing entry that leads from an address or a Connection ID to this endpoint.
	Signpost = agenda.Signpost
	// Notice reports something that has happened, for logs and metrics.
	Notice = agenda.Notice
	// NoticeKind is the kind of a Notice.
	NoticeKind = agenda.NoticeKind
)

// The kinds of notices. Package agenda describes each of them.
const (
	Registered          = agenda.DeviceRegistered
	Replaced            = agenda.Replaced
	Updated             = agenda.Updated
	Deregistered        = agenda.Deregistered
	Expired             = agenda.Expired
	RegisterRefused     = agenda.RegisterRefused
	UpdateRefused       = agenda.UpdateRefused
	Duplicate           = agenda.Duplicate
	Notified            = agenda.Notified
	NotificationOld     = agenda.NotificationOld
	NotificationBad     = agenda.NotificationBad
	ObservationEnded    = agenda.ObservationEnded
	Sent                = agenda.Sent
	SendRefused         = agenda.SendRefused
	SendPostponed       = agenda.SendPostponed
	RequestSent         = agenda.RequestSent
	RequestTimedOut     = agenda.RequestTimedOut
	OperationSuccessful = agenda.OperationSuccessful
	OperationFailed     = agenda.OperationFailed
	OperationPending    = agenda.OperationPending
	StrayMessage        = agenda.StrayMessage
	ValuesFull          = agenda.ValuesFull
	ReportFailed        = agenda.ReportFailed
	Removed             = agenda.Removed
	SessionBegun        = agenda.SessionBegun
	SessionEnded        = agenda.SessionEnded
	RecordRefused       = agenda.RecordRefused
	AddressMoved        = agenda.AddressMoved
	AddressRegained     = agenda.AddressRegained
	PlainRefused        = agenda.PlainRefused
	SuspendedRefused    = agenda.SuspendedRefused
	Probed              = agenda.Probed
	BootstrapStarted    = agenda.BootstrapStarted
	BootstrapDone       = agenda.BootstrapDone
	BootstrapFailed     = agenda.BootstrapFailed
	BootstrapResumed    = agenda.BootstrapResumed
	BootstrapRefused    = agenda.BootstrapRefused
	BootstrapRejected   = agenda.BootstrapRejected
)

// NoticeKinds is the number of kinds, for tables of counters.
const NoticeKinds = agenda.NoticeKinds
