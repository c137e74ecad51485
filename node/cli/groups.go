package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/service/devicechange"
	"dormouse/node/service/groups"
	"dormouse/node/view/groupedit"
)

func init() { register(declareGroups) }

func declareGroups(inv *invocation) command {
	var asJSON bool
	return command{
		Use: "groups", Short: "list and change groups of devices", Topic: cmdtree.Devices,
		Long: `A group holds devices and subgroups, and a device can be in several groups. GROUP and PARENT are a path such as
North/Harbour, an ID, or a name that only one group has. DEVICE is the endpoint name or the ID of a device.

  dormouse groups add North/Harbour
  dormouse groups assign North/Harbour meter-1 meter-2
  dormouse groups assign North/Harbour --filter 'attr.district:Harbour'
  dormouse groups move Harbour South`,
		Verbs: []command{
			{Use: "list [GROUP]", Short: "list the groups with their devices by state and their open alarms",
				Run:   func() error { return inv.listGroups(asJSON) },
				Flags: func(f *flagSet) { f.BoolVar(&asJSON, "json", false, "print each group as a line of JSON") }},
			{Use: "add PATH", Short: "create a group and any missing groups above it, and print its ID", Run: inv.addGroup},
			{Use: "rename GROUP NAME", Short: "give a group a new name", Run: inv.renameGroup},
			{Use: "move GROUP PARENT", Short: "move a group into another group, or to the top level if PARENT is /",
				Run: inv.moveGroup},
			{Use: "remove GROUP", Short: "remove a group; its devices are kept, and its subgroups move to the top level",
				Run: inv.removeGroup},
			inv.withSelection(devicechange.Assign, command{Use: "assign GROUP [DEVICE...]", Short: "add devices to a group", Run: inv.assignDevices}),
			inv.withSelection(devicechange.Unassign, command{Use: "unassign GROUP [DEVICE...]", Short: "take devices out of a group", Run: inv.unassignDevices}),
		},
	}
}

// loadGroup reads all groups without their counts, and finds the one that a command-line argument names.
func (inv *invocation) loadGroup(text string) (tree groupedit.Tree, group groups.Location, err error) {
	tree, err = groupedit.Load(context.Background(), inv.api.client())
	if err == nil {
		group, err = tree.Lookup(context.Background(), inv.api.client(), text)
	}
	return tree, group, inv.api.explain(err)
}

// locateGroups returns those of the groups with the given IDs that the user may see, each once.
func (inv *invocation) locateGroups(groupIDs ...string) (found []groups.Location, err error) {
	if len(groupIDs) == 0 {
		return nil, nil
	}
	tree, err := groupedit.Load(context.Background(), inv.api.client())
	for _, id := range groupIDs {
		group, missing := tree.ByID(id)
		if missing == nil {
			found = append(found, group)
		}
	}
	return found, inv.api.explain(err)
}

// changeGroups sends the requests of a change, unless planning it has failed.
func (inv *invocation) changeGroups(requests []groupedit.Request, err error) error {
	if err == nil {
		inv.printWarnings(groupedit.Preview(context.Background(), inv.api.client(), requests...))
		err = groupedit.Send(context.Background(), inv.api.withoutTimeout().client(), requests...) // a group can have any size
	}
	return inv.api.explain(err)
}

// While a node is still loading its devices, `dormouse groups list` repeats its request for up to a minute.
const (
	groupCountPause = 200 * time.Millisecond
	groupCountTries = 300
)

// readGroupPage reads one page of the table of groups. It fails if the counts remain incomplete.
func (inv *invocation) readGroupPage(query url.Values) (groups.Table, error) {
	for try := 1; ; try++ {
		var page groups.Table
		switch err := inv.fetch(groups.TablePath, query, &page); {
		case err != nil || page.None():
			return page, err
		case len(page.Missing) > 0:
			return page, fmt.Errorf("the devices of some shards could not be counted: %s", page.Missing[0].Reason)
		case try == groupCountTries:
			return page, errors.New("the devices are still being counted: try again later")
		}
		time.Sleep(groupCountPause)
	}
}

// readGroupRows reads the rows of all groups, or of one group and its subgroups.
func (inv *invocation) readGroupRows(parent string) (rows []groups.TableRow, err error) {
	query := url.Values{"depth": {"all"}, "withDynamic": {"true"}, "pageSize": {strconv.Itoa(platform.MaxPageSize)}}
	if parent != "" {
		query.Set("parent", parent)
	}
	for {
		page, err := inv.readGroupPage(query)
		if err != nil {
			return nil, err
		}
		if page.Parent != nil && rows == nil {
			rows = append(rows, *page.Parent)
		}
		rows = append(rows, page.Groups...)
		if page.Cursor == "" {
			return append(rows, page.DynamicGroups...), nil
		}
		query.Set("cursor", page.Cursor)
	}
}

func (inv *invocation) listGroups(asJSON bool) (err error) {
	var parent groups.Location
	if len(inv.arguments) > 0 {
		if _, parent, err = inv.loadGroup(inv.arguments[0]); err != nil {
			return err
		}
	}
	groups, err := inv.readGroupRows(parent.ID)
	if err != nil {
		return err
	}
	if len(groups) == 0 {
		return inv.say("There are no groups. To create one, run: %s", inv.hint("groups add", "NAME"))
	}
	rows := [][]string{{"GROUP", "DEVICES", "STATES", "ALARMS", "ID"}}
	for _, g := range groups {
		if asJSON {
			if err := json.NewEncoder(inv.Out).Encode(g); err != nil {
				return err
			}
			continue
		}
		if g.IsDynamic {
			rows = append(rows, []string{shown(g.Path), "dynamic", "-", "-", g.ID})
			continue
		}
		rows = append(rows, []string{shown(g.Path), strconv.FormatInt(g.Devices, 10),
			listCounts(g.States, search.States), listCounts(g.Alarms, search.Severities[:]), g.ID})
	}
	if asJSON {
		return nil
	}
	return inv.printRows(rows)
}

