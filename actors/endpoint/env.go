package endpoint

import (
	"encoding/binary"
	"errors"
	"sync/atomic"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/alarmrule"
	"dormouse/actors/changelog"
	"dormouse/actors/conn"
	"dormouse/actors/decoding"
	"dormouse/actors/desired"
	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/actors/observe"
	"dormouse/actors/operations"
	"dormouse/actors/overload"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/records"
)

// Errors that events are answered with.
var (
	ErrNotFound = agenda.ErrNotFound
	ErrQueue    = errors.New("the device's operation queue is full")
	ErrFull     = errors.New("the disk is full")
	ErrBusy     = agenda.ErrBusy
	ErrClosed   = errors.New("the node is stopping")
	ErrCommand  = agenda.ErrCommand
	ErrFragment = errors.New("malformed fragment")
	ErrStatus   = agenda.ErrStatus

	// ErrElsewhere is the answer where this node does not lead the shard. To an
	// event that was admitted it leaves open whether the effect is committed.
	ErrElsewhere = errors.New("the shard belongs to another node")
	// ErrMoved is the answer where that became so before anything was written:
	// nothing was done, and another node may be asked.
	ErrMoved = errors.New("the shard has moved to another node")
)

// Config is what all endpoints of a node obey.
type Config struct {
	// AcceptUnknown lets devices register that nobody announced.
	AcceptUnknown bool
	// UnknownTenant is whose they are then; "" is management.
	UnknownTenant string
	// AwakeTime is how long a device listens after its last message, where
	// neither its settings nor its registration say: negative means 93 s in
	// queue mode and for ever otherwise; 0 means for ever.
	AwakeTime time.Duration
	// RequestTimeout is how long an answer may take; a device's own setting
	// counts up to MaxRequestTimeout.
	RequestTimeout, MaxRequestTimeout time.Duration
	// LifetimeGrace is added to a registration's lifetime.
	LifetimeGrace time.Duration
	// MaxPending caps the operations per wake-up that were delivered once
	// and are back in PENDING.
	MaxPending int
	// MaxQueued bounds the active operations of a device.
	MaxQueued int
	// ReadAfterRegister: what a device says of itself is read then (basics).
	ReadAfterRegister bool
	// StarvedAfter fails operations that are EXECUTING for longer; 0 never.
	StarvedAfter time.Duration
	// FirmwareProbation is how long a device is watched after an update; 0: not at all.
	FirmwareProbation time.Duration
	// RepairEvery is the least time between two repairs of a kept profile; 0: a day.
	RepairEvery time.Duration
	// ServerKnown: bootstrap knows the server of devices whose registration names none.
	ServerKnown bool
	// PlainBootstrapAlways gives every device's keys to any client that asks for them by plain bootstrap.
	PlainBootstrapAlways bool
	// Off and Bootstrap are as those of provision.Rules.
	Off       provision.Listeners
	Bootstrap []string
	// Profiles are the object lists that a 1.2 device may name by `pid`.
	Profiles map[string]link.ObjectList
}

