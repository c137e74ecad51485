package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"dormouse/codec/platform"
	"dormouse/node/service/devicechange"
)

// deviceChange is a command that applies a change to the devices of a selection.
type deviceChange struct {
	*invocation
	change *devicechange.Change
	named  command // the command for devices that arguments name

	selection selection
	dryRun    bool

	namedFlags []string // the flags that the command for named devices has declared
	ownFlags   []string
}

const deviceChangeHelp = "In place of DEVICE, select any number of devices with --device, --group and --filter. The command " +
	"then shows its plan and its progress. If it is interrupted, repeat it."

// withSelection extends a command for devices that its arguments name, so that it also takes a selection. In the field Use,
// these arguments are [DEVICE] or [DEVICE...], and each other argument has the name of a parameter of the change. The remaining
// parameters are flags.
func (inv *invocation) withSelection(change *devicechange.Change, named command) command {
	c := &deviceChange{invocation: inv, change: change, named: named}
	extended := named
	extended.Long = strings.TrimSpace(named.Long + "\n\n" + deviceChangeHelp)
	extended.Flags = c.declareFlags
	extended.Run = c.run
	return extended
}

var capital = regexp.MustCompile(`[A-Z]`)

func flagOfParameter(p devicechange.Parameter) string {
	return strings.ToLower(capital.ReplaceAllString(p.Name, "-$0"))
}

func (c *deviceChange) isArgument(p devicechange.Parameter) bool {
	return slices.Contains(strings.Fields(c.named.Use), strings.ToUpper(p.Name))
}

func (c *deviceChange) declareFlags(f *flagSet) {
	if c.named.Flags != nil {
		c.named.Flags(f)
	}
	f.VisitAll(func(flag *pflag.Flag) { c.namedFlags = append(c.namedFlags, flag.Name) })
	for _, p := range c.change.Parameters {
		help := strings.ToLower(p.Help[:1]) + strings.TrimSuffix(p.Help[1:], ".")
		switch {
		case c.isArgument(p), f.Lookup(flagOfParameter(p)) != nil:
		case p.Type == devicechange.Switch:
			f.Bool(flagOfParameter(p), false, help)
		default:
			f.String(flagOfParameter(p), "", help)
		}
	}
	c.selection.commandFlags(f)
	c.selection.unknownFlag(f)
	f.BoolVar(&c.dryRun, "dry-run", false, "show the plan, and change nothing")
	f.VisitAll(func(flag *pflag.Flag) {
		if !slices.Contains(c.namedFlags, flag.Name) {
			c.ownFlags = append(c.ownFlags, flag.Name)
		}
	})
}

// splitArguments separates the devices from the arguments that are parameters.
func (c *deviceChange) splitArguments() (devices []string, a devicechange.Arguments) {
	a = devicechange.Arguments{}
	placeholders := strings.Fields(c.named.Use)[1:]
	rest := c.arguments
	for _, placeholder := range placeholders {
		if strings.HasPrefix(placeholder, "[DEVICE") {
			devices = rest[:len(c.arguments)-len(placeholders)+1]
			rest = rest[len(devices):]
			continue
		}
		a[strings.ToLower(placeholder)] = rest[0]
		rest = rest[1:]
	}
	return devices, a
}

func (c *deviceChange) run() error {
	devices, a := c.splitArguments()
	switch {
	case len(devices) == 0 && !c.selection.isSet():
		return wrong("specify DEVICE, or select the devices with at least one of --filter, --group and --device; --filter '*' selects all devices")
	case len(devices) > 0 && c.selection.isSet():
		return wrong("specify either DEVICE or a selection with --filter, --group and --device, but not both")
	case !slices.ContainsFunc(c.ownFlags, c.flags.Changed):
		return c.named.Run()
	}
	c.selection.devices = append(c.selection.devices, devices...)
	err := c.addFlags(a)
	if err != nil {
		return err
	}
	query, err := c.query()
	if err != nil {
		return err
	}
	path := c.change.Path() + "?" + query.Encode()
	if c.dryRun {
		err = c.preview(path, a, devices)
	} else {
		err = c.apply(path, a)
	}
	if statusOf(err) == http.StatusNotFound && strings.Contains(err.Error(), devicechange.Path) {
		return errors.New("nothing was changed, because the node runs an earlier release, which has neither selections nor dry runs for this command; " +
			"finish the upgrade first")
	}
	return err
}

