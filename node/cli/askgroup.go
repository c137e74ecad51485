package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
)

// askAtOnce is how many requests of a command are under way at a time.
const askAtOnce = 16

// askGroup asks all devices of a group at the same time, and tells in the order of names.
func (a *asking) askGroup(ctx context.Context) error {
	group, err := a.findGroup(a.group)
	if err != nil {
		return err
	}
	devices, err := a.members(group)
	switch {
	case err != nil:
		return err
	case len(devices) == 0:
		return fmt.Errorf("there is no device in the group %s", shown(a.group))
	}
	questions := make([]question, len(devices))
	done := make([]chan struct{}, len(devices))
	for i, t := range devices {
		q := &questions[i]
		q.target, done[i] = t, make(chan struct{})
		if i == 0 { // a command that nobody understands is refused once
			if a.pose(ctx, q); statusOf(q.err) == http.StatusUnprocessableEntity {
				return q.err
			}
		}
		go func() {
			defer close(done[i])
			if q.op.ID == 0 && q.err == nil {
				a.pose(ctx, q)
			}
			a.wait(ctx, q)
		}()
	}
	var counts struct{ answered, waiting, failed int }
	for i := range questions {
		<-done[i]
		switch q := &questions[i]; {
		case a.tellMember(q) != nil:
			counts.failed++
		case ended(q.op.Status):
			counts.answered++
		default:
			counts.waiting++
		}
	}
	return a.total(counts.answered, counts.waiting, counts.failed)
}

func (a *asking) total(answered, waiting, failed int) error {
	switch {
	case a.noWait:
		_ = a.say("%d devices are asked; dormouse operations list shows what comes of it.", answered+waiting)
		if failed == 0 {
			return nil
		}
	case waiting > 0:
		_ = a.say("%d answered, %d failed, %d still to come: their operations wait, and dormouse operations list --status pending shows them.", answered, failed, waiting)
	default:
		_ = a.say("%d answered, %d failed.", answered, failed)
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

// tellMember prints what came of the question to one device of a group.
func (a *asking) tellMember(q *question) error {
	name := shown(q.endpoint)
	switch {
	case q.err != nil:
		_ = a.say("%s: %v", name, q.err)
		return q.err
	case a.json:
		fmt.Fprintf(a.Out, "%s\n", q.raw)
	case a.noWait:
		fmt.Fprintf(a.Out, "%s: %s\n", name, q.op.ID)
	case ended(q.op.Status):
		answers{people: a.people, device: q.id, prefix: name + ": "}.print(&q.op)
	case q.absent != "":
		_ = a.say("%s %s (operation %s)", name, q.absent, q.op.ID)
	default:
		_ = a.say("%s has not answered yet (operation %s)", name, q.op.ID)
	}
	if q.op.Status == platform.Failed {
		return ending(Failed)
	}
	return nil
}

const groups = "(has(c8y_IsDeviceGroup) or has(c8y_IsDynamicGroup))"

// findGroup finds a group by its name, by the path of names to it, or by its ID.
func (p *people) findGroup(text string) (seenDevice, error) {
	found, err := p.groupsNamed(text, "")
	if err == nil && len(found) == 0 && strings.Contains(text, "/") {
		found, err = p.groupsAt(strings.Split(strings.Trim(text, "/"), "/"))
	}
	if err != nil {
		return seenDevice{}, err
	}
	if id, wrong := ids.ParseObject(text); wrong == nil && len(found) == 0 {
		d, err := p.object(id)
		if err == nil && d.Group == nil && d.Dynamic == nil {
			err = fmt.Errorf("%s is no group", text)
		}
		return d, err
	}
	switch len(found) {
	case 0:
		return seenDevice{}, fmt.Errorf("there is no group %s", shown(text))
	case 1:
		return found[0], nil
	}
	var list []string
	for _, g := range found {
		list = append(list, g.ID)
	}
	return seenDevice{}, fmt.Errorf("%d groups are called %s: say which by its path or its ID: %s", len(found), shown(text), strings.Join(list, ", "))
}

// groupsNamed are those of a name; in, where it is not "", is one that they are in.
func (p *people) groupsNamed(name, in string) (found []seenDevice, err error) {
	spellings := []string{"name eq " + quoted(name)}
	for _, other := range provision.GroupSpellings(name) {
		if other != name {
			spellings = append(spellings, "name eq "+quoted(other))
		}
	}
	filter := groups + " and (" + strings.Join(spellings, " or ") + ")"
	if in != "" {
		filter += " and bygroupid(" + in + ")"
	}
	for g, err := range p.objects(filter) {
		if err != nil {
			return nil, err
		}
		found = append(found, g)
	}
	return found, nil
}

// groupsAt goes down a path of names.
func (p *people) groupsAt(path []string) (found []seenDevice, err error) {
	for i, name := range path {
		above := []string{""}
		if i > 0 {
			above = nil
			for _, g := range found {
				above = append(above, g.ID)
			}
		}
		found = nil
		for _, in := range above {
			list, err := p.groupsNamed(name, in)
			if err != nil {
				return nil, err
			}
			found = append(found, list...)
		}
	}
	return found, nil
}

func (p *people) objects(filter string) func(func(seenDevice, error) bool) {
	query := url.Values{"query": {"$filter=(" + filter + ")"}, "withChildren": {"false"}}
	return listed[seenDevice](p.api, platform.ObjectsPath, query, platform.ManagedObjects, all)
}

// members are the devices of a group and of those in it, each once, by name.
func (p *people) members(group seenDevice) (list []target, err error) {
	seen := map[string]bool{group.ID: true}
	for open := []seenDevice{group}; len(open) > 0; {
		g := open[0]
		open = open[1:]
		filter := "bygroupid(" + g.ID + ")"
		if g.Dynamic != nil {
			filter = inner(g.Query)
		}
		for d, err := range p.objects(filter) {
			switch {
			case err != nil:
				return nil, err
			case seen[d.ID]:
				continue
			case d.Endpoint != "":
				id, err := ids.ParseObject(d.ID)
				if err != nil {
					return nil, fmt.Errorf("reading the group: %w", err)
				}
				list = append(list, target{id, d.Endpoint})
			case d.Group != nil || d.Dynamic != nil:
				open = append(open, d)
			}
			seen[d.ID] = true
		}
	}
	slices.SortFunc(list, func(x, y target) int { return strings.Compare(x.endpoint, y.endpoint) })
	return list, nil
}

// inner is the filter of a dynamic group without what else its query says.
func inner(query string) string {
	query = strings.TrimSpace(query)
	if i := strings.Index(query, "$orderby="); i >= 0 {
		query = query[:i]
	}
	return strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(query), "$filter="))
}