// Env is what the endpoints of a node share. It is not changed after start, but by
// Change.
type Env struct {
	nodeenv.Base

	// Records says what each life cycle does with each kind of record.
	Records records.Table

	Config Config // at the start
	Model  *model.Registry
	Random func() uint32 // safe for concurrent use, unpredictable
	Audit  session.Audit // of sealed records; nil: none

	// Suspended are the tenants whose devices are refused, by the names that records
	// have for them. It is asked with every message: nil, or an empty answer, costs
	// nothing. Quota reports that a tenant may have a device more, or takes note that it
	// has; nil: each may. Both are called concurrently and must not block.
	Suspended func() map[string]bool
	Quota     func(tenant string, has bool) bool

	// CheckProof says why a session with a certificate or raw key must end, or "" if it may go on. An
	// error means that it cannot tell. It is called with each message of such a session,
	// concurrently, and must not block; nil: all such sessions end.
	CheckProof func(now time.Time, proof []byte) (why string, err error)

	// Files brings the bytes of a file: a *File is posted to the endpoint that asked. It is
	// called concurrently and must not block; nil: there are no files.
	Files func(FileRequest)
	// Firmware serves firmware jobs; nil: there are no updates.
	Firmware FirmwareHost
	// HasDownloadCertificate is true if downloads over https use a certificate that the operator has supplied.
	HasDownloadCertificate bool
	// AskPermit asks a campaign for a permit: a *PermitAnswered is posted to the endpoint. It is
	// called after the commit, concurrently, and must not block. A question may be dropped, because
	// the endpoint asks again. nil: nothing is permitted.
	AskPermit func(PermitAsk)
	// CampaignPaused is for those who explain why an operation waits. It may block, so no endpoint
	// calls it. known is false if the campaign cannot be read; nil: none can.
	CampaignPaused func(tenant string, campaign int64) (paused, known bool)
	// Protocols are the device protocols in force for a tenant, by the name that records
	// have for it; nil: those built in, with the types of Model. It is called concurrently
	// and must not block.
	Protocols func(tenant string) *devicetype.Set
	// ProtocolsChanged is the last time at which those of any tenant may have changed; nil:
	// never. It is called with each message, concurrently, and must not block.
	ProtocolsChanged func(now time.Time) time.Time
	// Oldest is how old data of a tenant may be, by the name that records have for it: what
	// a device says of times before gets the server's time. nil: any age. It must not block.
	Oldest func(tenant string) time.Time
	// Ages narrows Oldest for each measurement, event and alarm of a device; nil: it does not.
	// It must not block.
	Ages func(tenant string, device ids.Object) Ages

	// FindFormerFacts returns the committed facts of the devices and groups whose facts a batch changes. It may be nil.
	FindFormerFacts func(ids.Shard, *wire.Batch) []changelog.Former
	// AlarmRules are those of a tenant, by the name that records have for it; nil: none has any. It is
	// called with each message that has values, concurrently, and must not block.
	AlarmRules func(now time.Time, tenant string) *alarmrule.Set
	// Groups reads those that hold a device directly. It is asked only for a rule that names a group.
	Groups func(ids.Object) ([]ids.Object, error)

	// After are the commands that a tenant has run on each device after a Register, "" for
	// none, by the name that records have for it; nil: none. It must not block.
	After func(tenant string) string

	// Revision returns a revision of a tenant's profile. It is asked when a device joins a campaign
	// for that profile, and may read the store.
	Revision func(tenant string, number int64) (r desired.Revision, found bool, err error)

	// KeepsStarved reports that a tenant has switched the sweep of starved operations off. It
	// is asked only when one has starved, and may read the store; nil: no tenant has.
	KeepsStarved func(tenant string) bool

	// Defaults are those of a tenant, by the name that records have for it. It may be nil and
	// return nil, for none. It must not block.
	Defaults func(tenant string) *Defaults

	// Decode says that values wait for decoders in a shard. It is called concurrently and
	// must not block; nil: nobody sends them.
	Decode func(ids.Shard)
	// DecodesInside reports that a tenant's decoder is a script, or built in. It may read the store; nil: none is.
	DecodesInside func(tenant, decoder string) bool

	// Logged says that a shard has committed a row of so many bytes to a tenant's log of changes.
	// It is called concurrently and must not block; nil: nobody reads the logs.
	Logged func(shard ids.Shard, tenant string, bytes int)

	// Download takes a request for firmware that came over DTLS: a *DownloadAnswer is posted
	// to the endpoint. It is called concurrently and must not block; nil: nobody answers.
	Download func(DownloadClient, *coap.Message)
	// EST takes a request of EST: an *ESTAnswer is posted for it. It must not block. Nil drops them.
	EST func(ESTRequest)

	// LastBackupBegan returns when the last successful backup began, or the zero time. It is asked only while a new
	// bootstrap key is waiting, and may read the store; nil: there is no backup.
	LastBackupBegan func() time.Time

	// Tracer keeps what is said with devices that are recorded; nil: nobody does.
	Tracer Tracer

	// NodeUpSince returns when a node of the cluster last came up, or the zero time. It must not block, and may be nil.
	NodeUpSince func(ids.Node) time.Time

	// Backlog is the measure of package overload. It is called concurrently and must not
	// block; nil: there is none.
	Backlog func() int
	// WaitingHandshakes returns the number of devices that are waiting for their handshake to begin. It is called
	// concurrently, must not block, and may be nil.
	WaitingHandshakes func() int

	changed atomic.Pointer[Config]
	eras    atomic.Uint32
}

