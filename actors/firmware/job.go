package firmware

import (
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/internal/participant"
)

// Stage is the state of the machine. The numbers are stored.
type Stage uint8

// Stages. Those from Done on are verdicts.
const (
	Planned   Stage = iota // older operations go first
	Check                  // reads the version and /5/0, chooses the delivery
	Reset                  // clears an older package
	Push                   // writes blocks to /5/0/0
	Pull                   // writes /5/0/1 and watches the download
	Retry                  // pauses after a failed transfer
	Ready                  // the device has the package; Execute is next
	Install                // Execute may have arrived
	Probation              // installed; watches for a rollback
	Done
	Already // the device ran the version before
	Failed
	Cancelled
	stages
)

var stageNames = [stages]string{
	"PLANNED", "CHECK", "RESET", "PUSH", "PULL", "RETRY", "READY", "INSTALL", "PROBATION",
	"DONE", "ALREADY", "FAILED", "CANCELLED",
}

func (s Stage) String() string { return stageNames[s] }

// Job is the update of one device. Its owner sets the first block of fields,
// and may read the other exported ones.
type Job struct {
	Holder
	Package Package
	Force   bool // install a version that the device runs already
	Token   Token
	// VersionResource shows the version of the package on the device. The zero path stands for /3/0/3.
	VersionResource lwm2m.Path

	Stage   Stage
	Image   Image
	Verdict string // once it has ended

	cause participant.Cause // of the verdict; not stored
	// tookLate says that the last block was taken only when it was sent again. It is not stored: the
	// next block follows at once, and a device that has lost its place shows that again after each pause.
	tookLate bool

	step    Step      // the next request
	due     time.Time // not before; zero: at once
	sent    Sent      // the request of step, where that is a write and has left
	began   [phases]time.Time
	ended   time.Time
	waiting string // why it pauses, where the stage does not say it

	resolved     bool      // Image is what the node answered
	fetch        bool      // the node is to download a foreign URL
	imageFailing time.Time // since when the node cannot get the image

	target
	list *list // nil for a single package of object 5

	last             struct{ state, result int }
	lastRead         time.Time
	versionBefore    string
	versionNow       string
	versionInstalled string        // when the probation began
	resultBefore     int           // /5/0/5 before the transfer, or before Execute
	idle             time.Duration // awake and without progress
	registers        int           // since the transfer, the installation or the probation began
	usualGap         time.Duration // between check-ins, when the installation began; 0: not known

	touched    bool // a package on the device may be ours
	leftover   bool // an earlier job may have left a part of a push on the device
	rebooted   bool // by us
	overdue    bool // failed for silence: the device's return corrects the verdict
	resets     int  // tried in this attempt
	errors     int  // in a row
	unanswered int  // writes in a row that had to be given up
	cutOffs    int  // Reads that a Register has cut off since /5/0 was read
	executes   int  // that the device answered
	stopped    bool // cancelled after Execute: the device is not told again
	accepted   bool // the last Execute
	deferred   time.Time

	attempts    int    // transfers begun
	retries     int    // of them, those that count against maxRetries
	retried     uint16 // a bit for each result that had its one retry
	excluded    uint16 // a bit for each delivery that does not work
	lastFailure string
	result      int // /5/0/5 that made it fail
	blockSize   int

	transfer
}

// transfer is what begins anew with each attempt.
type transfer struct {
	delivery delivery
	uri      string
	uriTaken bool
	started  bool  // the device was seen in state 1
	bytes    int64 // push: confirmed; pull: served
	offered  int64 // the highest byte that the device may have taken
	ahead    int   // push: blocks behind bytes that are presumed taken
	repeated bool  // push: the block under way was offered before
	cleared  bool  // push: the device was reset since, or has shown its bytes by its state
	doubt    doubt // push
	token    string
	refusal  coap.Code // of the last write, until the next reading explains it
	rate     rate
}

// Ended reports that the job has its verdict.
func (j *Job) Ended() bool { return j.Stage >= Done }

// Succeeded reports that the device runs the package.
func (j *Job) Succeeded() bool { return j.Stage == Done || j.Stage == Already }

// Over reports that the job may be deleted. One that has ended stays while it has a
// cancelled package to clear, waits for a silent device, or must tell the next job of a
// push that broke off.
func (j *Job) Over() bool { return j.Dormant() && !j.HasLeftover() }

// Dormant reports that the job will send no more requests.
func (j *Job) Dormant() bool { return j.Ended() && j.step == None }

// Begun reports that the device has answered.
func (j *Job) Begun() bool { return !j.began[preparePhase].IsZero() }

// Cancellable reports that the device has not been told to install.
func (j *Job) Cancellable() bool { return j.Stage < Install }

// Resumes reports that the device has registered during the transfer or the installation. The restart
// that follows an accepted Execute does not count.
func (j *Job) Resumes() bool {
	if j.Stage == Install && j.accepted {
		return j.registers > 1
	}
	return j.registers > 0 && j.Stage >= Push && j.Stage <= Install
}

// NeedsImage reports that the bytes of Image must be kept.
func (j *Job) NeedsImage() bool { return j.Stage <= Install }

// Observes reports that /5/0/3 and /5/0/5 are to be observed.
func (j *Job) Observes() bool { return j.attempts > 0 && j.Stage <= Install }

// Exclusive reports a push under way. Some clients refuse all other requests
// meanwhile, or forget the transfer.
func (j *Job) Exclusive() bool { return j.Stage == Push && j.offered > 0 && !j.delivered() }

// ChangedVersion reports that the update changed the version.
func (j *Job) ChangedVersion() bool {
	return j.versionBefore != "" && j.versionNow != "" && j.versionNow != j.versionBefore
}

// Replace takes over from a job that has ended and is not over: the package that
// it left on the device is no stranger's.
func (j *Job) Replace(old *Job) {
	j.touched, j.leftover = old.touched && old.step != None && old.kind == firmwareKind, old.HasLeftover()
}

// NewLeftover makes a dormant job that tells the next one of a push that broke off.
func NewLeftover(h Holder) *Job { return &Job{Holder: h, Stage: Cancelled, leftover: true} }

// NewClearing makes a job that only resets a device after a push that broke off.
func NewClearing(h Holder, now time.Time) *Job {
	j := NewLeftover(h)
	j.step, j.began[preparePhase] = ReadObject, now
	return j
}

// OnlyClears reports a job that NewClearing made.
func (j *Job) OnlyClears() bool { return j.Operation == 0 && j.Begun() }

// delivered reports that the last byte has reached the device.
func (j *Job) delivered() bool { return j.bytes > 0 && j.bytes == j.Image.Size }

// Wake is when the job wants a Tick and a call of Next, zero for never.
func (j *Job) Wake(now time.Time) time.Time {
	limit := j.silenceLimit()
	if j.due.After(now) && (limit.IsZero() || j.due.Before(limit)) {
		return j.due
	}
	return limit
}
