package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/human"
	"dormouse/node/view"
)

// maxConcurrentRequests is the maximum number of API requests that `dormouse ask` has in flight at
// once.
const maxConcurrentRequests = 16

// selectedTargets returns the selected devices, except for replaced ones. It fails if there are none.
func (a *askCommand) selectedTargets() (devices []target, err error) {
	if a.selected.isOnlyGroup() {
		group, err := a.findGroup(a.selected.group)
		if err == nil {
			devices, err = a.groupMembers(group)
		}
		if err == nil && len(devices) == 0 {
			err = fmt.Errorf("the group %s does not contain any devices", shown(a.selected.group))
		}
		return devices, err
	}
	found, err := a.selected.list(a.invocation, true)
	for _, device := range found {
		id, idErr := ids.ParseObject(device.ID)
		err = cmp.Or(err, idErr)
		if device.ReplacedAt.IsZero() {
			devices = append(devices, target{id, device.Endpoint})
		}
	}
	if err == nil && len(devices) == 0 {
		err = errNoneSelected
	}
	return devices, err
}

// announceDevices warns of hazardous commands. It returns the devices of a selection, which it has counted for the user.
func (a *askCommand) announceDevices() ([]target, error) {
	if !a.selected.isSet() {
		a.warnOfHazards(a.text, view.Destroys, "The command will be sent to the device")
		return nil, nil
	}
	devices, err := a.selectedTargets()
	if err != nil {
		return nil, err
	}
	a.warnOfHazards(a.text, view.Interrupts, "The command will be sent to "+human.Count(len(devices), "device"))
	return devices, nil
}

// askGroup sends the commands to the selected devices concurrently, and prints the results in the order of the devices.
func (a *askCommand) askGroup(ctx context.Context, devices []target) error {
	operations := make([]deviceOperation, len(devices))
	done := make([]chan struct{}, len(devices))
	for i, t := range devices {
		q := &operations[i]
		q.target = t
		done[i] = make(chan struct{})
		if i == 0 { // create the first operation on its own, so that an invalid command is rejected only once
			a.createOperation(ctx, q)
			if statusOf(q.err) == http.StatusUnprocessableEntity {
				return q.err
			}
		}
		go func() {
			defer close(done[i])
			if untried := q.op.ID == 0 && q.err == nil; untried {
				a.createOperation(ctx, q)
			}
			a.awaitOperation(ctx, q)
		}()
	}
	var counts struct{ answered, waiting, failed int }
	for i := range operations {
		<-done[i]
		switch q := &operations[i]; {
		case a.printMemberOutcome(q) != nil:
			counts.failed++
		case hasEnded(q.op.Status):
			counts.answered++
		default:
			counts.waiting++
		}
	}
	return a.printGroupSummary(counts.answered, counts.waiting, counts.failed)
}

// printGroupSummary prints how many devices of a group have responded, failed or are still pending. It
// returns an error that carries the exit status, or nil for success.
func (a *askCommand) printGroupSummary(answered, waiting, failed int) error {
	switch {
	case a.noWait:
		_ = a.say("The operation was queued for %s. To see the results, run: %s",
			human.Count(int64(answered+waiting), "device"), a.hint("operations list"))
		if failed == 0 {
			return nil
		}
	case waiting > 0:
		_ = a.say("%d responded, %d failed, %d not finished yet. To list the operations that are still queued, run: %s",
			answered, failed, waiting, a.hint("operations list", "--status pending"))
	default:
		_ = a.say("%d responded, %d failed.", answered, failed)
	}
	switch {
	case failed > 0:
		return ending(Failed)
	case a.signalled.Err() != nil && waiting > 0:
		return ending(Interrupted)
	case waiting > 0:
		return ending(Waits)
	}
	return nil
}

// printMemberOutcome prints the outcome for one device of a group. It returns an error if the operation
// failed.
func (a *askCommand) printMemberOutcome(q *deviceOperation) error {
	name := shown(q.endpoint)
	switch {
	case q.err != nil:
		_ = a.say("%s: %v", name, q.err)
		return q.err
	case a.json:
		fmt.Fprintf(a.Out, "%s\n", q.raw)
	case a.noWait:
		fmt.Fprintf(a.Out, "%s: %s\n", name, q.op.ID)
	case hasEnded(q.op.Status):
		resultPrinter{invocation: a.invocation, device: q.id, prefix: name + ": "}.print(&q.op)
	case q.absent != "":
		_ = a.say("%s %s (operation %s)", name, q.absent, q.op.ID)
	default:
		_ = a.say("%s has not responded yet (operation %s)", name, q.op.ID)
	}
	if q.op.Status == platform.Failed {
		return ending(Failed)
	}
	return nil
}

// groupFilter selects groups. It rules out devices explicitly, so that the node need not look at them.
const groupFilter = "(has(c8y_IsDeviceGroup) or has(c8y_IsDynamicGroup)) and not(has(lwm2mEndpoint))"

const staticGroupFragment, dynamicGroupFragment = "c8y_IsDeviceGroup", "c8y_IsDynamicGroup"

func isGroup(object *platform.ManagedObjectJSON) bool {
	return object.Members[staticGroupFragment] != nil || object.Members[dynamicGroupFragment] != nil
}

