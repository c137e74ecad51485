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
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/client"
)

// deviceList holds the flags of `dormouse devices list`.
type deviceList struct {
	group, state, silent string
	json                 bool
}

func (l *deviceList) flags(f *flagSet) {
	f.StringVar(&l.group, "group", "", "list only devices"+groupFlagHelp)
	f.StringVar(&l.state, "state", "", "list only devices in this `STATE`: active or suspended")
	f.StringVar(&l.silent, "silent", "", "list only devices that have sent no message for this `DURATION`, such as 36h or 7d")
	f.BoolVar(&l.json, "json", false, "print each device as a line of JSON")
}

// filter builds the inventory filter from the flags and a name pattern. A pattern without * matches any
// part of a name.
func (l *deviceList) filter(pattern string) (string, error) {
	filter := "has(lwm2mEndpoint)"
	if pattern != "" {
		if !strings.Contains(pattern, "*") {
			pattern = "*" + pattern + "*"
		}
		text := queryPattern(pattern)
		filter += " and (lwm2mEndpoint eq " + text + " or name eq " + text + ")"
	}
	switch strings.ToLower(l.state) {
	case "":
	case "active":
		filter += " and not(c8y_LwM2MRegistration.suspended eq true)"
	case "suspended":
		filter += " and c8y_LwM2MRegistration.suspended eq true"
	default:
		return "", wrong("--state %q is not valid: it must be active or suspended", l.state)
	}
	if l.silent != "" {
		since, err := parseSince(l.silent, time.Now())
		if err != nil {
			return "", err
		}
		filter += " and c8y_Availability.lastMessage lt '" + string(platform.AppendTime(nil, since)) + "'"
	}
	return filter, nil
}

// list prints the matching devices, sorted by endpoint name. The --group flag is applied on the client
// side, to the results of the query.
func (l *deviceList) list(inv *invocation) error {
	pattern := ""
	if len(inv.arguments) == 1 {
		pattern = inv.arguments[0]
	}
	if strings.HasPrefix(pattern, "sort:") {
		return wrong("devices list accepts only a name pattern; to sort the devices, run: dormouse devices find %s", shown(pattern))
	}
	filter, err := l.filter(pattern)
	if err != nil {
		return err
	}
	var memberIDs map[ids.Object]bool
	if l.group != "" {
		if memberIDs, err = inv.groupMemberIDs(l.group); err != nil {
			return err
		}
	}
	query := url.Values{"query": {"$filter=(" + filter + ") $orderby=lwm2mEndpoint asc"}, "withChildren": {"false"}}
	out := columns{out: inv.Out}
	modes := securityModes{invocation: inv}
	if !l.json {
		err = out.row("ENDPOINT", "ID", "SECURITY", "STATE", "NAME", "LAST CONTACT")
	}
	for item, listErr := range listed[withJSON[client.Device]](inv.api, platform.ObjectsPath, query, platform.ManagedObjects, all) {
		if err = errors.Join(err, listErr); err != nil {
			break
		}
		d := item.value
		if id, parseErr := ids.ParseObject(d.ID); memberIDs != nil && (parseErr != nil || !memberIDs[id]) {
			continue
		}
		if l.json {
			_, err = fmt.Fprintf(inv.Out, "%s\n", item.raw)
			continue
		}
		name := d.Name
		if name == d.Endpoint { // the device has no display name
			name = ""
		}
		err = out.row(shown(d.Endpoint), d.ID, orNone(modes.lookUp(&d)), deviceState(&d), orNone(shown(name)), lastContact(&d))
	}
	return out.end(err)
}

// groupMemberIDs returns the IDs of the devices in a group and its subgroups.
func (inv *invocation) groupMemberIDs(name string) (map[ids.Object]bool, error) {
	group, err := inv.findGroup(name)
	if err != nil {
		return nil, err
	}
	list, err := inv.groupMembers(group, true)
	set := make(map[ids.Object]bool, len(list))
	for _, t := range list {
		set[t.id] = true
	}
	return set, err
}

func deviceState(d *client.Device) string {
	switch {
	case !d.Registration.ReplacedAt.IsZero():
		return "replaced"
	case d.Registration.Suspended:
		return "suspended"
	}
	return "active"
}

func lastContact(d *client.Device) string {
	t := d.Availability.LastMessage
	if t.IsZero() {
		return "never"
	}
	return t.UTC().Format(time.RFC3339)
}

// securityModes looks up the security modes in the devices' configurations. The mode in a device's inventory
// entry is not precise enough, because the inventory shows PSK_GENERATED as PSK.
type securityModes struct {
	*invocation
	lookups   int             // the number of PSK devices looked up so far
	generated map[string]bool // the IDs of PSK_GENERATED devices; nil until the whole list is read
}

// maxSingleLookups is the number of device configurations that securityModes fetches with one request each.
// If more are needed, it fetches the list of all configurations instead.
const maxSingleLookups = 20