// Settings are those in force; they must not be changed.
func (e *Env) Settings() *Config {
	if c := e.changed.Load(); c != nil {
		return c
	}
	return &e.Config
}

// Change puts other settings into force, for what endpoints do from then on. It may
// be called at any time.
func (e *Env) Change(c Config) { e.changed.Store(&c) }

// ModelOf are the definitions of objects that hold for a tenant's devices.
func (e *Env) ModelOf(tenant string) *model.Registry {
	if e.Protocols != nil {
		return e.Protocols(tenant).Registry()
	}
	return e.Model
}

// Shard is what the endpoints of one shard share; one goroutine owns it.
type Shard struct {
	Env *Env
	ID  ids.Shard
	Era uint32 // of this leadership, and of no other in the life of the process

	lastList listCache

	// Contact reads the contact record of an endpoint. Whoever runs the shard may put a cache here.
	Contact func(ids.Endpoint) (record []byte, found bool, err error)
	// BorrowContact is like Contact, but its result is valid only until the shard reads or writes another
	// record. It may be nil.
	BorrowContact func(ids.Endpoint) (record []byte, found bool, err error)
	// SessionSecret reads an endpoint's record of wire.ClassSecret. Its result is borrowed in the same way.
	SessionSecret func(ids.Endpoint) (record []byte, found bool, err error)

	// Template returns what Endpoint.Template last said, or 0 if the registration or a last value of
	// that endpoint was written since. It may always return 0, or be nil.
	Template  func(ids.Endpoint) uint64
	templates templates
	// NoteTemplate takes Endpoint.Template of an end device that leaves its gateway's memory. It may be nil.
	NoteTemplate func(ids.Endpoint, uint64)
	// TemplateMissed is called when an endpoint reads its registration for want of a template.
	// It may call ScanTemplates, or be nil.
	TemplateMissed func()
	// ScanValues reads all last values of an endpoint that will need them again. Whoever runs the shard
	// may put a cache here.
	ScanValues func(ids.Endpoint, func(key, value []byte)) error
	// Registrations may be nil.
	Registrations RegistrationCache
	// Postponed is told of each endpoint that needs the event ResumeRequests once the load has fallen. It may be nil.
	Postponed func(ids.Endpoint)

	// Log adds changes to the batches of the shard, for data out.
	Log changelog.Writer
	// Timeline adds the entries of the time index to the batches of the shard.
	Timeline history.TimelineWriter

	// Served is kept by whoever runs the shard: Resume, Note and Mark.
	Served  Served
	resumed time.Time // when this node began to serve the shard

	data    *history.Keeper
	room    *decoding.Room
	mapped  devicetype.MappingResult // scratch
	message history.Message          // scratch
	device  *mappedDevice            // scratch
	reader  reader                   // scratch
	flags   flagCache

	connScratch conn.Scratch
	meter       trafficMeter
	diaries     diaryWriter
	renewals    observe.RenewalPacer

	effects  *Effects  // of the event that is being handled, nil between events
	resuming *Endpoint // the endpoint that is handling ResumeRequests, nil for none

	spread overload.Spread

	lastOperation ids.Operation
	scratch       []byte // of save
	uploads       int    // bytes of bodies that are not whole

	file          *File // the one that has come, while its event is handled
	interruptions interruptions

	backlogs int      // that the endpoints are storing
	storing  *backlog // the one whose part is being stored in this call, nil for none

	// earlierArrival is when the data that this call is storing arrived, if it has waited. Otherwise it is zero.
	earlierArrival time.Time

	lostRests map[ids.Endpoint]ids.Token // observations whose long notification is not stored: storeRest
}