// findGroup finds a group by its name, by a path of names such as "north/meters", or by its ID.
func (inv *invocation) findGroup(text string) (platform.ManagedObjectJSON, error) {
	found, err := inv.groupsNamed(text, "")
	if err == nil && len(found) == 0 && strings.Contains(text, "/") {
		found, err = inv.groupsAtPath(strings.Split(strings.Trim(text, "/"), "/"))
	}
	if err != nil {
		return platform.ManagedObjectJSON{}, err
	}
	if id, parseErr := ids.ParseObject(text); parseErr == nil && len(found) == 0 {
		d, err := inv.fetchObject(id)
		if err == nil && !isGroup(&d) {
			err = fmt.Errorf("%s is not a group", text)
		}
		return d, err
	}
	switch len(found) {
	case 0:
		if _, group, err := inv.loadGroup(text); err == nil { // the text differs in its spaces or its letter case
			id, err := ids.ParseObject(group.ID)
			if err != nil {
				return platform.ManagedObjectJSON{}, fmt.Errorf("the server returned an invalid ID for the group: %w", err)
			}
			return inv.fetchObject(id)
		}
		return platform.ManagedObjectJSON{}, fmt.Errorf("the group %s does not exist", shown(text))
	case 1:
		return found[0], nil
	}
	var list []string
	for _, g := range found {
		list = append(list, g.ID)
	}
	return platform.ManagedObjectJSON{}, fmt.Errorf("%d groups are named %s: specify the group by its path or by one of "+
		"these IDs: %s", len(found), shown(text), strings.Join(list, ", "))
}

// groupsNamed returns the device groups with the given name. If parentID is not empty, it searches only
// the children of that group.
func (inv *invocation) groupsNamed(name, parentID string) (found []platform.ManagedObjectJSON, err error) {
	spellings := []string{"name eq " + queryLiteral(name)}
	for _, other := range provision.GroupSpellings(name) {
		if other != name {
			spellings = append(spellings, "name eq "+queryLiteral(other))
		}
	}
	filter := groupFilter + " and (" + strings.Join(spellings, " or ") + ")"
	if parentID != "" {
		filter += " and bygroupid(" + parentID + ")"
	}
	return listAll[platform.ManagedObjectJSON](inv.api, platform.ObjectsPath, objectQuery(filter), platform.ManagedObjects)
}

// groupsAtPath returns the device groups at the end of a path of group names, which is ordered from
// parent to child.
func (inv *invocation) groupsAtPath(path []string) (found []platform.ManagedObjectJSON, err error) {
	found = []platform.ManagedObjectJSON{{ID: ""}} // the first group in the path may have any parent
	for _, name := range path {
		parents := found
		found = nil
		for _, parent := range parents {
			list, err := inv.groupsNamed(name, parent.ID)
			if err != nil {
				return nil, err
			}
			found = append(found, list...)
		}
	}
	return found, nil
}

func objectQuery(filter string) url.Values {
	return url.Values{"query": {"$filter=(" + filter + ")"}, "withChildren": {"false"}, "caseSensitive": {"true"}}
}

// groupMembers returns the devices of a group and its subgroups, each once, sorted by endpoint name. It leaves out
// replaced devices.
func (inv *invocation) groupMembers(group platform.ManagedObjectJSON) (list []target, err error) {
	err = inv.eachGroupMember(group, "", func(id ids.Object, member *listedObject) {
		if member.registration.ReplacedAt.IsZero() {
			list = append(list, target{id, member.endpoint})
		}
	})
	slices.SortFunc(list, func(x, y target) int { return strings.Compare(x.endpoint, y.endpoint) })
	return list, err
}

// eachGroupMember calls visit once for each device of a group and its subgroups. If condition is not empty, it is an
// inventory filter that the devices must match.
func (inv *invocation) eachGroupMember(group platform.ManagedObjectJSON, condition string, visit func(ids.Object, *listedObject)) error {
	seen := map[string]bool{group.ID: true}
	top := listedObject{id: group.ID, isDynamicGroup: group.Members[dynamicGroupFragment] != nil, groupQuery: group.GroupQuery}
	for queue := []listedObject{top}; len(queue) > 0; queue = queue[1:] {
		filter := "bygroupid(" + queue[0].id + ")"
		if queue[0].isDynamicGroup {
			filter = filterOfQuery(queue[0].groupQuery)
		}
		if condition != "" {
			filter = "(" + filter + ") and (" + condition + " or " + groupFilter + ")"
		}
		for member, err := range listed[listedObject](inv.api, platform.ObjectsPath, objectQuery(filter), platform.ManagedObjects, all) {
			switch {
			case err != nil:
				return err
			case seen[member.id]:
			case member.endpoint != "":
				id, err := ids.ParseObject(member.id)
				if err != nil {
					return fmt.Errorf("the server returned an invalid ID for a device in the group: %w", err)
				}
				visit(id, &member)
			case member.isStaticGroup || member.isDynamicGroup:
				queue = append(queue, member)
			}
			seen[member.id] = true
		}
	}
	return nil
}

// filterOfQuery strips "$filter=" and the "$orderby=" clause from the query of a dynamic group.
func filterOfQuery(query string) string {
	query = strings.TrimSpace(query)
	if i := strings.Index(query, "$orderby="); i >= 0 {
		query = query[:i]
	}
	return strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(query), "$filter="))
}