// lookUp returns the security mode from a device's configuration. If an API request fails, it falls back to
// the mode in the device's inventory entry.
func (m *securityModes) lookUp(d *client.Device) string {
	mode := d.Registration.SecurityMode
	if mode != string(provision.PSK) {
		return mode
	}
	m.lookups++
	if m.lookups <= maxSingleLookups {
		var r api.RegistrationJSON
		if m.ask(http.MethodGet, platform.RegistrationAddress(d.ID), nil, &r) == nil {
			return r.ServerSecurity.Mode
		}
		return mode // no operator has configured the device
	}
	if m.generated == nil {
		m.generated = map[string]bool{}
		for r, err := range listed[api.RegistrationJSON](m.api, platform.RegistrationsPath, nil, platform.Registrations, all) {
			if err != nil {
				break // "PSK" is less precise, but not wrong
			}
			if r.ServerSecurity.Mode == string(provision.PSKGenerated) {
				m.generated[r.ID] = true
			}
		}
	}
	if m.generated[d.ID] {
		mode = string(provision.PSKGenerated)
	}
	return mode
}

// isAbsentOrForbidden reports whether a part of a device's description does not exist, or may not be read by the user.
func isAbsentOrForbidden(err error) bool {
	return statusOf(err) == http.StatusNotFound || statusOf(err) == http.StatusForbidden
}

// showDevice prints the configuration that an operator entered for a device, if there is one, followed
// by the device's attributes, position, connection state and automatic observations. For a gateway, it finally lists the end
// devices.
func (inv *invocation) showDevice() error {
	t, err := inv.findDevice(inv.arguments[0])
	if err != nil {
		return err
	}
	d, err := inv.fetchObject(t.id)
	if err != nil {
		return err
	}
	fields := platform.Fragments{{Name: "id", Raw: d.Members["id"]}, {Name: "endpointId", Raw: d.Members["lwm2mEndpoint"]}, {Name: "name", Raw: d.Members["name"]}}
	switch body, err := inv.api.do(http.MethodGet, platform.RegistrationAddress(t.id.String()), nil); {
	case err == nil:
		if fields, err = platform.ParseFragments(body); err != nil {
			return fmt.Errorf("cannot read the server's response: %w", err)
		}
	case !isAbsentOrForbidden(err): // 404 means that no operator has configured the device
		return err
	}
	for _, name := range []string{attributes.Fragment, attributes.PositionFragment, "c8y_Availability", "c8y_Connection", "c8y_LwM2MRegistration"} {
		if raw := d.Members[name]; raw != nil {
			fields = fields.With(name, raw)
		}
	}
	for _, member := range fields {
		fmt.Fprintf(inv.Out, "%s: %s\n", member.Name, member.Raw)
	}
	if x := d.EndDevice; x != nil {
		fmt.Fprintf(inv.Out, "gateway: %q\ndeviceId: %q\n", strings.TrimSuffix(d.Endpoint, "/"+x.DeviceID), x.DeviceID)
		if x.Prefix == "" {
			fmt.Fprintln(inv.Out, "prefix: none, it has left its gateway")
		} else {
			fmt.Fprintf(inv.Out, "prefix: %q\n", x.Prefix)
		}
	}
	if err := inv.showReplacement(t.id, &d); err != nil {
		return err
	}
	inv.printKeyState(d.Endpoint)
	if err := inv.showConnection(t.id); err != nil {
		return err
	}
	var objects api.DeviceObjectsJSON
	if err := inv.ask(http.MethodGet, platform.DeviceAddress(t.id.String(), "objects"), nil, &objects); err != nil && !isAbsentOrForbidden(err) {
		return err
	}
	for _, marked := range objects.AutoObserved {
		fmt.Fprintf(inv.Out, "%s: %q\n", marked.Path, marked.Text)
	}
	return inv.showEndDevices(t.id)
}

// removeDevice deletes a device with all of its data, whether or not an operator has configured the
// device.
func (inv *invocation) removeDevice() error {
	t, err := inv.findDevice(inv.arguments[0])
	if err != nil {
		return err
	}
	more := inv.describeEndDevices(t.id)
	if d, err := inv.fetchObject(t.id); err == nil && d.EndDevice != nil && d.EndDevice.Prefix != "" {
		more = " As long as its gateway still lists it, it will be created again as a new device."
	}
	fmt.Fprintf(inv.Err, "Deleting %s with its measurements, events, alarms and operations.\n", shown(inv.arguments[0]))
	_, err = inv.api.do(http.MethodDelete, platform.RegistrationAddress(t.id.String()), nil)
	if statusOf(err) == http.StatusNotFound {
		_, err = inv.api.do(http.MethodDelete, platform.ObjectsPath+"/"+t.id.String(), nil)
	}
	if err != nil {
		return err
	}
	return inv.say("The device %s was deleted.%s", shown(inv.arguments[0]), more)
}