// NewShard reads the highest operation ID of the shard, and what its log of changes is to hold.
func NewShard(env *Env, id ids.Shard) (*Shard, error) {
	s := &Shard{Env: env, ID: id, Era: env.eras.Add(1), Timeline: history.TimelineWriter{State: env.State, Shard: id}}
	s.Log.KeepsFormerFacts = s.keepsFormerFacts
	s.Contact = func(e ids.Endpoint) ([]byte, bool, error) {
		return s.Env.State.Get(id, wire.ClassContact, wire.EndpointKey(e), nil)
	}
	s.SessionSecret = func(e ids.Endpoint) ([]byte, bool, error) {
		return s.Env.State.Get(id, wire.ClassSecret, wire.EndpointKey(e), nil)
	}
	err := env.State.Scan(id, wire.ClassOperation, nil, nil, true, func(key, _ []byte) bool {
		if len(key) == 8 {
			s.lastOperation = ids.Operation(binary.BigEndian.Uint64(key))
		}
		return false
	})
	if err != nil {
		return s, err
	}
	indexed, err := operations.LastIndexed(env.State, id)
	if err != nil {
		return s, err
	}
	s.lastOperation = max(s.lastOperation, indexed)
	shardDiary, err := ReadShardDiary(env.State, id)
	if err != nil {
		return s, err
	}
	s.SetHoursCopied(shardDiary.HoursCopied)
	if err := s.Data().LoadCutoffs(); err != nil {
		return s, err
	}
	return s, s.Log.Load(env.State, id)
}

// FinishBatch adds what is derived from the writes of a batch: the rows of the log of changes, and the entries of
// the time index. Whoever runs the shard calls it before proposing the batch.
func (s *Shard) FinishBatch(b *wire.Batch, now time.Time) {
	if s.Log.HasReaders() && s.keepsFormerFacts() {
		s.Log.MakeDatedRows(b, now, s.Env.Full, s.Env.FindFormerFacts(s.ID, b))
	} else {
		s.Log.MakeRows(b, now, s.Env.Full)
	}
	s.Timeline.Index(b)
}

func (s *Shard) keepsFormerFacts() bool {
	return s.Env.FindFormerFacts != nil && s.Env.FormatLevel() >= format.Ninth
}

// SettleLog tells the log of changes, and Env.Logged, the outcome of a batch that has passed
// FinishBatch. Whoever runs the shard calls both for each batch.
func (s *Shard) SettleLog(b *wire.Batch, failed error) {
	s.Log.Settle(b, failed, func(tenant string, bytes int) {
		if s.Env.Logged != nil {
			s.Env.Logged(s.ID, tenant, bytes)
		}
	})
}

// Data is what the recorders of the shard share.
func (s *Shard) Data() *history.Keeper {
	if s.data == nil {
		s.data = &history.Keeper{State: s.state(), Shard: s.ID}
	}
	return s.data
}

// Decoding is the values of the shard that wait for decoders.
func (s *Shard) Decoding() *decoding.Room {
	if s.room == nil {
		s.room = &decoding.Room{State: s.state(), Shard: s.ID, Shards: s.Env.Shards}
	}
	return s.room
}

// ForgetLost has the values for decoders counted anew where a change of them was not committed.
func (s *Shard) ForgetLost(failed error) {
	if failed != nil {
		s.Decoding().Forget()
	}
}

// NextOperation is the ID of an operation that is made now.
func (s *Shard) NextOperation(now time.Time) ids.Operation { return s.nextOperation(now) }

func (s *Shard) nextOperation(now time.Time) ids.Operation {
	s.lastOperation = ids.NextOperation(s.ID, s.Env.IDTime(now), s.lastOperation)
	return s.lastOperation
}

// OperationView is an operation as it stands; it is a copy.
type OperationView = operations.Operation
