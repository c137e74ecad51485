package lifecycletest

import "dormouse/internal/domain/records"

const (
	isTransient     = "a running node handles and deletes them at once"
	isForLaterWaves = "it only concerns devices that a campaign has not enrolled yet, which no fixture has"
)

// unreachable says why no fixture can leave the records of a row in the store. Their packages test their life cycles.
var unreachable = map[string]string{
	"transfers of history":             isTransient,
	"notes of dropped work":            isTransient,
	"reports to campaigns":             isTransient,
	"requests to wake devices":         isTransient,
	"reminders":                        isTransient,
	"time of the restore":              "only a restore writes it",
	"seal checks of the first release": "only the data of that release has them",
}

// logs names the rows to which any life cycle may add records, and which need not mention the devices of each party.
var logs = []string{"audit entries", "changes", "journal for backups"}

// lingering lists the rows of which a Drop leaves some records to a sweep. An update holds the bytes of its image.
var lingering = map[cell]bool{
	{records.Delete, "bytes of files"}:       true,
	{records.RemoveTenant, "bytes of files"}: true,
}

// unobservable says why the records end up the same if an action is disabled. For a hook, it names the first row.
var unobservable = map[cell]string{
	{records.Delete, "reports to campaigns"}:        isForLaterWaves,
	{records.Release, "reports to campaigns"}:       isForLaterWaves,
	{records.Move, "reports to campaigns"}:          isForLaterWaves,
	{records.Release, "transfers of history"}:       "it only finishes an interrupted move",
	{records.Takeover, "secrets of sessions"}:       "the release has ended the sessions",
	{records.Move, "handshakes"}:                    "it only concerns devices with certificates, which no fixture has",
	{records.Move, "states of alarm rules"}:         "the periodic scan of the devices also ends the rules of a former tenant",
	{records.Recover, "cut-offs"}:                   "it only concerns a cluster that has lost the cut-off",
	{records.Restore, "bootstraps"}:                 "it only concerns a bootstrap that is in progress during the backup",
	{records.Restore, "jobs of connector devices"}:  "it only concerns an import that is in progress during the backup",
	{records.Restore, "requests to wake devices"}:   "it only concerns a call that is about to be made during the backup",
	{records.RemoveTenant, "progress of schedules"}: "a shard's leader also deletes the progress of a schedule that has no definition",
	{records.RemoveTenant, "values for decoders"}:   "these records have gone with the tenant's devices",
	{records.RemoveTenant, "definitions"}:           "it only keeps a running subscription from creating its readers again",
}
