package scenario

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Threshold is a limit on one figure of a phase.
type Threshold struct {
	Text     string // as in the file
	Group    string // "": a figure of the whole phase
	Action   Action
	Metric   string
	Unit     Unit
	Operator string
	Limit    float64
	Baseline string // an earlier phase, whose figure Limit multiplies; "": none

	// Limit multiplies the figure Times, and is divided by Per. Each is nil for none.
	Times, Per *Reference
}

// Reference is a figure of some phase.
type Reference struct {
	Phase  string
	Figure Threshold // without a limit
}

// ActionMetrics are the figures of one action of one group.
var ActionMetrics = map[string]Unit{
	"ok": Count, "failed": Count, "failed-share": Share, "busy": Count, "retransmitted": Count,
	"first-try": Share, "offered": PerSecond, "rate": PerSecond, "sustained-rate": PerSecond, "goodput-floor": Share, "first-answer": Seconds,
	"p50": Seconds, "p90": Seconds, "p99": Seconds, "p999": Seconds, "max": Seconds,
}

// PhaseMetrics are the figures of a whole phase.
var PhaseMetrics = withCampaignCounts(map[string]Unit{
	"duration": Seconds, "ok": Count, "failed": Count, "handshakes": Count, "rebinds": Count, "requests": Count,
	"rate": PerSecond, "offered": PerSecond, "datagrams": PerSecond, "pending": Count, OperationsMax: Seconds,
	"server.drops": Count, "generator.drops": Count, RecoveryTime: Seconds, RecoveryRate: PerSecond,
	"server.cpu": Seconds, "server.memory": Bytes, "server.memory-peak": Bytes, "server.disk": Bytes, "server.disk-per-device": Bytes,
	"handshakes-full": Count, "handshakes-resumed": Count, "reregistrations": Count,
	"connections": Count, "disconnects": Count, "server.memory-per-connection": Bytes,
	"generator.cpu": Seconds, "generator.memory": Bytes, "generator.lag": Seconds,
})

// OperationsMax is the longest time from the order of an operation to its success at the API.
const OperationsMax = "operations.max"

// The figures of a phase that kills a node.
const (
	// RecoveryTime is the time from the kill until the node listens again or, if it stays down,
	// until every shard is led by another node.
	RecoveryTime = "recovery-time"
	// RecoveryRate is the lowest rate of successes in any 5 seconds in which the server had work,
	// from 3 seconds after the recovery.
	RecoveryRate = "recovery-rate"
)

// PeakSuffix follows the name of a node's metric for its highest value in a phase.
const PeakSuffix = ".peak"

var (
	thresholdPattern  = regexp.MustCompile(`^([\w.-]+)\s*(<=|>=|==?|[<>≤≥])\s*(.+)$`)
	nodeMetricPattern = regexp.MustCompile(`^(dormouse_\w+?(_bytes|_seconds)?(?:_total)?)(?:\.peak)?$`)
)

// NodeMetric is the name of the dormouse's metric that a threshold is about, or "".
func (t Threshold) NodeMetric() string {
	if parts := nodeMetricPattern.FindStringSubmatch(t.Metric); parts != nil {
		return parts[1]
	}
	return ""
}

// ParseFigure reads a name like "server.memory" or "meters.update.p99" into a threshold without a limit.
func ParseFigure(name string) (t Threshold, err error) {
	t.Metric = strings.ToLower(name)
	if parts := nodeMetricPattern.FindStringSubmatch(t.Metric); parts != nil {
		t.Unit = map[string]Unit{"": Count, "_bytes": Bytes, "_seconds": Seconds}[parts[2]]
		return t, nil
	}
	metrics := PhaseMetrics
	if names := strings.Split(name, "."); len(names) == 3 && names[0] != "" {
		t.Group = names[0]
		t.Metric = strings.ToLower(names[2])
		metrics = ActionMetrics
		if t.Action, err = oneOf(append(slices.Clone(actions), Handshake)...)(names[1]); err != nil {
			return t, err
		}
	}
	if t.Unit, err = choice(metrics)(t.Metric); err != nil {
		return t, fmt.Errorf("%w (to refer to a figure of an action, write GROUP.ACTION.FIGURE)", err)
	}
	return t, nil
}

func (s *Scenario) parseThreshold(p *Phase, text string) (t Threshold, err error) {
	parts := thresholdPattern.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return t, fmt.Errorf("%q is not a valid threshold: write it like \"meters.update.p99 < 50ms\" or \"failed = 0\"", text)
	}
	if t, err = s.parseFigure(parts[1]); err != nil {
		return t, err
	}
	t.Text = parts[0]
	t.Operator = parts[2]
	relative := timesPattern.FindStringSubmatch(parts[3])
	if relative == nil {
		t.Limit, err = t.Unit.Parse(parts[3])
		return t, err
	}
	if t.Limit, err = Count.Parse(relative[1]); err != nil {
		return t, err
	}
	if !strings.ContainsAny(relative[2], "./") {
		t.Baseline = relative[2]
		if !s.hasPhase(t.Baseline) {
			return t, fmt.Errorf("there is no earlier phase %q", t.Baseline)
		}
		return t, nil
	}
	times, per, divides := strings.Cut(relative[2], "/")
	t.Times, err = s.parseReference(p, times)
	if err == nil && divides {
		t.Per, err = s.parseReference(p, per)
	}
	return t, err
}

func (s *Scenario) parseFigure(name string) (Threshold, error) {
	t, err := ParseFigure(name)
	if err == nil && t.Group != "" {
		_, err = s.group(t.Group)
	}
	return t, err
}

// parseReference reads PHASE.FIGURE, of the phase p or an earlier one.
func (s *Scenario) parseReference(p *Phase, text string) (*Reference, error) {
	phase, name, _ := strings.Cut(strings.TrimSpace(text), ".")
	if phase != p.Name && !s.hasPhase(phase) {
		return nil, fmt.Errorf("%q must be the name of this phase or of an earlier phase", phase)
	}
	figure, err := s.parseFigure(name)
	return &Reference{phase, figure}, err
}

// Holds compares a figure with a limit by the threshold's operator.
func (t Threshold) Holds(got, limit float64) bool {
	switch t.Operator {
	case "<":
		return got < limit
	case "<=", "≤":
		return got <= limit
	case ">":
		return got > limit
	case ">=", "≥":
		return got >= limit
	}
	return got == limit
}