// addFlags adds the parameters that are flags to a.
func (c *deviceChange) addFlags(a devicechange.Arguments) error {
	unused := slices.Clone(c.namedFlags)
	for _, p := range c.change.Parameters {
		name := flagOfParameter(p)
		unused = slices.DeleteFunc(unused, func(other string) bool { return other == name })
		if c.isArgument(p) {
			continue
		}
		if !c.flags.Changed(name) && p.IsRequired {
			return wrong("--%s is required", name)
		}
		if !c.flags.Changed(name) {
			continue
		}
		value, err := c.valueOf(p, c.flags.Lookup(name).Value.String())
		if err != nil {
			return err
		}
		a[p.Name] = value
	}
	for _, name := range unused {
		if c.flags.Changed(name) {
			return wrong("--%s cannot be combined with a selection or with --dry-run", name)
		}
	}
	return nil
}

func (c *deviceChange) valueOf(p devicechange.Parameter, text string) (any, error) {
	switch p.Type {
	case devicechange.Switch:
		return strconv.ParseBool(text)
	case devicechange.Time:
		zoneName, _ := c.flags.GetString("zone") // without that flag, the zone is this computer's
		zone, err := parseZoneFlag(zoneName)
		if err != nil {
			return nil, err
		}
		at := time.Now().Truncate(time.Millisecond) // the precision of stored times
		if text != "now" {
			at, err = parseTimeFlag(flagOfParameter(p), text, zone)
		}
		return at.In(zone).Format(time.RFC3339Nano), err
	}
	return text, nil
}

func (c *deviceChange) query() (url.Values, error) {
	found, err := c.selection.lookUp(c.invocation)
	query := url.Values{}
	for _, device := range found.devices {
		query.Add("device", device.endpoint)
	}
	if found.group != 0 {
		query.Set("group", found.group.String())
	}
	if found.filter != "" {
		query.Set("filter", found.filter)
	}
	if c.selection.includeUnknown {
		query.Set("includeUnknown", "true")
	}
	return query, err
}

func (c *deviceChange) preview(path string, a devicechange.Arguments, devices []string) error {
	plan, err := c.api.withoutTimeout().client().Preview(context.Background(), http.MethodPost, path, a)
	if err != nil {
		return c.api.explain(err)
	}
	for _, paragraph := range plan.Paragraphs() {
		fmt.Fprintln(c.Out, printable(paragraph))
	}
	isPartOfSelection := func(flag string) bool { return flag != "dry-run" && c.flags.Changed(flag) }
	if len(devices) == 1 && !slices.ContainsFunc(c.ownFlags, isPartOfSelection) {
		plan, err = c.planOfNamed(devices[0], a, plan)
	}
	if err != nil {
		return c.api.explain(err)
	}
	if len(plan.Effects) == 0 {
		return c.say("Nothing was changed, because this is a dry run.")
	}
	return c.say("Nothing was changed, because this is a dry run. In a script, the change needs --confirm %s.", printable(platform.ConfirmationOf(plan.Effects)))
}

// planOfNamed returns the plan of the request that the command sends for a device that its argument names. A move and a deletion
// always need consent for a selection, but not for such a device.
func (c *deviceChange) planOfNamed(name string, a devicechange.Arguments, ofSelection *platform.Plan) (*platform.Plan, error) {
	if c.change != devicechange.Move && c.change != devicechange.Remove {
		return ofSelection, nil
	}
	device, err := c.findDevice(name)
	if err != nil {
		return nil, err
	}
	id := device.id.String()
	if c.change == devicechange.Move {
		return c.api.client().Preview(context.Background(), http.MethodPost, platform.DeviceAddress(id, "move"), a)
	}
	return c.api.client().Preview(context.Background(), http.MethodDelete, platform.ObjectsPath+"/"+id, nil)
}

func (c *deviceChange) apply(path string, a devicechange.Arguments) error {
	long := c.api.withoutTimeout()
	long.accept = devicechange.MediaEvents
	wasShown := false
	if c.api.askUser != nil {
		long.askUser = func(plan *platform.Plan) bool {
			wasShown = true
			return c.api.askUser(plan)
		}
	}
	body, _ := json.Marshal(a) // texts and Booleans always encode
	response, err := long.stream(context.Background(), http.MethodPost, path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Close()
	progress := c.showProgress("")
	report, err := devicechange.ReadEvents(response, func(e *devicechange.Event) {
		switch {
		case e.Plan != nil && !wasShown:
			for _, paragraph := range e.Plan {
				_ = c.say("%s", printable(paragraph))
			}
		case e.Progress != nil:
			progress.updateText(e.Progress.String())
		case e.Failure != nil:
			progress.end()
			_ = c.say("%s: %s", shown(e.Failure.Endpoint), printable(e.Failure.Message))
		}
	})
	progress.end()
	switch {
	case errors.Is(err, devicechange.ErrInterrupted):
		return fmt.Errorf("%w; repeat the command to complete it", err)
	case err != nil:
		return err
	case report.Failed > 0:
		return errors.New(report.Summary)
	case report.Changed == 0: // the plan has said why
		return nil
	}
	return c.say("%s", printable(report.Summary))
}
