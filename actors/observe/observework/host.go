package observework

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/provision"
)

// Host is what the work needs of the device's endpoint.
type Host interface {
	Records
	Scheduler
	Planner
	Requester
	Receiver
}

// Records gives access to the work's part of the device's two records.
type Records interface {
	// Status returns facts that are always in memory.
	Status() Status
	// RefreshStatus brings Status up to date with the registration record. The endpoint also does that by itself, before
	// it chooses a request and before it writes the contact record.
	RefreshStatus()
	// Marks returns the marks in the contact record. Mark i belongs to observation i, but the list may be shorter than
	// the list of observations. Call MarksChanged after a change.
	Marks() *[]observe.Mark
	MarksChanged()

	// Record returns a view of the registration record, and reads that record if it is not in memory. Code that runs for
	// every message must therefore decide by Status and Marks whether to call it. Call RecordChanged after a change.
	Record() Record
	RecordChanged()
	// Learned returns Record.History and Record.DefaultPeriods for a change. Most devices have neither, so the first call
	// allocates them.
	Learned() (*AutoHistory, *observe.RenewalDefaults)
}

// Status is what the work can know about a device without reading its registration record.
type Status struct {
	Registered    bool
	HasPending    bool      // the stored result of Work.HasPending
	Asleep        bool      // a request has timed out since the device's last message
	IsEndDevice   bool      // the device is behind a gateway
	IsOnStream    bool      // the device has last used TCP or TLS
	RecordChanged bool      // the current event has changed the registration record
	LastContact   time.Time // the time of the device's last message
	Serving       time.Time // when this node started serving the device's shard
}

// Scheduler knows when the device can be reached, and has the work called again at a later time.
type Scheduler interface {
	Reach(now time.Time) Reach
	// Suspended reports whether the device or its tenant is suspended.
	Suspended() bool
	// SetTimer makes sure that the endpoint's stored timer fires no later than at.
	SetTimer(now, at time.Time, fx *agenda.Effects)
	// AskAgain lets requests go to an always-online device although it has missed the last one.
	AskAgain(now time.Time)
}

// Reach says when a device listens. For an end device, all fields but Awake describe its gateway.
type Reach struct {
	Awake        bool          // the device is believed to be listening now
	AlwaysOnline bool          // the device never sleeps, and requests can be sent to it
	Heard        time.Time     // the time of the last message
	Window       time.Duration // how long the device stays awake after a message; 0 if it never sleeps
	// Pacer is nil unless the device is not in queue mode, never sleeps, and has a DTLS session or an open connection.
	Pacer *observe.RenewalPacer
}

// Planner provides the input of the plan, and takes the alarms about what the plan cannot achieve.
type Planner interface {
	// Targets returns the resources that device types and alarm rules have marked for observation, and the extra paths
	// that other kinds of work want observed.
	Targets(now time.Time, fx *agenda.Effects) (marked []devicetype.Marked, extra []lwm2m.Path)
	// ConfiguredPeriods reads the notification periods from the device's configuration.
	ConfiguredPeriods() Periods
	// RecordAlarms raises and clears alarms of the device.
	RecordAlarms(now time.Time, alarms []devicetype.MappedAlarm, fx *agenda.Effects) error
}

// Periods are the default pmin and pmax that an operator has configured for a device.
type Periods struct {
	Min, Max provision.Optional[time.Duration]
}

// Requester sends requests to the device.
type Requester interface {
	// Device returns what is needed to build a request for the device.
	Device(now time.Time) *command.Device
	// NoteRejectedFormat remembers a content format if code says that the device has rejected it. It reports whether
	// that is new, so that another format is worth a try.
	NoteRejectedFormat(f lwm2m.Format, code coap.Code) bool

	// RandomToken returns a token that nobody can guess. NewToken also makes sure that no observation has the token.
	RandomToken() ids.Token
	NewToken() ids.Token

	// Send starts a request with the given token. The endpoint calls one method of task when the request ends.
	Send(now time.Time, request exchange.Request, token ids.Token, task Task, fx *agenda.Effects)
	// Read is Send for a Read of p whose values are not stored. It returns false if no such request can be built.
	Read(now time.Time, p lwm2m.Path, task Task, fx *agenda.Effects) bool
	// InFlight returns the task of the request that Send has started, and the time at which it did. The task is nil if no
	// such request is in progress.
	InFlight() (task Task, since time.Time)
}

// Receiver handles the values of observations. An index i refers to Record.Observations.
type Receiver interface {
	// IsDiskFull reports whether notifications are currently left unacknowledged for lack of space.
	IsDiskFull() bool
	// StoreResponse stores the values in the response to the request for observation i.
	StoreResponse(now time.Time, i int, response *coap.Message, via agenda.Delivery, fx *agenda.Effects)
	// ValueRefused drops last known values if the error code says that the device no longer offers them.
	ValueRefused(paths []lwm2m.Path, code coap.Code, fx *agenda.Effects)
	// DropBlocks stops fetching the remaining blocks of the last notification of observation i, and reports its loss.
	DropBlocks(now time.Time, i int)
	// Removed reports that observation i has been removed, so that the indexes of the later ones have decreased.
	Removed(i int)
}
