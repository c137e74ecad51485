package firmware

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/msgcode"
)

// Stage is the state of a job's state machine. The values are stored, so they must not change.
type Stage uint8

// The stages of a job. Done and the stages after it are final outcomes.
const (
	Planned   Stage = iota // waits for older operations
	Check                  // reads the version and /5/0, chooses the delivery
	Reset                  // clears an older package
	Push                   // writes blocks to /5/0/0
	Pull                   // writes /5/0/1 and watches the download
	Retry                  // pauses after a failed transfer
	Ready                  // the device has the package; Execute is next
	Install                // Execute may have arrived
	Probation              // installed; watches for a rollback
	Done
	Already // the device already ran the requested version
	Failed
	Cancelled
	stages
)

var stageNames = [stages]string{
	"PLANNED", "CHECK", "RESET", "PUSH", "PULL", "RETRY", "READY", "INSTALL", "PROBATION",
	"DONE", "ALREADY", "FAILED", "CANCELLED",
}

func (s Stage) String() string { return stageNames[s] }

// Job is the state of one device's firmware or software update. The code that creates and drives the job sets
// the first block of fields, and may read the other exported fields.
type Job struct {
	Holder
	Package Package
	Force   bool // install even if the device already runs this version
	Token   Token
	// Sealed is the encrypted form of the job's URLs, if the job has them only with redacted credentials.
	Sealed []byte
	// VersionResource is the resource in which the device reports the package's version. The zero path
	// means /3/0/3.
	VersionResource lwm2m.Path

	Stage   Stage
	Image   Image
	Verdict string // describes the outcome once the job has ended

	cause campaign.Cause // cause of the outcome; not stored
	// tookLate is true if the device accepted the previous block only after it was sent again. A 5.03 response to the
	// next block then suggests that the device has lost its position in the image. The field is not stored, because the
	// next block follows immediately, and such a device behaves the same way after every pause.
	tookLate bool

	step    Step      // the next request
	due     time.Time // earliest time to send step; zero means immediately
	sent    Sent      // the outstanding request, if step is a write that has been sent
	began   [phases]time.Time
	ended   time.Time
	waiting string // why the job is pausing, if the stage does not explain it

	resolved     bool      // the node has resolved the package URL to Image
	fetch        bool      // the node must download the package from an external URL
	imageFailing time.Time // since when the node has been unable to get the image

	target
	list *list // nil for a single package of object 5

	last             struct{ state, result int }
	lastRead         time.Time
	versionBefore    string
	versionNow       string
	versionInstalled string        // the version at the start of the verification period
	resultBefore     int           // /5/0/5 before the transfer, or before Execute
	idle             time.Duration // time that the device has been awake without progress
	registers        int           // Registers since the transfer, installation or verification period began
	usualGap         time.Duration // check-in interval when the installation began; 0 if unknown

	touched    bool // a package on the device may have come from this job
	leftover   bool // an earlier job may have left a partial push on the device
	rebooted   bool // the job has used its one reboot
	overdue    bool // failed because of silence; the device's return corrects the outcome
	resets     int  // resets tried in this attempt
	errors     int  // consecutive errors
	unanswered int  // consecutive writes that were abandoned without a response
	cutOffs    int  // Reads interrupted by a Register since /5/0 was last read
	executes   int  // Execute requests to which the device responded
	stopped    bool // cancelled after Execute, so Execute must not be repeated
	accepted   bool // the device accepted the last Execute
	deferred   time.Time

	attempts    int    // transfers begun
	retries     int    // the attempts that count against maxRetries
	retried     uint16 // a bit for each result code that has used its single retry
	excluded    uint16 // a bit for each delivery method that has failed
	lastFailure failure
	result      int // the /5/0/5 value that caused the failure
	blockSize   int

	transfer
}

// transfer holds the state of one attempt to deliver the package. It is reset for each attempt.
type transfer struct {
	delivery delivery
	uri      string
	uriTaken bool
	started  bool  // the device was seen in state 1
	bytes    int64 // bytes that the device confirmed (push) or that a node served (pull)
	offered  int64 // the highest offset up to which the device may have received the image
	ahead    int   // push: unconfirmed blocks after bytes that are presumed received
	repeated bool  // push: the current block has been sent before
	cleared  bool  // push: the device has since been reset, or its state shows that it has data
	doubt    doubt // push: what the device must still prove after an interruption
	token    string
	refusal  coap.Code // error code of the last write, until the next reading explains it
	rate     rate
}

