package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/internal/util/jsonobject"
	"dormouse/internal/util/yamlfile"
	"dormouse/node/service/alarmrules"
	"dormouse/node/view"
)

// rulesCommand holds the flags of `dormouse rules`.
type rulesCommand struct{ dataFilter }

func init() { register(declareRules) }

func declareRules(inv *invocation) command {
	c := &rulesCommand{dataFilter{invocation: inv}}
	jsonFlag := func(f *flagSet) { f.BoolVar(&c.json, "json", false, "print JSON") }
	return command{
		Use: "rules", Short: "manage the rules that raise alarms", Topic: cmdtree.Devices, Once: "since until zone",
		Long: `An alarm rule can react to a reading that crosses a threshold, to how long a condition lasts, to a device's position relative
to an area, or to a device that stops reporting. FILE contains one rule in JSON or YAML; a dash (-) reads the rule from standard input.
DEVICE is the endpoint name or the ID of a device.

  echo '{"name":"battery","path":"/3/0/9","levels":[{"severity":"MAJOR","below":20}]}' > battery.json
  dormouse rules try battery.json
  dormouse rules add battery.json
  dormouse rules shelve battery 8h meter-1`,
		Verbs: []command{
			{Use: "list", Short: "list the alarm rules, with the number of devices and alarms for each rule", Run: c.list, Flags: jsonFlag},
			{Use: "show NAME", Short: "print a rule as JSON, which you can edit and pass to dormouse rules change", Run: c.show},
			{Use: "blind NAME", Short: "list the devices for which a rule cannot be evaluated, with the reason for " +
				"each device", Run: c.blind, Flags: jsonFlag},
			{Use: "try FILE", Short: "test a rule against stored data, and show which alarms it would " +
				"have raised", Run: c.try, Flags: func(f *flagSet) {
				f.StringVar(&c.since, "since", "", "start the test period at this `TIME`, such as 30d (30 days ago) or 2026-01-31; the "+
					"default is one week before its end")
				f.StringVar(&c.until, "until", "", "end the test period at this `TIME`")
				f.StringVar(&c.zoneName, "zone", "UTC", "interpret and print times in this time `ZONE`, such as Europe/Berlin or +05:45")
				jsonFlag(f)
			}},
			{Use: "add FILE", Short: "add a rule, and immediately evaluate it against the last known values of " +
				"the devices", Run: func() error { return c.save(http.MethodPost) }},
			{Use: "change FILE", Short: "replace an existing rule with the rule of the same " +
				"name in FILE", Run: func() error { return c.save(http.MethodPut) }},
			{Use: "remove NAME", Short: "remove a rule, and clear its alarms", Run: c.remove},
			{Use: "shelve NAME DURATION [DEVICE]", Short: "acknowledge a rule's alarms, and suppress new alarms for DURATION; a " +
				"DURATION of 0s ends the suppression", Run: c.shelve},
		},
	}
}

func (c *rulesCommand) list() error {
	var all alarmrules.List
	if c.json {
		return c.printJSON(c.api.do(http.MethodGet, alarmrules.Path, nil))
	}
	if err := c.ask(http.MethodGet, alarmrules.Path, nil, &all); err != nil {
		return err
	}
	if len(all.Rules) == 0 {
		return c.say("There are no alarm rules. For an example of how to add one, run: dormouse rules --help")
	}
	rows := [][]string{{"NAME", "DEVICES", "BLIND", "OPEN", "FILTER", "RAISES"}}
	for _, r := range all.Rules {
		s := &r.Status
		rows = append(rows, []string{r.Name, strconv.Itoa(s.Devices), strconv.Itoa(s.Blind), strconv.Itoa(s.Open), orNone(r.Filter), s.Sentence})
	}
	err := c.printRows(rows)
	for i := range all.Rules {
		c.printRemarks(&all.Rules[i])
	}
	return err
}

// printRemarks prints notes that explain why an alarm rule may raise fewer alarms than expected, such as the
// rule's warnings and the periods for which its alarms are suppressed (shelved).
func (c *rulesCommand) printRemarks(r *alarmrules.Rule) {
	remarks := r.Status.Warnings
	if r.Status.Counting > 0 {
		remarks = append(remarks, "The counts are incomplete, because the server is still counting the devices.")
	}
	if len(r.Status.Flooded) > 0 {
		remarks = append(remarks, "Many devices stopped reporting at the same time. For details, run: "+
			c.hint("alarms list", "--type", alarmrule.FloodPrefix+r.Name))
	}
	for _, s := range r.Status.Shelves {
		whom := "all devices"
		if s.Device != 0 {
			whom = "device " + s.Device.String()
		}
		remarks = append(remarks, "Alarms are suppressed (shelved) for "+whom+" until "+s.Until.Format(time.RFC3339)+".")
	}
	for _, remark := range remarks {
		_ = c.say("%s: %s", r.Name, jsontext.EscapeControls(remark))
	}
}

func (c *rulesCommand) show() error {
	var r alarmrules.Rule
	if err := c.ask(http.MethodGet, alarmrules.PathOf(c.arguments[0]), nil, &r); err != nil {
		return err
	}
	out := json.NewEncoder(c.Out)
	out.SetEscapeHTML(false)
	out.SetIndent("", "  ")
	return out.Encode(r)
}

func (c *rulesCommand) blind() error {
	path := alarmrules.PathOf(c.arguments[0]) + "/blind"
	if c.json {
		return c.printJSONLines(path, nil, "devices")
	}
	return printTable(c.invocation, path, "devices", "ID\tDEVICE\tREASON", all, func(d alarmrules.BlindDevice) []string { return []string{d.ID, shown(d.Name), d.Reason} })
}

