package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/service/devicechange"
)

func init() { registerWithoutTenant(declareErasures) }

// erasurePoll is the pause between two requests that ask whether a long erasure has finished.
const erasurePoll = time.Second

// unknownChoice matches the refusal of a node that cannot erase replaced devices.
var unknownChoice = regexp.MustCompile(`Unknown field "(include|spare)Replaced"`)

// eraseCommand holds the flags of `dormouse devices erase`.
type eraseCommand struct {
	*invocation
	until   string
	request api.ErasureRequest
}

// eraseVerbs returns the subcommand of `dormouse devices` that erases a device's history.
func eraseVerbs(inv *invocation) []command {
	c := &eraseCommand{invocation: inv}
	return []command{inv.withSelection(devicechange.Erase, command{
		Use: "erase [DEVICE]", Short: "erase what devices have reported and done before a time", Run: c.erase, Once: "until zone",
		Long: "The device keeps working, and keeps its keys, its open alarms and its unfinished operations. " +
			"Data from before that time can never be stored again. The command shows what it will erase, and asks. " +
			"In a script, add --confirm " + api.EffectEraseData + ".",
		Flags: func(f *flagSet) {
			f.StringVar(&c.until, "until", "", "erase the data before this `TIME`, such as 2026-10-14T10:30 or now")
			f.StringVar(&c.request.Zone, "zone", "", "the time `ZONE` of --until, such as Europe/Berlin; the default is this computer's zone")
			f.BoolVar(&c.request.Deleted, "deleted", false, "DEVICE is the endpoint name of a device that may have been deleted")
			f.BoolVar(&c.request.IncludeReplaced, "include-replaced", false, "also erase the devices that DEVICE has replaced")
			f.BoolVar(&c.request.SpareReplaced, "spare-replaced", false, "keep the data of the devices that DEVICE has replaced")
		},
	})}
}

func (c *eraseCommand) erase() error {
	zone, err := c.parseUntil()
	if err != nil {
		return err
	}
	if c.request.IncludeReplaced && c.request.SpareReplaced {
		return wrong("specify either --include-replaced or --spare-replaced, but not both")
	}
	name := c.arguments[0]
	address := platform.DeviceAddress(name, api.ErasureResource)
	if !c.request.Deleted {
		device, err := c.findDevice(name)
		if errors.Is(err, errNoDevice) {
			return fmt.Errorf("%w %s; if the device has been deleted, specify its endpoint name and add --deleted", errNoDevice, shown(name))
		}
		if err != nil {
			return err
		}
		name = device.endpoint
		address = platform.DeviceAddress(device.id.String(), api.ErasureResource)
	}
	var result api.ErasureResult
	err = c.ask(http.MethodPost, address, c.request, &result)
	if err != nil && unknownChoice.MatchString(err.Error()) {
		return errors.New("nothing was erased, because the node runs an earlier release, which can neither include nor spare " +
			"replaced devices; finish the upgrade first")
	}
	if err == nil && result.Unfinished {
		err = c.awaitErasures(address, result.Replaced)
	}
	if err != nil {
		return err
	}
	return c.sayResult(shown(name), result.Until.In(zone).Format(time.RFC3339), &result)
}

func (c *eraseCommand) sayResult(name, until string, result *api.ErasureResult) error {
	switch {
	case result.NoDevice:
		stored := "nothing from before the cut-off is stored for it here"
		if result.Erased != (api.ErasureCounts{}) {
			stored = "what it had left here is erased: " + result.Erased.String()
		}
		return c.say("The tenant has no device with the endpoint name %s, and %s. "+
			"The cut-off %s applies to this tenant's part of archives and to data that arrives later.", name, stored, until)
	case len(result.Replaced) > 0:
		return c.say("The data of %s and of the replaced %s before %s is erased: %s.", name,
			printable(strings.Join(result.Replaced, " and ")), c.request.Until.Format(time.RFC3339), result.Erased)
	case result.Until.After(c.request.Until):
		return c.say("The data of %s before %s had already been erased, so nothing has changed.", name, until)
	}
	return c.say("The data of %s before %s is erased: %s.", name, until, result.Erased)
}

