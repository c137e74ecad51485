package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
)

// deviceList is which devices `dormouse devices list` shows.
type deviceList struct {
	group, state, silent string
	json                 bool
}

func (l *deviceList) flags(f *flagSet) {
	f.StringVar(&l.group, "group", "", "only devices"+inGroup)
	f.StringVar(&l.state, "state", "", "only devices in this `STATE`: active or suspended")
	f.StringVar(&l.silent, "silent", "", "only devices that have sent nothing for this `DURATION`, such as 36h or 7d")
	f.BoolVar(&l.json, "json", false, "print each device as a line of JSON")
}

// filter is the query of the inventory.
func (l *deviceList) filter(pattern string) (string, error) {
	filter := "has(lwm2mEndpoint)"
	if pattern != "" {
		if !strings.Contains(pattern, "*") {
			pattern = "*" + pattern + "*"
		}
		parts := strings.Split(pattern, "*")
		for i := range parts {
			parts[i] = strings.Trim(quoted(parts[i]), "'")
		}
		text := "'" + strings.Join(parts, "*") + "'"
		filter += " and (lwm2mEndpoint eq " + text + " or name eq " + text + ")"
	}
	switch strings.ToLower(l.state) {
	case "":
	case "active":
		filter += " and not(c8y_LwM2MRegistration.suspended eq true)"
	case "suspended":
		filter += " and c8y_LwM2MRegistration.suspended eq true"
	default:
		return "", wrong("--state %q is neither active nor suspended", l.state)
	}
	if l.silent != "" {
		since, err := sinceWhen(l.silent, time.Now())
		if err != nil {
			return "", err
		}
		filter += " and c8y_Availability.lastMessage lt '" + string(platform.AppendTime(nil, since)) + "'"
	}
	return filter, nil
}

func (l *deviceList) list(p *people) error {
	pattern := ""
	if len(p.arguments) == 1 {
		pattern = p.arguments[0]
	}
	filter, err := l.filter(pattern)
	if err != nil {
		return err
	}
	var within map[ids.Object]bool
	if l.group != "" {
		if within, err = p.groupSet(l.group); err != nil {
			return err
		}
	}
	query := url.Values{"query": {"$filter=(" + filter + ") $orderby=lwm2mEndpoint asc"}, "withChildren": {"false"}}
	out, modes := columns{out: p.Out}, modes{people: p}
	if !l.json {
		err = out.row("ENDPOINT", "ID", "SECURITY", "STATE", "NAME", "LAST CONTACT")
	}
	for d, failed := range listed[seenDevice](p.api, platform.ObjectsPath, query, platform.ManagedObjects, all) {
		if err = errors.Join(err, failed); err != nil {
			break
		}
		if id, wrong := ids.ParseObject(d.ID); within != nil && (wrong != nil || !within[id]) {
			continue
		}
		if l.json {
			_, err = fmt.Fprintf(p.Out, "%s\n", d.raw)
			continue
		}
		name := d.Name
		if name == d.Endpoint { // nobody gave it one
			name = ""
		}
		err = out.row(shown(d.Endpoint), d.ID, modes.of(&d), d.state(), orNone(shown(name)), d.contact())
	}
	return out.end(err)
}

// groupSet are the IDs of the devices in a group.
func (p *people) groupSet(name string) (map[ids.Object]bool, error) {
	group, err := p.findGroup(name)
	if err != nil {
		return nil, err
	}
	list, err := p.members(group)
	set := make(map[ids.Object]bool, len(list))
	for _, t := range list {
		set[t.id] = true
	}
	return set, err
}

func (d *seenDevice) state() string {
	if d.Registration.Suspended {
		return "suspended"
	}
	return "active"
}

func (d *seenDevice) contact() string {
	t, err := platform.ParseTime(d.Availability.LastMessage)
	if err != nil {
		return "never"
	}
	return t.UTC().Format(time.RFC3339)
}

