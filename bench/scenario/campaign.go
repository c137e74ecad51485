package scenario

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// maxCampaign is how many devices dormouse takes by their IDs. The bench names them so, because a
// filter could match devices that are not its own.
const maxCampaign = 10_000

// CampaignStep is what a phase does to the scenario's firmware campaign, in the order of the fields.
type CampaignStep struct {
	Plan      map[string]any // uploads an image, and starts a campaign for all devices; nil: the last one goes on
	ImageSize int
	Exclude   string // filter words
	Verb      string // pause, resume, stop or next; "": none
	Until     Halt   // the phase lasts until then; "": it does not wait
}

// Halt is a point at which a campaign does not go on by itself.
type Halt string

// Halts.
const (
	Paused Halt = "paused"
	AtGate Halt = "gate" // a person must open the next wave
	Ended  Halt = "ended"
)

// CampaignCounts are the counts of a campaign. Each is a figure of a phase, behind "campaign.".
var CampaignCounts = []string{"total", "planned", "asleep", "running", "silent", "succeeded", "failed", "skipped", "cancelled", "removed"}

func withCampaignCounts(metrics map[string]Unit) map[string]Unit {
	for _, name := range CampaignCounts {
		metrics["campaign."+name] = Count
	}
	return metrics
}

func (s *Scenario) readCampaign(p *Phase, n *yaml.Node) error {
	c := &CampaignStep{ImageSize: defaultImage}
	given, err := mapping(n, []field{
		{"start", c.readPlan},
		value("size", &c.ImageSize, whole(Bytes, 64, maxImage)),
		value("exclude", &c.Exclude, anyText),
		value("do", &c.Verb, oneOf("pause", "resume", "stop", "next")),
		value("until", &c.Until, oneOf(Paused, AtGate, Ended)),
	})
	switch started := slices.ContainsFunc(s.Phases, func(p *Phase) bool { return p.Campaign != nil }); {
	case err != nil:
		return err
	case !given["start"] && !started:
		return errors.New("the first phase that has a campaign must have the key \"start\"")
	case !given["start"] && given["size"]:
		return errors.New("the key \"size\" can be used only together with the key \"start\"")
	case given["exclude"] && c.Exclude == "":
		return errors.New("the key \"exclude\" must be a search filter, such as \"hw:C\"")
	case s.Devices() > maxCampaign:
		return fmt.Errorf("a scenario with a campaign must have at most %d devices", maxCampaign)
	}
	p.Campaign = c
	for _, g := range s.Groups {
		if err == nil {
			err = s.checkAction(&Load{Group: g, Action: Firmware})
		}
	}
	return err
}

// readPlan takes the members of a plan as they are. The server checks them.
func (c *CampaignStep) readPlan(n *yaml.Node) error {
	if n.Kind != yaml.MappingNode {
		return errors.New("must contain the fields of a campaign plan, such as {soak: 5s}, or be {} to use the defaults")
	}
	c.Plan = map[string]any{}
	if err := n.Decode(&c.Plan); err != nil {
		return err
	}
	for _, member := range []string{"targets", "firmware"} {
		if _, has := c.Plan[member]; has {
			return fmt.Errorf("the plan must not contain %s, because dormouse-bench sets this field", member)
		}
	}
	if _, err := json.Marshal(c.Plan); err != nil {
		return fmt.Errorf("the plan cannot be sent as JSON: %w", err)
	}
	return nil
}

// String describes the step.
func (c *CampaignStep) String() string {
	plan, _ := json.Marshal(c.Plan) // readPlan has tried it
	var steps clauses
	steps.add(c.Plan != nil, "start %s with an image of %s", plan, Bytes.Format(float64(c.ImageSize)))
	steps.add(c.Exclude != "", "exclude %s", c.Exclude)
	steps.add(c.Verb != "", "%s", c.Verb)
	steps.add(c.Until != "", "until %s", c.Until)
	return steps.String()
}
