package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ops/health"
	"dormouse/node/ops/sealkeys"
	"dormouse/node/service/schedules"
	"dormouse/node/service/selections"
)

// Facts holds the information that one node has gathered about its cluster, as the input to Diagnose.
type Facts struct {
	Now    time.Time
	Nodes  []Node
	Shards []api.ShardGroup // empty if unknown
	Format api.Format       // the level is 0 if unknown
	Backup *Backup          // nil if unknown

	Subscriptions       []Subscription // of all tenants
	SubscriptionsUnread bool           // some subscriptions could not be read

	TenantsKeepingOperations []string // the tenants whose finished operations never expire

	MisleadingSchedules []schedules.Misleading // of all tenants
	SchedulesUnread     bool                   // some schedules could not be read

	Selections       []selections.Finding // of all tenants
	SelectionsUnread bool                 // some selections could not be examined

	DTLS   DTLS
	Health health.Model
}

// Node holds what is known about one cluster node during a diagnosis: how the diagnosing node sees it, and
// what the node reported about itself.
type Node struct {
	api.Node
	Status api.NodeStatus // Status.Missing gives the reason if the node did not respond
	Report *Report        // nil if the node did not respond

	SealKeys *sealkeys.Keys // nil if unknown

	Asked, Answered time.Time // measured with the diagnosing node's clock
}

// Report holds the diagnostic information that a node sends about itself in addition to its status
// (docs/formats/calls.md).
type Report struct {
	Received     time.Time     `json:"received"` // when the request arrived, by the node's own clock
	Sent         time.Time     `json:"sent"`     // when this report was sent, by the same clock
	Program      string        `json:"program"`  // version and commit
	Certificates []Certificate `json:"certificates,omitempty"`
	Downloads    Downloads     `json:"downloads"`
	Doubles      []api.Node    `json:"doubles,omitempty"` // nodes that ask to join under an existing member's name
	Votes        []string      `json:"votes,omitempty"`   // the shards in which the node considers itself a voter

	LockedKeys   []string      `json:"lockedKeys,omitempty"` // server certificates whose keys the node cannot decrypt
	LockedCAs    []string      `json:"lockedCAs,omitempty"`  // tenants whose own CA has a key that the node cannot decrypt
	UnnamedHosts []UnnamedHost `json:"unnamedHosts,omitempty"`
	WeakKeys     []string      `json:"weakKeys,omitempty"` // devices that have connected with a short RSA key

	Observations Observations `json:"observations,omitzero"`
	StrayRecords StrayRecords `json:"strayRecords,omitzero"`

	SharedSockets   []string        `json:"sharedSockets,omitempty"` // unencrypted devices that keep taking an address from each other
	PlainBootstraps PlainBootstraps `json:"plainBootstraps,omitzero"`

	FirmwareObstacles FirmwareObstacles `json:"firmwareObstacles,omitzero"`

	ClockDifference time.Duration            `json:"clockDifference,omitempty"` // see clock.Guard.Difference
	FutureDate      time.Time                `json:"futureDate,omitzero"`       // see clock.Guard.FutureDate
	HoldsSchedules  bool                     `json:"holdsSchedules,omitempty"`  // see nodeenv.Base.DistrustsClock
	MaintenanceLags map[string]time.Duration `json:"maintenanceLags,omitempty"` // by task

	Settings map[string]string `json:"settings,omitempty"` // the settings that should be equal on all nodes
}

// These are the topics under which findings and passed checks are grouped.
const (
	topicNodes         = "nodes"
	topicShards        = "shards"
	topicZones         = "zones"
	topicDisks         = "disks"
	topicData          = "data"
	topicNetwork       = "network"
	topicOverload      = "overload"
	topicClocks        = "clocks"
	topicCertificates  = "certificates"
	topicUpgrade       = "upgrade"
	topicSettings      = "settings"
	topicDownloads     = "downloads"
	topicBackup        = "backup"
	topicRetention     = "retention"
	topicSubscriptions = "subscriptions"
	topicSchedules     = "schedules"
	topicSelections    = "selections"
	topicObservations  = "observations"
	topicSessions      = "sessions"
	topicBootstrap     = "bootstrap"
	topicFirmware      = "firmware"
)

const (
	fault     = api.SeverityFault
	unchecked = api.SeverityUnchecked
	warning   = api.SeverityWarning
)

