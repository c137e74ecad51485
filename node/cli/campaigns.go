package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/client"
	"dormouse/node/service/campaigns/rollout"
)

// campaignsCommand holds the flags of `dormouse campaigns`.
type campaignsCommand struct {
	*invocation
	excluded selection
	plan     planFlags
	id       int64 // the campaign ID given as the first argument

	csv, dryRun, start  bool
	states              []string
	reason, wave, cause string
	wait, rerun         bool
	waitLimit           time.Duration // 0 means no limit

}

func init() { register(declareCampaigns) }

func declareCampaigns(inv *invocation) command {
	c := &campaignsCommand{invocation: inv}
	withID := func(do func() error) func() error {
		return func() (err error) {
			c.id, err = strconv.ParseInt(c.arguments[0], 10, 64)
			if err != nil || c.id < 0 {
				return wrong("%q is not a valid campaign ID; to see the IDs, run: %s", c.arguments[0], c.hint("campaigns list"))
			}
			return do()
		}
	}
	action := func(verb, short string) command {
		return command{Use: verb + " ID", Short: short, Run: withID(func() error { return c.act(verb) }), Flags: c.actionFlags}
	}
	return command{
		Use: "campaigns", Short: "roll out a change to many devices in stages", Topic: cmdtree.Operations, Once: "reason wave cause",
		Long: `A campaign sends firmware, commands or a settings profile to a small group of devices first (the canary), and then to the
remaining devices in waves. The campaign pauses automatically if too many devices fail or stop communicating.
See docs/campaigns.md for details.

  dormouse campaigns create --firmware meter --version 4.2.1 --group North --dry-run
  dormouse campaigns create plan.yaml --start
  dormouse campaigns show 1 --wait
  dormouse campaigns exclude 1 --filter hw:C
  dormouse campaigns resume 1`,
		Verbs: []command{
			{Use: "create [FILE]", Short: "create a campaign as a draft, and print its ID", Run: c.create, Flags: c.createFlags,
				Long: "Describe the campaign's plan with flags, or in a JSON or YAML FILE. A dash (-) as FILE reads the plan from " +
					"standard input. If you use both, each flag overrides the corresponding field of the file."},
			{Use: "list", Short: "list the campaigns, newest first", Run: c.list, Flags: c.listFlags},
			{Use: "show ID [DURATION]", Short: "show a campaign's device counts, waves and failure causes", Run: withID(c.show), Flags: c.showFlags,
				Long: `With --wait, the command follows the campaign for at most DURATION, if you specify one.

With --wait, the exit status is 0 if the campaign completed and no device failed, 1 if the campaign ended in any other way,
3 if it is still running after DURATION, 4 if it is paused, and 5 if it is waiting for an operator to start it or to open a wave.`},
			{Use: "set ID [FILE]", Short: "change a campaign's limits, maintenance window, stop rule " +
				"or end time", Run: withID(c.set), Flags: c.setFlags,
				Long: "Specify the changes with flags, or in a JSON or YAML FILE that contains the plan fields to change. While the " +
					"campaign is still a draft, the file can change any field of the plan."},
			{Use: "start ID", Short: "start a campaign that is still a draft", Run: withID(c.startDraft), Flags: func(f *flagSet) { c.actionFlags(f); c.yesFlag(f) }},
			action("pause", "pause a campaign; after 10 seconds, no further device is told to install"),
			{Use: "resume ID", Short: "resume a paused campaign; devices that have already failed or stopped communicating do not count towards " +
				"another pause", Run: withID(c.resume), Flags: c.resumeFlags},
			action("stop", "stop a campaign permanently, and cancel the change for all devices that have not been told to install"),
			{Use: "retry ID", Short: "create a new draft campaign for the devices that failed, and " +
				"print its ID", Run: withID(c.retry), Flags: c.draftFlags},
			{Use: "next ID [WAVE]", Short: "open the wave that is waiting for approval; if you specify its number as WAVE, the wave " +
				"opens even if its conditions are not met", Run: withID(c.openWave), Flags: c.jsonFlag},
			{Use: "exclude ID [DEVICE...]", Short: "exclude devices from a campaign", Run: withID(c.exclude), Flags: c.excludeFlags,
				Long: "--filter and --group also exclude the devices that join the campaign later."},
			{Use: "devices ID [STATE...]", Short: "list the devices of a campaign, optionally only the devices in a STATE " +
				"such as failed", Run: withID(c.listDevices), Flags: c.deviceFlags},
			{Use: "remove ID", Short: "remove a draft, or a campaign that has ended", Run: withID(c.remove)},
		},
	}
}