// parseUntil sets the time of the request, and returns the zone in which to show it.
func (c *eraseCommand) parseUntil() (zone *time.Location, err error) {
	if c.until == "" {
		return nil, wrong("specify with --until the time before which the data is erased, such as 2026-10-14T10:30 or now")
	}
	zone, err = parseZoneFlag(c.request.Zone)
	if err != nil {
		return nil, err
	}
	if c.until == "now" {
		c.request.Until = time.Now().Truncate(time.Millisecond).In(zone)
		return zone, nil
	}
	until, err := parseTimeFlag("until", c.until, zone)
	if err != nil {
		return nil, err
	}
	c.request.Until = until.In(zone)
	return zone, nil
}

// awaitErasures waits until the server has finished the erasure at an address, and those of the named replaced devices.
func (c *eraseCommand) awaitErasures(address string, replaced []string) error {
	fmt.Fprintln(c.Err, "The server is still erasing, and will finish by itself if you interrupt this command.")
	for _, name := range replaced {
		err := c.awaitErasure(platform.DeviceAddress(name, api.ErasureResource))
		if err != nil && statusOf(err) != http.StatusNotFound { // a deleted device has nothing left to erase here
			return err
		}
	}
	return c.awaitErasure(address)
}

func (c *eraseCommand) awaitErasure(address string) error {
	for {
		var state api.DeviceErasure
		err := c.ask(http.MethodGet, address, nil, &state)
		if err != nil {
			return fmt.Errorf("the erasure has begun, but its end cannot be checked: %w", err)
		}
		if !state.Unfinished {
			return nil
		}
		time.Sleep(erasurePoll)
	}
}

func declareErasures(inv *invocation) command {
	return command{
		Use: "erasures", Short: "list the erasures of all tenants, or repeat them after a restore", Topic: cmdtree.Devices,
		Long: "To erase the data of a device, run dormouse devices erase.",
		Verbs: []command{
			{Use: "list", Short: "print the erasures of all tenants as JSON", Run: inv.listErasures},
			{Use: "repeat FILE", Short: "repeat the erasures that a restored cluster lacks", Run: inv.repeatErasures,
				Long: "FILE is the file _dormouse/erasures.json of an archive, or the output of dormouse erasures list. " +
					"The command skips the erasures that the cluster already has, so it can be repeated."},
		},
	}
}

var errListForbidden = errors.New("this list covers all tenants, so it requires the role platform-admin or one of its tokens " +
	"with the permission backup:create; to see the cut-off of one device, open that device's page")

func (inv *invocation) listErasures() error {
	all := api.ErasureList{Erasures: []api.Erasure{}}
	for after, isLast := "", false; !isLast; {
		var page api.ErasureList
		err := inv.ask(http.MethodGet, api.ErasuresPath+"?after="+after, nil, &page)
		if statusOf(err) == http.StatusForbidden {
			return errListForbidden
		}
		if err != nil {
			return err
		}
		all.Erasures = append(all.Erasures, slices.DeleteFunc(page.Erasures, hasOnlyMoved)...)
		after = page.After
		isLast = after == ""
	}
	out := json.NewEncoder(inv.Out)
	out.SetIndent("", "  ")
	return out.Encode(all)
}

func hasOnlyMoved(e api.Erasure) bool { return e.Until.IsZero() }

func (inv *invocation) repeatErasures() error {
	text, err := inv.read(inv.arguments[0])
	if err != nil {
		return err
	}
	var list api.ErasureList
	if json.Unmarshal(text, &list) != nil || list.Erasures == nil {
		return fmt.Errorf("%s is not a list of erasures: specify the file _dormouse/erasures.json of an archive", shown(inv.arguments[0]))
	}
	erasures := slices.DeleteFunc(list.Erasures, hasOnlyMoved)
	repeated, err := inv.sendErasures(erasures, inv.Out)
	if err != nil {
		return err
	}
	return inv.say("%s repeated. The cluster already has the other %d, or no longer has their tenants.",
		human.Count(int64(repeated), "erasure"), len(erasures)-repeated)
}

// sendErasures has the cluster repeat those of the erasures that it lacks, names them on out, and returns their number.
func (inv *invocation) sendErasures(erasures []api.Erasure, out io.Writer) (repeated int, err error) {
	for some := range slices.Chunk(erasures, api.MaxErasures) {
		var done api.RepeatedErasures
		err := inv.ask(http.MethodPost, api.ErasuresPath, api.ErasureList{Erasures: some}, &done)
		if err != nil {
			return repeated, err
		}
		for _, e := range done.Repeated {
			fmt.Fprintf(out, "Erasing %s of the tenant %s before %s.\n", shown(e.Endpoint), shown(e.Tenant), e.Until.Format(time.RFC3339))
		}
		repeated += len(done.Repeated)
	}
	return repeated, nil
}