// Diagnose evaluates the facts about a cluster, and returns the problems found and the topics that
// passed their checks.
func Diagnose(f Facts) api.Diagnosis {
	e := newExam(f)
	var checked []api.Check
	for _, topic := range []struct {
		name         string
		needsReports bool
		check        func() (whenWell string)
	}{
		{topicData, false, e.checkData},
		{topicShards, false, e.checkShards},
		{topicNodes, false, e.checkNodes},
		{topicNetwork, false, e.checkNetwork},
		{topicZones, false, e.checkZones},
		{topicDisks, false, e.checkDisks},
		{topicOverload, false, e.checkOverload},
		{topicClocks, true, e.checkClocks},
		{topicCertificates, true, e.checkCertificates},
		{topicUpgrade, false, e.checkUpgrade},
		{topicSettings, true, e.checkSettings},
		{topicDownloads, true, e.checkDownloads},
		{topicBackup, false, e.checkBackup},
		{topicRetention, false, e.checkRetention},
		{topicSubscriptions, false, e.checkSubscriptions},
		{topicSchedules, false, e.checkSchedules},
		{topicSelections, false, e.checkSelections},
		{topicObservations, true, e.checkObservations},
		{topicSessions, true, e.checkSessions},
		{topicBootstrap, true, e.checkBootstrap},
		{topicFirmware, true, e.checkFirmware},
	} {
		e.topic = topic.name
		before := len(e.findings)
		sentence := topic.check()
		if sentence != "" && len(e.findings) == before && (!topic.needsReports || len(e.reported) == len(e.members)) {
			checked = append(checked, api.Check{Topic: topic.name, Sentence: sentence})
		}
	}
	d := api.NewDiagnosis(e.findingsWithNodeNames(), checked)
	d.Tolerance = e.tolerance
	return d
}

// exam holds the state of one cluster diagnosis in progress. It has one check method per topic, such as disks
// or clocks. Each method records the problems that it finds, and returns the summary to show if there are
// none, or "" if it lacked the information to decide.
type exam struct {
	Facts
	layout   api.Layout
	members  []Node // excludes joining and foreign nodes, and nodes that were drained and stopped
	reported []Node // members that have a Report
	topic    string
	findings []api.RatedFinding

	tolerance *api.Tolerance // see assessTolerance
}

func newExam(f Facts) *exam {
	e := &exam{Facts: f, layout: api.Layout{Shards: f.Shards}}
	for _, n := range f.Nodes {
		e.layout.Nodes = append(e.layout.Nodes, n.Node)
		if n.State == "joining" || n.State == "foreign" || e.isRetired(n) {
			continue
		}
		e.members = append(e.members, n)
		if n.Report != nil {
			e.reported = append(e.reported, n)
		}
	}
	e.tolerance = e.assessTolerance()
	return e
}

// add records a finding (a problem and its remedy) about the given nodes. Findings with the same code and
// texts are merged into one. The texts should therefore contain placeholders such as {nodes} instead of node
// names (see fillIn).
func (e *exam) add(severity api.Severity, code, sentence, cure string, nodes ...string) {
	finding := api.Finding{Code: code, Sentence: sentence, Cure: cure}
	at := slices.IndexFunc(e.findings, func(f api.RatedFinding) bool { return f.Finding == finding })
	if at < 0 {
		at = len(e.findings)
		e.findings = append(e.findings, api.RatedFinding{Severity: severity, Topic: e.topic, Finding: finding})
	}
	f := &e.findings[at]
	f.Nodes = slices.Compact(slices.Sorted(slices.Values(append(f.Nodes, nodes...))))
}

func (e *exam) has(code string) bool {
	return slices.ContainsFunc(e.findings, func(f api.RatedFinding) bool { return f.Code == code })
}

// findingsWithNodeNames replaces the placeholders in all findings with node names, and returns the findings.
func (e *exam) findingsWithNodeNames() []api.RatedFinding {
	for i := range e.findings {
		f := &e.findings[i]
		f.Sentence = fillIn(f.Sentence, f.Nodes)
		f.Cure = fillIn(f.Cure, f.Nodes)
	}
	return e.findings
}

// fillIn replaces placeholders such as {nodes} and {is} in a finding's text with the node names and with the
// matching singular or plural words. The placeholder {NODE} is for example commands that take one node name.
// If there are several nodes, it becomes the literal word NODE.
func fillIn(text string, nodes []string) string {
	if len(nodes) == 1 {
		return strings.NewReplacer("{Nodes}", "Node "+nodes[0], "{nodes}", "node "+nodes[0], "{NODE}", nodes[0],
			"{is}", "is", "{has}", "has", "{does}", "does", "{s}", "s", "{it}", "it").Replace(text)
	}
	return strings.NewReplacer("{Nodes}", "Nodes "+list(nodes), "{nodes}", "nodes "+list(nodes), "{NODE}", "NODE",
		"{is}", "are", "{has}", "have", "{does}", "do", "{s}", "", "{it}", "each of them").Replace(text)
}

// maxListed is the maximum number of names that one sentence lists.
const maxListed = 8

// list formats names as an English list, such as "a, b and c". Beyond maxListed names, the list ends
// with "and N more".
func list(names []string) string {
	if len(names) > maxListed {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed-1], ", "), len(names)-maxListed+1)
	}
	return human.And(names)
}

func moment(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
