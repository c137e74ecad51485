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
}

// ActionMetrics are the figures of one action of one group.
var ActionMetrics = map[string]Unit{
	"ok": Count, "failed": Count, "failed-share": Share, "busy": Count, "retransmitted": Count,
	"rate": PerSecond, "goodput-floor": Share, "first-answer": Seconds,
	"p50": Seconds, "p90": Seconds, "p99": Seconds, "p999": Seconds, "max": Seconds,
}

// PhaseMetrics are the figures of a whole phase.
var PhaseMetrics = withCampaignCounts(map[string]Unit{
	"duration": Seconds, "ok": Count, "failed": Count, "handshakes": Count, "rebinds": Count, "requests": Count,
	"server.cpu": Seconds, "server.memory": Bytes, "server.memory-peak": Bytes, "server.disk": Bytes, "server.disk-per-device": Bytes,
	"generator.cpu": Seconds, "generator.memory": Bytes, "generator.lag": Seconds,
})

var (
	thresholdPattern = regexp.MustCompile(`^([\w.-]+)\s*(<=|>=|==?|[<>≤≥])\s*(.+)$`)
	baselinePattern  = regexp.MustCompile(`^([\d.]+)\s*[x×*]\s*(\S+)$`)
)

// ParseFigure reads a name like "server.memory" or "meters.update.p99" into a threshold without a limit.
func ParseFigure(name string) (t Threshold, err error) {
	t.Metric = strings.ToLower(name)
	metrics := PhaseMetrics
	if names := strings.Split(name, "."); len(names) == 3 && names[0] != "" {
		t.Group, t.Metric, metrics = names[0], strings.ToLower(names[2]), ActionMetrics
		if t.Action, err = oneOf(append(slices.Clone(actions), Handshake)...)(names[1]); err != nil {
			return t, err
		}
	}
	if t.Unit, err = choice(metrics)(t.Metric); err != nil {
		return t, fmt.Errorf("%w (the figure of an action is written GROUP.ACTION.FIGURE)", err)
	}
	return t, nil
}

func (s *Scenario) parseThreshold(text string) (t Threshold, err error) {
	parts := thresholdPattern.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return t, fmt.Errorf("%q is not a threshold like \"meters.update.p99 < 50ms\" or \"failed = 0\"", text)
	}
	if t, err = ParseFigure(parts[1]); err != nil {
		return t, err
	}
	if _, unknown := s.group(t.Group); t.Group != "" && unknown != nil {
		return t, unknown
	}
	t.Text, t.Operator = parts[0], parts[2]
	relative := baselinePattern.FindStringSubmatch(parts[3])
	if relative == nil {
		t.Limit, err = t.Unit.Parse(parts[3])
		return t, err
	}
	if t.Baseline = relative[2]; !s.hasPhase(t.Baseline) {
		return t, fmt.Errorf("there is no earlier phase %q", t.Baseline)
	}
	t.Limit, err = Count.Parse(relative[1])
	return t, err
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