// Ended reports whether the job has reached a final outcome.
func (j *Job) Ended() bool { return j.Stage >= Done }

// Succeeded reports whether the job has ended with the device running the requested package.
func (j *Job) Succeeded() bool { return j.Stage == Done || j.Stage == Already }

// Over reports whether the update job is completely finished, so that its stored record may be deleted.
//
// This can be later than the job's outcome. The job may still have to clear a cancelled package, wait for a silent
// device, or remember a partial image for the next job.
func (j *Job) Over() bool { return j.Dormant() && !j.HasLeftover() }

// Dormant reports whether the job has ended and will send no more requests.
func (j *Job) Dormant() bool { return j.Ended() && j.step == None }

// Begun reports whether the device has responded to at least one of the job's requests.
func (j *Job) Begun() bool { return !j.began[preparePhase].IsZero() }

// Cancellable reports whether the job can still be cancelled. It is too late once the device has been told to install a
// package or to uninstall its old version.
func (j *Job) Cancellable() bool { return j.isBeforeInstall() && !j.MadeWay() }

func (j *Job) isBeforeInstall() bool { return j.Stage < Install }

// Resumes reports whether the device interrupted the transfer or the installation by registering again, so that the
// update must now resume.
func (j *Job) Resumes() bool {
	// The first Register after an accepted Execute does not count, because the device is expected to restart then.
	if j.Stage == Install && j.accepted {
		return j.registers > 1
	}
	return j.registers > 0 && j.Stage >= Push && j.Stage <= Install
}

// NeedsImage reports whether the content of j.Image must still be kept, which is the case until the
// installation has finished.
func (j *Job) NeedsImage() bool { return j.Stage <= Install }

// Observes reports whether the server should subscribe to changes of the device's update state and result. This is
// needed from the first transfer until the installation has finished.
func (j *Job) Observes() bool { return j.attempts > 0 && j.Stage <= Install }

// Exclusive reports whether the server is in the middle of writing an image to the device. No other request should be
// sent meanwhile, because some devices would reject it or forget the transfer.
func (j *Job) Exclusive() bool { return j.Stage == Push && j.offered > 0 && !j.delivered() }

// ChangedVersion reports whether the device's version is known both before and after the update, and
// has changed.
func (j *Job) ChangedVersion() bool {
	return j.versionBefore != "" && j.versionNow != "" && j.versionNow != j.versionBefore
}

// Replace makes j responsible for clearing any package or partial image that the device's previous update job left
// behind. The previous job must have ended.
func (j *Job) Replace(old *Job) {
	j.touched, j.leftover = old.touched && old.step != None && old.kind == firmwareKind, old.HasLeftover()
}

// NewLeftover returns a placeholder job that sends no requests. It only records, for the device's next
// update, that an interrupted push may have left part of an image on the device.
func NewLeftover(h Holder) *Job { return &Job{Holder: h, Stage: Cancelled, leftover: true} }

// NewClearing returns a job that only resets the device's firmware object after an interrupted push.
func NewClearing(h Holder, now time.Time) *Job {
	j := NewLeftover(h)
	j.step = ReadObject
	j.began[preparePhase] = now
	return j
}

// OnlyClears reports whether the job's only purpose is to clear a partial firmware image from the device. [NewClearing]
// creates such jobs.
func (j *Job) OnlyClears() bool { return j.Operation == 0 && j.Begun() && !j.isFollowUp() }

// delivered reports whether the whole image has been transferred to the device.
func (j *Job) delivered() bool { return j.bytes > 0 && j.bytes == j.Image.Size }

// Wake returns when the job's timer should next fire, or the zero time if it needs no timer. At that time, the caller
// delivers a [Tick] event and calls [Job.Next].
func (j *Job) Wake(now time.Time) time.Time {
	limit := j.silenceLimit()
	if j.due.After(now) && (limit.IsZero() || j.due.Before(limit)) {
		return j.due
	}
	return limit
}

// failure describes why a job had to restart a step. text is shown to users. code is set only for the reasons that the
// job itself needs to recognize later.
type failure struct {
	code msgcode.Code
	text string
}

func failureOf(code msgcode.Code) failure { return failure{code, code.Text()} }

// CorrectClock adjusts the job's timestamps after the server's clock was found to be ahead. The callback receives
// pointers to the timestamps and changes the affected ones in place.
func (j *Job) CorrectClock(correct func(...*time.Time)) {
	correct(&j.due, &j.ended, &j.imageFailing, &j.lastRead, &j.deferred)
	for i := range j.began {
		correct(&j.began[i])
	}
}
