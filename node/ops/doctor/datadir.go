package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"dormouse/codec/format"
	"dormouse/node/api"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/peers"
	"dormouse/persistence/store"
)

// refusedFile is the name of the marker file that prevents a node from starting with data that was found to
// be unusable. The file contains the reason. Without it, a supervisor would restart the node, and the node
// would serve requests from that data until it contacted the other nodes and noticed the problem again.
const refusedFile = "REFUSED"

// RefuseStart writes a marker file that prevents any node from starting with the data directory dir. The argument
// why holds the reason and the remedy.
func RefuseStart(dir string, why api.Finding) error {
	return os.WriteFile(filepath.Join(dir, refusedFile), []byte(why.Sentence+"\n"+why.Cure+"\n"), 0o600)
}

// StartRefusal reports whether RefuseStart has marked the data directory dir as unusable, and returns the
// recorded reason.
func StartRefusal(dir string) (why api.Finding, refused bool) {
	name := filepath.Join(dir, refusedFile)
	text, err := os.ReadFile(name)
	if err != nil {
		return why, false // no marker exists, or the store will report the directory's problem
	}
	sentence, cure, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
	return api.Finding{
		Code: "refused_data", Sentence: sentence,
		Cure: strings.TrimSpace(cure + " To continue with this data instead, stop the nodes that reject it and delete " + name),
	}, true
}

// DiagnoseDirectory verifies all data in a stopped node's data directory without changing it, and checks the
// free disk space. lowSpace and fullSpace are the node's warning and error thresholds for free space,
// in bytes.
func DiagnoseDirectory(dir string, lowSpace, fullSpace int64) api.Diagnosis {
	var findings []api.RatedFinding
	var checked []api.Check
	add := func(severity api.Severity, topic, code, sentence, cure string) {
		findings = append(findings, api.RatedFinding{Severity: severity, Topic: topic, Finding: api.Finding{Code: code, Sentence: sentence, Cure: cure}})
	}
	if why, refused := StartRefusal(dir); refused {
		add(api.SeverityFault, "data", why.Code, why.Sentence, why.Cure)
	}
	if backup.CheckStart(dir, false) != nil {
		add(api.SeverityFault, "data", "unfinished_restore", "A restore into "+dir+" is still running or was interrupted.",
			"If the restore was interrupted, remove everything except your keys from the directory, and run the restore again.")
		return api.NewDiagnosis(findings, nil)
	}
	var migration Migration
	free, err := store.Verify(dir, func(s *store.Store) (err error) {
		migration, err = InspectMigration(s)
		if err != nil {
			return err
		}
		return peers.LevelFits(format.Program(), migration.Recorded)
	})
	if why, refused := migration.Refusal(); refused && err == nil {
		add(api.SeverityFault, "data", why.Code, why.Sentence, why.Cure)
	}
	if err != nil {
		severity, f := explain(dir, err)
		add(severity, "data", f.Code, f.Sentence, f.Cure)
	} else if len(findings) == 0 {
		checked = append(checked, api.Check{Topic: "data", Sentence: "All files are intact. " + migration.describeLevel() +
			" This check does not cover settings, keys, certificates or other nodes."})
	}
	switch room := fmt.Sprintf("The disk has %d MB free.", free/1e6); {
	case free < 0:
	case free < fullSpace:
		add(api.SeverityFault, "disks", "disk_full", room+" That is less than --full-space, so the node would not accept new data.", CureOfDisk)
	case free < lowSpace:
		add(api.SeverityWarning, "disks", "disk_low", room+" That is less than --low-space.", CureOfDisk)
	default:
		checked = append(checked, api.Check{Topic: "disks", Sentence: room})
	}
	return api.NewDiagnosis(findings, checked)
}

// explain converts an error from store.Verify to a finding for users, and returns the finding with its
// severity.
func explain(dir string, err error) (api.Severity, api.Finding) {
	if damage, ok := errors.AsType[*store.DamageError](err); ok {
		return api.SeverityFault, api.Finding{Code: "damaged_data", Sentence: "The data is damaged: " + damage.What + ".", Cure: damage.Cure + "."}
	}
	switch {
	case errors.Is(err, store.ErrLocked):
		return api.SeverityUnchecked, api.Finding{Code: "in_use", Sentence: "A running node is using " + dir + ", so the files were not checked.",
			Cure: "Run dormouse doctor against that node, or stop the node first."}
	case errors.Is(err, store.ErrNoData):
		return api.SeverityUnchecked, api.Finding{Code: "no_data", Sentence: "The directory " + dir + " contains no node data.",
			Cure: "Check the path, and check that the disk is mounted. If the data is lost, start a cluster node with --join and --replace, " +
				"or recover a single node with dormouse restore."}
	case errors.Is(err, peers.ErrLevel), errors.Is(err, store.ErrVersion):
		return api.SeverityFault, api.Finding{Code: "other_format", Sentence: fmt.Sprintf("This release of dormouse cannot use the data (%v).", err),
			Cure: "Start the release that wrote the data."}
	case errors.Is(err, fs.ErrPermission):
		return api.SeverityUnchecked, api.Finding{Code: "not_read", Sentence: fmt.Sprintf("The data was not checked (%v).", err),
			Cure: "Run doctor as the system user that runs the node. If you already are that user, make it the owner of the directory and all its files."}
	}
	return api.SeverityUnchecked, api.Finding{Code: "not_read", Sentence: fmt.Sprintf("The data was not checked (%v).", err), Cure: "Check the path of the directory, and the disk that it is on."}
}