// listCounts formats the counts that are not zero in the given order, as in "2 late, 5 asleep".
func listCounts(counts map[string]int64, order []string) string {
	var parts []string
	for _, name := range order {
		if n := counts[name]; n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", name))
		}
	}
	return orNone(strings.Join(parts, ", "))
}

func (inv *invocation) addGroup() error {
	var made groups.Location
	if err := inv.ask(http.MethodPost, groups.TablePath, api.NewDeviceGroup{Path: inv.arguments[0]}, &made); err != nil {
		return err
	}
	_, err := fmt.Fprintln(inv.Out, made.ID)
	return err
}

func (inv *invocation) renameGroup() error {
	tree, group, err := inv.loadGroup(inv.arguments[0])
	if err != nil {
		return err
	}
	if err := inv.changeGroups(tree.Rename(group, inv.arguments[1])); err != nil {
		return err
	}
	return inv.say("The group %s was renamed to %s.", shown(group.Path), shown(inv.arguments[1]))
}

func (inv *invocation) moveGroup() error {
	tree, group, err := inv.loadGroup(inv.arguments[0])
	if err != nil {
		return err
	}
	parent := groups.Location{}
	destination := "the top level"
	if inv.arguments[1] != "/" {
		if parent, err = tree.Lookup(context.Background(), inv.api.client(), inv.arguments[1]); err != nil {
			return inv.api.explain(err)
		}
		destination = shown(parent.Path)
	}
	if err := inv.changeGroups(tree.Move(group, parent)); err != nil {
		return err
	}
	return inv.say("The group %s was moved to %s.", shown(group.Path), destination)
}

func (inv *invocation) removeGroup() error {
	tree, group, err := inv.loadGroup(inv.arguments[0])
	if err != nil {
		return err
	}
	if err := inv.changeGroups(tree.Remove(group)); statusOf(err) >= http.StatusInternalServerError {
		return fmt.Errorf("the group may have lost only some of its devices, so run the command again: %w", err)
	} else if err != nil {
		return err
	}
	return inv.say("The group %s was removed. Its devices and subgroups were kept.", shown(group.Path))
}

// findDevices finds the devices that arguments name, each once. It fails if any argument names no device.
func (inv *invocation) findDevices(arguments []string) (devices []target, err error) {
	seen := map[string]bool{}
	found := groupedit.FindDevices(context.Background(), inv.api.client(), arguments)
	for _, text := range arguments {
		d := target{endpoint: found[text].Endpoint}
		d.id, err = ids.ParseObject(found[text].ID)
		if err != nil {
			d, err = inv.findDevice(text)
		}
		if err != nil {
			return nil, err
		}
		if id := d.id.String(); !seen[id] {
			devices = append(devices, d)
			seen[id] = true
		}
	}
	return devices, nil
}

func (inv *invocation) assignDevices() error {
	_, group, err := inv.loadGroup(inv.arguments[0])
	if err != nil {
		return err
	}
	devices, err := inv.findDevices(inv.arguments[1:])
	var requests []groupedit.Request
	for _, d := range devices {
		requests = append(requests, groupedit.Assign(group.ID, d.id.String()))
	}
	if err := inv.changeGroups(requests, err); err != nil {
		return err
	}
	return inv.say("%s assigned to %s.", human.Count(int64(len(requests)), "device"), shown(group.Path))
}

func (inv *invocation) unassignDevices() error {
	tree, group, err := inv.loadGroup(inv.arguments[0])
	if err != nil {
		return err
	}
	devices, err := inv.findDevices(inv.arguments[1:])
	if err != nil {
		return err
	}
	requests, err := inv.planUnassignment(tree, group, devices)
	if err := inv.changeGroups(requests, err); err != nil {
		return err
	}
	return inv.say("%s unassigned from %s.", human.Count(int64(len(requests)), "device"), shown(group.Path))
}

// planUnassignment fails if a device is only in a subgroup, because that device would stay in the group's
// lists. It skips a device that is not in the group at all, so that the command can be repeated.
func (inv *invocation) planUnassignment(tree groupedit.Tree, group groups.Location, devices []target) ([]groupedit.Request, error) {
	var deviceIDs []string
	for _, d := range devices {
		deviceIDs = append(deviceIDs, d.id.String())
	}
	memberships, err := tree.ReadMemberships(context.Background(), inv.api.client(), group.ID, deviceIDs)
	if err != nil {
		return nil, inv.api.explain(err)
	}
	var requests []groupedit.Request
	for _, d := range devices {
		switch m := memberships[d.id.String()]; {
		case !m.Direct && m.Subgroup != "":
			return nil, fmt.Errorf("nothing was changed, because %s is assigned to the subgroup %s: unassign it from "+
				"that group instead", shown(d.endpoint), shown(m.Subgroup))
		case !m.Direct:
			_ = inv.say("%s is not in %s.", shown(d.endpoint), shown(group.Path))
			continue
		case m.Subgroup != "":
			_ = inv.say("%s stays in the subgroup %s.", shown(d.endpoint), shown(m.Subgroup))
		}
		requests = append(requests, groupedit.Unassign(group.ID, d.id.String()))
	}
	return requests, nil
}