func (c *rulesCommand) readFile() (map[string]any, error) {
	text, err := c.read(c.arguments[0])
	if err != nil {
		return nil, err
	}
	rule, err := yamlfile.ReadObject(text, "name", "filter", "text", "field")
	if err != nil {
		err = fmt.Errorf("cannot read the alarm rule from %s: %w", shown(c.arguments[0]), err)
	}
	return rule, err
}

// try previews the alarm rule in a file against the stored history, and prints the alarms that the rule
// would have raised.
func (c *rulesCommand) try() error {
	rule, unread := c.readFile()
	query, err := c.timeRange(time.Now())
	var answer withJSON[alarmrules.Preview]
	err = cmp.Or(err, unread)
	if err == nil {
		err = c.ask(http.MethodPost, alarmrules.PreviewPath+"?"+query.Encode(), rule, &answer)
	}
	if err != nil || c.json {
		return c.printJSON(answer.raw, err)
	}
	p := &answer.value
	out := columns{out: c.Out}
	period := "between " + c.formatTime(p.From) + " and " + c.formatTime(p.To)
	outcome, basis := view.DescribeRulePreview(p, rule["measure"] == string(alarmrule.OfSilence), period)
	outcome = strings.TrimSpace(outcome + ". " + basis)
	_, err = fmt.Fprintf(c.Out, "%s\nIn scope: %s. Blind: %d. Tested: %d. Without history: %d.\n%s\n",
		jsontext.EscapeControls(p.Sentence), human.Count(int64(p.Devices), "device"), p.Blind, p.Tested, p.WithoutHistory, outcome)
	if len(p.Alarms) > 0 {
		_ = out.row("DEVICE", "PATH", "WORST", "RAISED", "CLEARED") // only buffered, so it cannot fail
	}
	for _, a := range p.Alarms {
		cleared := "still open"
		if !a.Cleared.IsZero() {
			cleared = c.formatTime(a.Cleared.Time)
		}
		err = errors.Join(err, out.row(shown(a.Name), orNone(a.Path), strings.ToLower(a.Worst), c.formatTime(a.Raised.Time), cleared))
	}
	err = out.end(err)
	if len(p.Alarms) < p.Total {
		p.Warnings = append(p.Warnings, fmt.Sprintf("Only the newest %d alarms are shown.", len(p.Alarms)))
	}
	if p.Series == "" && p.WithoutHistory > 0 && rule["path"] != nil {
		p.Warnings = append(p.Warnings, "The resource has no stored history, because no device type maps it to measurements (see "+
			"dormouse types --help). The rule itself works without a history.")
	}
	for _, warning := range p.Warnings {
		_ = c.say("%s", jsontext.EscapeControls(warning))
	}
	return err
}

// save sends the alarm rule in a file to the node, and prints the rule's status. The method POST adds a
// rule, and PUT replaces the rule that the file names.
func (c *rulesCommand) save(method string) error {
	rule, err := c.readFile()
	name, _ := rule["name"].(string)
	path := alarmrules.Path
	if method == http.MethodPut {
		path = alarmrules.PathOf(strings.TrimSpace(name))
		if strings.TrimSpace(name) == "" {
			err = cmp.Or(err, errors.New(`the file must have a "name" field that identifies the rule to change`))
		}
	}
	var saved alarmrules.Rule
	if err == nil {
		err = c.ask(method, path, rule, &saved)
	}
	if err != nil {
		return err
	}
	s := &saved.Status
	err = c.say("The rule %s was saved: %s\nIn scope: %s. Open alarms: %d.", saved.Name, jsontext.EscapeControls(s.Sentence), human.Count(int64(s.Devices), "device"), s.Open)
	if s.Blind > 0 {
		_ = c.say("The rule cannot be evaluated yet for %d of these devices. To see why, run: %s", s.Blind, c.hint("rules blind", saved.Name))
	}
	c.printRemarks(&saved)
	return err
}

func (c *rulesCommand) remove() error {
	return c.deleteAndSay(alarmrules.PathOf(c.arguments[0]), "The rule %s was removed. Its alarms will be cleared.", shown(c.arguments[0]))
}

// shelve suppresses the alarms of a rule for the given duration, for all devices or for the device in
// the optional third argument.
func (c *rulesCommand) shelve() error {
	period, err := jsonobject.ParseDuration(c.arguments[1])
	if err != nil {
		return wrong("%v", err)
	}
	wanted := alarmrules.Shelving{For: period}
	if len(c.arguments) > 2 {
		wanted.Device, err = c.resolveEndDeviceName(c.arguments[2])
		if err != nil {
			return err
		}
		if wanted.Device == "" { // the request would shelve the rule for all devices
			return wrong("DEVICE must not be empty")
		}
	}
	answer, err := c.api.do(http.MethodPost, alarmrules.PathOf(c.arguments[0])+"/shelve", platform.Encode(wanted))
	var r alarmrules.Rule
	switch {
	case err != nil:
		return err
	case json.Unmarshal(answer, &r) != nil: // the user may not read rules
		return c.say("The period for which the rule is shelved (its alarms are suppressed) was changed.")
	case len(r.Status.Shelves) == 0:
		return c.say("The rule %s is not shelved, so its alarms are not suppressed.", r.Name)
	}
	c.printRemarks(&r)
	return nil
}
