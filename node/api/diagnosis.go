package api

import (
	"context"
	"fmt"
	"slices"
)

const (
	// DoctorPath is the API path that returns a Diagnosis of the cluster.
	DoctorPath = "/cluster/doctor"
	// BackupSavedPath is the API path at which a client confirms that it has stored a backup.
	BackupSavedPath = BackupPath + "/saved"
)

// BackupReceipt is the optional body of a request to BackupSavedPath.
type BackupReceipt struct {
	SealKeyCopies []string `json:"sealKeyCopies,omitempty"`
	Mark          int64    `json:"mark,omitempty"` // that of the backup's manifest
}

// Doctor checks the health of the cluster. Its methods may be called concurrently.
type Doctor interface {
	// Diagnose queries all nodes and returns the problems found. It returns within seconds, even if
	// some nodes do not respond.
	// With cachedScans, the findings about the devices of a large fleet may be up to 30 seconds old.
	Diagnose(ctx context.Context, cachedScans bool) (Diagnosis, error)
	// NoteBackup records that a complete backup has just been saved. It fails if a seal key of the backup is not known
	// to exist outside the data directories. The receipt names the keys of which the caller has a copy.
	NoteBackup(ctx context.Context, receipt BackupReceipt) error
}

// Diagnosis is the health report that `dormouse doctor` and the cluster page display (docs/monitoring.md).
type Diagnosis struct {
	Status   Severity       `json:"status"`   // the highest severity among the findings
	Findings []RatedFinding `json:"findings"` // most severe first
	Checked  []Check        `json:"checked"`

	Tolerance *Tolerance `json:"tolerance,omitempty"` // nil for a single node, and if the shards are unknown
}

// Tolerance says which running nodes and which zones the cluster can lose now. Any one of the expendable nodes
// or zones may fail without making a shard or the system group unavailable.
type Tolerance struct {
	Sentence        string   `json:"sentence"`
	ExpendableNodes []string `json:"expendableNodes"`
	NeededNodes     []string `json:"neededNodes"`
	ExpendableZones []string `json:"expendableZones"`
	NeededZones     []string `json:"neededZones"`
}

// Severity classifies how serious a finding of the cluster's health check is.
type Severity string

// The severities, most severe first. SeverityUnchecked ranks above SeverityWarning, because a check
// that could not run may hide a fault.
const (
	SeverityFault     Severity = "fault"     // something is broken now
	SeverityUnchecked Severity = "unchecked" // something could not be checked
	SeverityWarning   Severity = "warning"   // something may break later
	SeverityWell      Severity = "well"      // the status of a diagnosis without findings
)

// RatedFinding is a Finding in a diagnosis, together with its severity, its topic and the affected
// nodes.
type RatedFinding struct {
	Severity Severity `json:"severity"`
	Topic    string   `json:"topic"`
	Finding
	Nodes []string `json:"nodes,omitempty"` // the affected nodes
}

// Check describes a topic of a diagnosis that was checked completely without finding a problem.
type Check struct {
	Topic    string `json:"topic"`
	Sentence string `json:"sentence"`
}

// NewDiagnosis returns a Diagnosis with the findings sorted by descending severity. Its Status is the
// highest severity, or SeverityWell if there are no findings.
func NewDiagnosis(findings []RatedFinding, checked []Check) Diagnosis {
	order := []Severity{SeverityFault, SeverityUnchecked, SeverityWarning}
	d := Diagnosis{Status: SeverityWell, Findings: append([]RatedFinding{}, findings...), Checked: append([]Check{}, checked...)}
	slices.SortStableFunc(d.Findings, func(a, b RatedFinding) int {
		return slices.Index(order, a.Severity) - slices.Index(order, b.Severity)
	})
	if len(d.Findings) > 0 {
		d.Status = d.Findings[0].Severity
	}
	return d
}

// Summary returns one sentence that gives the numbers of faults and warnings, and mentions whether some
// checks could not run.
func (d Diagnosis) Summary() string {
	counts := map[Severity]int{}
	for _, f := range d.Findings {
		counts[f.Severity]++
	}
	count := func(s Severity) string {
		switch counts[s] {
		case 0:
			return "no " + string(s)
		case 1:
			return "1 " + string(s)
		}
		return fmt.Sprintf("%d %ss", counts[s], s)
	}
	found := "Found " + count(SeverityFault) + " and " + count(SeverityWarning)
	switch {
	case len(d.Findings) == 0:
		return "All checks passed."
	case counts[SeverityUnchecked] == len(d.Findings):
		return "Some checks could not be run."
	case counts[SeverityUnchecked] > 0:
		return found + ", and some checks could not be run."
	}
	return found + "."
}
