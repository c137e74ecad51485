package doctor

import (
	"fmt"
	"strings"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/ops/sealkeys"
)

// checkUpgrade adds a finding if an upgrade is unfinished: the nodes run different builds, or the new data
// format level has not been finalized. It compares builds by their commit. If some node sent no report, it
// compares the nodes' format levels instead. It returns the summary to show if there are no findings.
func (e *exam) checkUpgrade() string {
	programs := groups{}
	for _, n := range e.members {
		program := "a release with format levels " + n.Formats
		if len(e.reported) == len(e.members) {
			program = n.Report.Program
		}
		programs[program] = append(programs[program], n.Name)
	}
	switch f := e.Format; {
	case len(programs) > 1:
		e.add(warning, "mixed_programs", "An upgrade is not finished: "+programs.describe("run{s}")+".",
			"Restart the nodes that still run the older release with the newer release, one node at a time.")
	case f.Level == 0:
		e.add(unchecked, "not_asked", "The format level was not checked because the node could not read it.", "Read the node's log, or query another node with --api.")
	case f.Upgrading || f.Next > 0:
		cure := "Make a backup, then run dormouse members finalize. After that, you cannot return to the earlier release."
		if f.Next == 0 {
			cure = "First: " + strings.TrimSuffix(f.Waits, ".") + ". " + cure
		}
		if at, err := time.Parse(time.RFC3339, f.RisesAt); err == nil {
			cure += " Otherwise, the cluster finalizes the upgrade automatically on " + moment(at) + "."
		}
		e.add(warning, "not_finalized", fmt.Sprintf("An upgrade has not been finalized: the cluster still writes format level %d, so new features are not available yet.", f.Level), cure)
	case len(e.members) > 0 && len(e.reported) == len(e.members):
		return fmt.Sprintf("No upgrade is in progress. The program version is %s, and the format level is %d.", e.members[0].Report.Program, f.Level)
	}
	return ""
}

// Backup holds the facts that are needed to decide whether a backup is overdue, or the next one is at risk.
type Backup struct {
	Last    time.Time // when the last backup was saved; zero if none is known
	Founded time.Time // when the cluster was created; zero if unknown
	WasSent bool      // a node has sent a backup, which need not have been successful

	// LacksErasures says that an archive knows erasures which a restore has undone.
	LacksErasures bool

	// Token is the API token that made the last backup, or nil. A token that has been removed has only its ID.
	Token *access.Token
}

const (
	// maxBackupAge is the age of the last backup that causes a warning. It allows one nightly backup to
	// fail.
	maxBackupAge = 48 * time.Hour
	// firstBackupDue is how long a new cluster may exist without a backup before a warning. The delay
	// avoids warnings while the cluster is being set up or evaluated.
	firstBackupDue = 24 * time.Hour
	// backupTokenNotice is how long before its expiry the token of the last backup causes a warning.
	backupTokenNotice = 14 * 24 * time.Hour
)

// checkBackupToken reports that a scheduled backup will fail because of its token.
func (e *exam) checkBackupToken(t *access.Token) {
	const cure = "Create a token with dormouse tokens add nightly backup:create --days 366, give it to the scheduled backup, and run that backup once."
	switch left := t.Expires.Sub(e.Now); {
	case left <= 0:
		e.add(warning, "backup_token_expired", fmt.Sprintf("The token %s, which made the last backup, has expired or was removed.", t.ID), cure)
	case left <= backupTokenNotice:
		e.add(warning, "backup_token_expiring", fmt.Sprintf("The token %q of %s/%s, which made the last backup, expires in %s, on %s.",
			t.Label, t.Tenant, t.User, human.RoughDuration(left), moment(t.Expires)), cure)
	}
}

// checkSealKeyCopies reports the seal keys without which no backup could be restored after the loss of a disk.
func (e *exam) checkSealKeyCopies() {
	var all []sealkeys.Keys
	for _, n := range e.members {
		if n.SealKeys == nil || n.SealKeys.Copied == nil {
			return // that node may know of a copy, and another finding explains why its report is missing
		}
		all = append(all, *n.SealKeys)
	}
	for _, n := range e.reported {
		uncopied := sealkeys.Uncopied(*n.SealKeys, all)
		if len(uncopied) > 0 {
			e.add(warning, "seal_key_not_copied", "The only known copy of the seal key "+list(uncopied)+" is in the data directory of {nodes}, "+
				"so no backup counts as successful.", sealkeys.CopyAdvice, n.Name)
		}
	}
}

// checkBackup reports a missing or outdated backup. It returns the summary to show if there are no
// findings.
func (e *exam) checkBackup() string {
	const cure = "Run dormouse backup DIR/ --keep 14 every day, and keep a copy of the seal key in another place."
	if e.Backup != nil && e.Backup.Token != nil {
		e.checkBackupToken(e.Backup.Token)
	}
	if e.Backup != nil && e.Backup.LacksErasures {
		e.add(fault, "lost_erasures", "Erased data is readable again, because this restored cluster lacks erasures that an archive knows.",
			"Run dormouse archive --take-over for that archive once as a user with the role platform-admin.")
	}
	if b := e.Backup; b != nil && (b.WasSent || !b.Last.IsZero() || e.Now.Sub(b.Founded) >= firstBackupDue) {
		e.checkSealKeyCopies()
	}
	switch b := e.Backup; {
	case b == nil:
		e.add(unchecked, "not_asked", "The age of the last backup was not checked because the node could not report it.", "To check the backups directly, run: dormouse backup --list DIR")
	case b.Last.IsZero() && e.Now.Sub(b.Founded) < firstBackupDue:
		return "No backup has been made yet, but the data is less than a day old. Schedule a regular backup with: dormouse backup DIR/"
	case b.Last.IsZero():
		e.add(warning, "no_backup", "No backup of this cluster has been recorded.", cure)
	case b.Last.Sub(e.Now) > time.Hour:
		e.add(warning, "future_backup", "The last backup is dated "+moment(b.Last)+", which is in the future.", "Correct or confirm the clock, and then make a new backup.")
	case e.Now.Sub(b.Last) > maxBackupAge:
		e.add(warning, "old_backup", fmt.Sprintf("The last backup is %s old. It was saved on %s.", human.RoughDuration(e.Now.Sub(b.Last)), moment(b.Last)), cure)
	default:
		return "The last backup was saved on " + moment(b.Last) + "."
	}
	return ""
}
