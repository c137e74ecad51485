package endpoint

import "dormouse/actors/agenda/effects"

// The effects of an event are defined in a package of their own, so that the connection and the kinds of work can add
// to them without importing this package.
type (
	// Effects is what one Handle wants done. Batch and Signposts are committed first. Only then do Sends leave, are
	// Replies called and are Notices published.
	Effects = effects.Effects
	// Send is one datagram to a device. Payload is valid until Effects.Reset.
	Send = effects.Send
	// Signpost sets or clears the routing entry that leads from an address or a Connection ID to this endpoint.
	Signpost = effects.Signpost
	// Notice reports something that has happened, for logs and metrics.
	Notice = effects.Notice
	// NoticeKind is the kind of a Notice.
	NoticeKind = effects.NoticeKind
)

// The kinds of notices. Package effects describes each of them.
const (
	Registered          = effects.Registered
	Replaced            = effects.Replaced
	Updated             = effects.Updated
	Deregistered        = effects.Deregistered
	Expired             = effects.Expired
	RegisterRefused     = effects.RegisterRefused
	UpdateRefused       = effects.UpdateRefused
	Duplicate           = effects.Duplicate
	Notified            = effects.Notified
	NotificationOld     = effects.NotificationOld
	NotificationBad     = effects.NotificationBad
	ObservationEnded    = effects.ObservationEnded
	Sent                = effects.Sent
	SendRefused         = effects.SendRefused
	SendPostponed       = effects.SendPostponed
	RequestSent         = effects.RequestSent
	RequestTimedOut     = effects.RequestTimedOut
	OperationSuccessful = effects.OperationSuccessful
	OperationFailed     = effects.OperationFailed
	OperationPending    = effects.OperationPending
	StrayMessage        = effects.StrayMessage
	ValuesFull          = effects.ValuesFull
	ReportFailed        = effects.ReportFailed
	Removed             = effects.Removed
	SessionBegun        = effects.SessionBegun
	SessionEnded        = effects.SessionEnded
	RecordRefused       = effects.RecordRefused
	AddressMoved        = effects.AddressMoved
	AddressRegained     = effects.AddressRegained
	PlainRefused        = effects.PlainRefused
	SuspendedRefused    = effects.SuspendedRefused
	Probed              = effects.Probed
	BootstrapStarted    = effects.BootstrapStarted
	BootstrapDone       = effects.BootstrapDone
	BootstrapFailed     = effects.BootstrapFailed
	BootstrapResumed    = effects.BootstrapResumed
	BootstrapRefused    = effects.BootstrapRefused
	BootstrapRejected   = effects.BootstrapRejected
)

// NoticeKinds is the number of kinds, for tables of counters.
const NoticeKinds = effects.NoticeKinds