// modes are the security modes of devices as their operator gave them: the inventory tells
// PSK_GENERATED as PSK.
type modes struct {
	*people
	asked     int             // one by one
	generated map[string]bool // by ID, once all are known
}

// askedModes is how many registrations are asked for one by one; then all are read at once.
const askedModes = 20

func (m *modes) of(d *seenDevice) string {
	mode := d.Registration.SecurityMode
	if mode != string(provision.PSK) {
		return mode
	}
	if m.asked++; m.asked <= askedModes {
		var r listedRegistration
		if m.ask(http.MethodGet, platform.RegistrationAddress(d.ID), nil, &r) == nil {
			return r.ServerSecurity.SecurityMode
		}
		return mode // it came by itself
	}
	if m.generated == nil {
		m.generated = map[string]bool{}
		for r, err := range listed[listedRegistration](m.api, platform.RegistrationsPath, nil, platform.Registrations, all) {
			if err != nil {
				break // PSK is true as well
			}
			if r.ServerSecurity.SecurityMode == string(provision.PSKGenerated) {
				m.generated[r.ID] = true
			}
		}
	}
	if m.generated[d.ID] {
		mode = string(provision.PSKGenerated)
	}
	return mode
}

type listedRegistration struct {
	ID             string
	ServerSecurity struct{ SecurityMode string }
}

// showDevice prints what an operator said of a device, if anybody did, and what is known of
// it since.
func (p *people) showDevice() error {
	t, err := p.device(p.arguments[0])
	if err != nil {
		return err
	}
	d, err := p.object(t.id)
	if err != nil {
		return err
	}
	known, err := platform.ParseFragments(d.raw)
	if err != nil {
		return fmt.Errorf("reading the answer: %w", err)
	}
	said := platform.Fragments{{Name: "id", Raw: known.Get("id")}, {Name: "endpointId", Raw: known.Get("lwm2mEndpoint")}, {Name: "name", Raw: known.Get("name")}}
	switch body, err := p.api.do(http.MethodGet, platform.RegistrationAddress(t.id.String()), nil); {
	case err == nil:
		if said, err = platform.ParseFragments(body); err != nil {
			return fmt.Errorf("reading the answer: %w", err)
		}
	case statusOf(err) != http.StatusNotFound: // nobody registered it
		return err
	}
	for _, name := range []string{"c8y_Availability", "c8y_Connection", "c8y_LwM2MRegistration"} {
		if raw := known.Get(name); raw != nil {
			said = said.With(name, raw)
		}
	}
	for _, member := range said {
		fmt.Fprintf(p.Out, "%s: %s\n", member.Name, member.Raw)
	}
	var objects struct{ AutoObserved []struct{ Path, Text string } }
	if err := p.ask(http.MethodGet, platform.DeviceAddress(t.id.String(), "objects"), nil, &objects); err != nil && statusOf(err) != http.StatusNotFound {
		return err
	}
	for _, marked := range objects.AutoObserved {
		fmt.Fprintf(p.Out, "%s: %q\n", marked.Path, marked.Text)
	}
	return nil
}

// removeDevice removes one with all that it has, whether or not it was registered here.
func (p *people) removeDevice() error {
	t, err := p.device(p.arguments[0])
	if err != nil {
		return err
	}
	fmt.Fprintf(p.Err, "Deleting %s with its measurements, events, alarms and operations.\n", shown(p.arguments[0]))
	_, err = p.api.do(http.MethodDelete, platform.RegistrationAddress(t.id.String()), nil)
	if statusOf(err) == http.StatusNotFound {
		_, err = p.api.do(http.MethodDelete, platform.ObjectsPath+"/"+t.id.String(), nil)
	}
	if err != nil {
		return err
	}
	if p.upgrading() {
		fmt.Fprintf(p.Err, "A node of the earlier release may have kept its data: DELETE with source=%s removes that.\n", t.id)
	}
	return p.say("There is no device %s any more.", shown(p.arguments[0]))
}
