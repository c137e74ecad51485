package firmwarework

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign"
	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/firmware/installed"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// Host is what a firmware job needs of the device's endpoint.
type Host interface {
	Storage
	Device
	Requests

	Operations() Operations
	Campaigns() Campaigns
	Installed() installed.Tracker
	// Images returns nil if the node does not support firmware updates.
	Images() Images
}

// Storage keeps the job while the endpoint is not in memory.
type Storage interface {
	ID() ids.Endpoint
	// HasJob and SetHasJob access the flag in the contact record that says whether a job is stored. Thanks to the flag,
	// devices without a job need no read.
	HasJob() bool
	SetHasJob(bool)
	// LoadJob reads the stored job. It returns nil if there is none.
	LoadJob() (*firmware.Job, error)
	// SealJob returns the record to store for a job whose URLs have credentials, or nil if the job is stored as it is.
	SealJob(*firmware.Job) []byte
	// Scratch returns a buffer for encoding a record. Its contents last until the next call of the host.
	Scratch() *[]byte
	// SetTimer makes sure that the endpoint's stored timer fires no later than at.
	SetTimer(now, at time.Time, fx *agenda.Effects)
}

// Device describes the device, and takes the consequences that a job has for the rest of the device's state.
type Device interface {
	// Facts reads the device's registration if necessary.
	Facts() Facts
	// Settings parses the device's firmware settings, with its tenant's defaults filled in.
	Settings() firmware.Settings
	// DownloadURL is firmware.Device.URL.
	DownloadURL(scheme string, t firmware.Token) string

	// RecordEvent adds an event to the device's history.
	RecordEvent(now time.Time, event devicetype.MappedEvent, fx *agenda.Effects)
	// ReplanObservations is called when the job starts or stops needing observations.
	ReplanObservations(now time.Time, fx *agenda.Effects)
	// ForgetRejectedObservations is called when the device has new firmware, which may accept other observations.
	ForgetRejectedObservations(now time.Time, fx *agenda.Effects)
	// AddInstance adds an instance to the device's object list.
	AddInstance(now time.Time, instance lwm2m.Path, fx *agenda.Effects)
	// RestartLifetime extends the registration as an Update would.
	RestartLifetime(now time.Time)
}

// Facts describe the device and its node.
type Facts struct {
	Tenant       string
	RegisteredAt time.Time       // the time of the last Register
	Objects      link.ObjectList // must not be modified
	UsualGap     time.Duration   // the usual interval between check-ins, or 0 if it is unknown
	LogsStages   bool            // the device's log level asks for an event at each stage of a job
	IsEncrypted  bool            // the device connects over DTLS or TLS
	Settings     SettingsKey

	HasDownloadCertificate bool // see firmware.Device

	Probation time.Duration // the node's verification period
	Random    func() uint32 // the node's source of randomness
}

// SettingsKey changes whenever the result of Device.Settings may have changed. It is only compared.
type SettingsKey struct {
	Fragments string // those of the device's managed object
	Defaults  any    // a pointer to the tenant's defaults
}

// Requests sends the job's requests to the device.
type Requests interface {
	// Encode converts a command line to a request, and chooses the content format as for a user's command.
	Encode(now time.Time, line command.Line) (exchange.Request, error)
	// MaxMessage returns the size of the largest message that the device's connection can carry, or 0 for no limit.
	MaxMessage() int
	// Send starts a request. It chooses a token if the message has none, and returns the message ID and the token. Unless
	// the server stops the request, the host calls Work.RequestEnded at its end.
	Send(now time.Time, r Request, message exchange.Request, fx *agenda.Effects) agenda.RequestID
	// InProgress reports whether any request to the device is in progress, and whether it is one of the job's.
	InProgress() (isAny, isOfJob bool)
	// StopRequest stops the request that is in progress, if it is one of the job's.
	StopRequest(now time.Time)
	// AskAgain lets requests go to an always-online device although it has missed the last one.
	AskAgain(now time.Time)

	// NoteRejectedFormat reports whether the response code rejects a content format that the device had not rejected
	// before. If so, Encode avoids that format from now on.
	NoteRejectedFormat(f lwm2m.Format, code coap.Code) bool
	// ReadRejections returns how often the device has recently rejected the Read of a path. CountReadRejection adds one.
	ReadRejections(now time.Time, p lwm2m.Path) agenda.BackoffCount
	CountReadRejection(now time.Time, p lwm2m.Path)
}

// Operations gives access to the device's operations, one of which the job carries out.
type Operations interface {
	agenda.Queue
	// History returns the IDs of all stored operations of the device, oldest first.
	History() ([]ids.Operation, error)
	// SetStatus changes the status in memory, and logs the change. The caller must save the operation.
	SetStatus(now time.Time, op *operations.Operation, s operations.Status, fx *agenda.Effects)
	// AnswerLine adds the result of the current line, and ends the operation after its last line. line is the zero Line
	// if the job has carried the line out.
	AnswerLine(now time.Time, op *operations.Operation, line command.Line, result command.Result, fx *agenda.Effects)
}

// Campaigns is what a job needs of the device's campaigns. A job that belongs to no campaign is never held back.
type Campaigns interface {
	// Terms returns the terms of the campaign to which an operation belongs, or nil if it belongs to none.
	Terms(ids.Operation) *campaign.Terms
	// JobStarts uses up the campaign's permit to begin.
	JobStarts(now time.Time, j *firmware.Job)
	// TakeJobPermit reports whether the job may take a step. If so, it uses up the permit that the step needs.
	TakeJobPermit(now time.Time, j *firmware.Job, s firmware.Step) bool
	// HoldsPush reports whether the job's push has lost its transfer slot, and gets no other slot for now.
	HoldsPush(now time.Time, j *firmware.Job) bool
	// JobYieldsTo reports whether the update of an operation may replace the job, which its campaign holds back.
	JobYieldsTo(*operations.Operation) bool
	// JobChanged is called after each event of the job. before is the job's previous stage.
	JobChanged(now time.Time, j *firmware.Job, before firmware.Stage)
}

// Images is the node's store of firmware images. Its methods are called after the commit, possibly on another goroutine.
// The node may drop a request, so the job repeats its requests.
type Images interface {
	// Resolve finds the image of a package. The result arrives through Work.ImageResolved.
	Resolve(firmware.ImageRequest)
	// Read fills a chunk. The result arrives through Work.ChunkRead.
	Read(*Chunk)
	// Release says that a job no longer needs its image.
	Release(firmware.Holder, firmware.Image)
}
