package backend

import (
	"context"
	"fmt"
	"slices"
)

const (
	// DoctorPath is where the API answers with a Diagnosis.
	DoctorPath = "/cluster/doctor"
	// BackupSavedPath is where a client confirms that it has stored a backup.
	BackupSavedPath = BackupPath + "/saved"
)

// Doctor examines the cluster. Its methods may be called concurrently.
type Doctor interface {
	// Diagnose asks all nodes. It answers within seconds, also if some do not.
	Diagnose(ctx context.Context) (Diagnosis, error)
	// NoteBackup records that a whole backup was saved just now.
	NoteBackup(ctx context.Context) error
}

// Diagnosis is what `dormouse doctor` and the cluster's page show (docs/doctor.md).
type Diagnosis struct {
	Status   Severity       `json:"status"`   // the gravest of the findings
	Findings []RatedFinding `json:"findings"` // the gravest first
	Checked  []Check        `json:"checked"`
}

// Severity says how grave a finding is.
type Severity string

// The severities, the gravest first. Unchecked ranks above a warning, because it may hide a fault.
const (
	SeverityFault     Severity = "fault"     // something is broken now
	SeverityUnchecked Severity = "unchecked" // something could not be looked at
	SeverityWarning   Severity = "warning"   // something may break later
	SeverityWell      Severity = "well"      // of a diagnosis without findings
)

// RatedFinding is a finding in a diagnosis.
type RatedFinding struct {
	Severity Severity `json:"severity"`
	Topic    string   `json:"topic"`
	Finding
	Nodes []string `json:"nodes,omitempty"` // that it is about
}

// Check is a topic that was looked at in full, and has no finding.
type Check struct {
	Topic    string `json:"topic"`
	Sentence string `json:"sentence"`
}

// NewDiagnosis orders the findings and sums them up.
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

// Summary is the diagnosis in a sentence.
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
		return "All that was checked is well."
	case counts[SeverityUnchecked] == len(d.Findings):
		return "Not all could be checked."
	case counts[SeverityUnchecked] > 0:
		return found + ", and not all could be checked."
	}
	return found + "."
}