func (c *campaignsCommand) actionFlags(f *flagSet) {
	f.StringVar(&c.reason, "reason", "", "record this `TEXT` in the audit log as the reason for the action")
	c.jsonFlag(f)
}

func (c *campaignsCommand) draftFlags(f *flagSet) {
	f.BoolVar(&c.start, "start", false, "start the campaign immediately instead of leaving it as a draft")
	c.yesFlag(f)
	c.jsonFlag(f)
}

func (c *campaignsCommand) createFlags(f *flagSet) {
	f.BoolVar(&c.dryRun, "dry-run", false, "do not create the campaign; only show how many devices are eligible, and when the campaign would end")
	c.draftFlags(f)
	c.plan.declareChange(f)
	c.plan.declareTargets(f)
	c.plan.declareWaves(f)
	c.plan.declareRules(f)
}

func (c *campaignsCommand) setFlags(f *flagSet) {
	c.plan.declareRules(f)
	c.jsonFlag(f)
}

func (c *campaignsCommand) excludeFlags(f *flagSet) {
	c.excluded.commandFlags(f)
	c.jsonFlag(f)
}

func (c *campaignsCommand) path(below string) string {
	return rollout.Path + "/" + strconv.FormatInt(c.id, 10) + below
}

// receivedCampaign is a decoded campaign together with the raw JSON of the API response.
type receivedCampaign struct {
	rollout.Campaign
	raw json.RawMessage
}

// call sends an API request and decodes the response as a campaign. It prints the response's warnings.
func (c *campaignsCommand) call(method, path string, body any) (receivedCampaign, error) {
	var got withJSON[rollout.Campaign]
	err := c.ask(method, path, body, &got)
	c.printWarnings(got.value.Warnings)
	return receivedCampaign{got.value, got.raw}, err
}

func (c *campaignsCommand) get() (receivedCampaign, error) {
	return c.call(http.MethodGet, c.path(""), nil)
}

// report prints the state of a campaign after a change, or the campaign's JSON with --json. If err is
// not nil, it prints nothing and returns err.
func (c *campaignsCommand) report(got receivedCampaign, err error) error {
	switch {
	case err != nil:
		return err
	case c.json:
		return c.printJSON(got.raw, nil)
	}
	return c.say("Campaign %d is %s. %s", got.ID, got.State, got.Text)
}

// create builds a campaign plan from the file and the flags, and creates a draft from it. With
// --dry-run, it prints a preview instead.
func (c *campaignsCommand) create() error {
	if c.dryRun {
		c.warnUnused("with --dry-run", "start")
	}
	file, err := c.readPlanFile(c.arguments)
	if err != nil {
		return err
	}
	plan, err := c.plan.changes(c.invocation, rollout.DefaultPlan(), file)
	switch {
	case err != nil:
		return err
	case len(c.arguments) == 0 && plan["firmware"] == nil && plan["operationPrototype"] == nil && plan["profile"] == nil:
		return wrong("the campaign has nothing to send to the devices: pass a plan file, or one of --firmware, --command and --profile")
	case len(c.arguments) == 0 && plan["targets"] == nil:
		return errNoSelection
	case c.dryRun:
		return c.preview(plan)
	}
	return c.reportDraft(c.call(http.MethodPost, rollout.Path, plan))
}

func (c *campaignsCommand) retry() error {
	return c.reportDraft(c.call(http.MethodPost, c.path("/retry"), nil))
}

// reportDraft prints the ID of a newly created draft campaign as the only text on standard output. With
// --start, it also starts the campaign. If err is not nil, it only returns err.
func (c *campaignsCommand) reportDraft(made receivedCampaign, err error) error {
	if err != nil {
		return err
	}
	c.id = made.ID
	if !c.json {
		fmt.Fprintln(c.Out, made.ID)
	}
	switch {
	case c.start:
		if err := c.announceAndStart(made.Commands()); err != nil {
			return fmt.Errorf("campaign %d was created as a draft, but could not be started: %w", made.ID, err)
		}
		return nil
	case c.json:
		return c.printJSON(made.raw, nil)
	}
	return c.say("Campaign %d was created as a draft. To start it, run: %s", made.ID, c.hint("campaigns start", made.ID))
}

func (c *campaignsCommand) startDraft() error {
	got, err := c.get()
	if err != nil {
		return err
	}
	if got.State != rollout.Draft {
		return c.act("start")
	}
	return c.announceAndStart(got.Commands())
}

func (c *campaignsCommand) announceAndStart(commands string) error {
	err := c.announce(commands, "The campaign will start", http.MethodPost, c.path("/start"), platform.CampaignAction{Reason: c.reason})
	if err != nil {
		return err
	}
	return c.act("start")
}

func (c *campaignsCommand) act(verb string) error {
	return c.report(c.call(http.MethodPost, c.path("/"+verb), platform.CampaignAction{Reason: c.reason}))
}

func (c *campaignsCommand) resumeFlags(f *flagSet) {
	c.actionFlags(f)
	f.BoolVar(&c.rerun, "rerun-operations", false, "after a restore from a backup, resume even though devices may run the operation a second time")
}

func (c *campaignsCommand) resume() error {
	return c.report(c.call(http.MethodPost, c.path("/resume"), platform.CampaignResume{Reason: c.reason, Rerun: c.rerun}))
}

// set updates a campaign's plan with the fields given in a file or by flags.
func (c *campaignsCommand) set() error {
	if len(c.arguments) == 1 && len(c.plan.edits) == 0 {
		return wrong("no change was specified: pass a file or at least one flag")
	}
	file, err := c.readPlanFile(c.arguments[1:])
	if err != nil {
		return err
	}
	stored, err := c.get()
	if err != nil {
		return err
	}
	change, err := c.plan.changes(c.invocation, stored.Plan, file)
	if err != nil {
		return err
	}
	return c.report(c.call(http.MethodPut, c.path(""), change))
}

// openWave opens the next wave of a campaign. Without a wave number on the command line, it opens only a wave
// that is waiting for manual approval, so repeating the command cannot open a second wave. With a number, it
// opens that wave even if the conditions for opening it are not met yet.
func (c *campaignsCommand) openWave() error {
	var wave int
	var err error
	if len(c.arguments) == 1 {
		wave, err = c.waitingWave()
	} else if wave, err = strconv.Atoi(c.arguments[1]); err != nil {
		err = wrong("%q is not a valid wave number", c.arguments[1])
	}
	if err != nil {
		return err
	}
	return c.report(c.call(http.MethodPost, c.path("/next"), platform.CampaignWaveRequest{Wave: &wave}))
}

// waitingWave returns the number of the campaign's wave that is waiting to be opened manually, or an
// error if there is no such wave.
func (c *campaignsCommand) waitingWave() (int, error) {
	got, err := c.get()
	switch {
	case err != nil || got.WaitsForPerson:
		return got.NextWave, err
	case got.NextWave == 0:
		return 0, errors.New("the campaign has no wave of devices that can be opened now. " + got.Text)
	}
	return 0, fmt.Errorf("no wave is waiting for approval. %s To open wave %d anyway, run: %s",
		got.Text, got.WaveToOpen(), c.hint("campaigns next", c.id, got.WaveToOpen()))
}

func (c *campaignsCommand) exclude() error {
	if c.excluded.isSet() == (len(c.arguments) > 1) {
		return wrong("specify the devices to exclude either as arguments or with --device, --group and --filter, but not both")
	}
	c.excluded.devices = append(c.excluded.devices, c.arguments[1:]...)
	found, err := c.excluded.lookUp(c.invocation)
	if err != nil {
		return err
	}
	var exclusion client.CampaignExclusion
	exclusion.DeviceIDs, _, _ = found.targets()
	if exclusion.DeviceIDs == nil {
		exclusion.Filter = found.text()
	}
	got, err := c.call(http.MethodPost, c.path("/exclude"), exclusion)
	if err == nil && !c.json { // the campaign's text may still advise excluding these very devices
		err = c.say("The exclusion was added to campaign %d.", c.id)
	}
	return c.report(got, err)
}

// findDeviceIDs resolves a list of endpoint names or IDs to device IDs. It fails at the first name that
// cannot be resolved.
func (inv *invocation) findDeviceIDs(names []string) (found []string, err error) {
	for _, name := range names {
		d, err := inv.findDevice(name)
		if err != nil {
			return nil, err
		}
		found = append(found, d.id.String())
	}
	return found, nil
}

func (c *campaignsCommand) remove() error {
	return c.deleteAndSay(c.path(""), "Campaign %d was removed.", c.id)
}
