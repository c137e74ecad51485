package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// deviceList holds the flags of `dormouse devices list`.
type deviceList struct {
	selected      selection
	state, silent string
	json          bool
}

func (l *deviceList) flags(f *flagSet) {
	l.selected.flags(f)
	f.StringVar(&l.state, "state", "", "list only devices in this `STATE`: active or suspended")
	f.StringVar(&l.silent, "silent", "", "list only devices that have sent no message for this `DURATION`, such as 36h or 7d")
	f.BoolVar(&l.json, "json", false, "print each device as a line of JSON")
}

// filter builds the inventory filter from the flags and a name pattern. A pattern without * matches any
// part of a name.
func (l *deviceList) filter(pattern string) (string, error) {
	condition := "has(lwm2mEndpoint)"
	if pattern != "" {
		if !strings.Contains(pattern, "*") {
			pattern = "*" + pattern + "*"
		}
		text := queryPattern(pattern)
		condition += " and (lwm2mEndpoint eq " + text + " or name eq " + text + ")"
	}
	switch strings.ToLower(l.state) {
	case "":
	case "active":
		condition += " and not(c8y_LwM2MRegistration.suspended eq true)"
	case "suspended":
		condition += " and c8y_LwM2MRegistration.suspended eq true"
	default:
		return "", wrong("--state %q is not valid: it must be active or suspended", l.state)
	}
	if l.silent != "" {
		since, err := parseSince(l.silent, time.Now())
		if err != nil {
			return "", err
		}
		condition += " and c8y_Availability.lastMessage lt '" + string(platform.AppendTime(nil, since)) + "'"
	}
	return condition, nil
}

// listedDevice is what `dormouse devices list` prints of a device.
type listedDevice struct {
	id                                   ids.Object
	endpoint, mode, state, name, contact string
	json                                 []byte // only with --json
}

func (l *deviceList) deviceOf(id ids.Object, d *listedObject) listedDevice {
	one := listedDevice{id: id, endpoint: d.endpoint, mode: d.registration.SecurityMode, state: deviceState(d), contact: lastContact(d.availability)}
	if d.name != d.endpoint { // the device has a display name
		one.name = d.name
	}
	if l.json {
		one.json = d.raw
	}
	return one
}

// list prints the matching devices, sorted by endpoint name.
func (l *deviceList) list(inv *invocation) error {
	pattern := ""
	if len(inv.arguments) == 1 {
		pattern = inv.arguments[0]
	}
	if strings.HasPrefix(pattern, "sort:") {
		return wrong("devices list accepts only a name pattern; to sort the devices, run: %s", inv.hint("devices find", shown(pattern)))
	}
	condition, err := l.filter(pattern)
	if err != nil {
		return err
	}
	devices, err := l.sortedDevices(inv, condition)
	if err != nil {
		return err
	}
	modes := securityModes{invocation: inv, lookupsLeft: maxSingleLookups}
	if l.selected.isSet() && len(devices) <= maxGroupLookups {
		modes.lookupsLeft = len(devices)
	}
	out := columns{out: inv.Out}
	if !l.json {
		err = out.row("ENDPOINT", "ID", "SECURITY", "STATE", "NAME", "LAST CONTACT")
	}
	for i := 0; i < len(devices) && err == nil; i++ {
		d := &devices[i]
		if l.json {
			_, err = fmt.Fprintf(inv.Out, "%s\n", d.json)
		} else {
			err = out.row(shown(d.endpoint), d.id.String(), orNone(modes.lookUp(d)), d.state, orNone(shown(d.name)), d.contact)
		}
	}
	return out.end(err)
}

// sortedDevices returns the devices that match an inventory filter, sorted by endpoint name. It sorts them itself, because
// the server would have to rank the whole fleet again for each page.
func (l *deviceList) sortedDevices(inv *invocation, condition string) (devices []listedDevice, err error) {
	err = l.eachDevice(inv, condition, func(id ids.Object, d *listedObject) { devices = append(devices, l.deviceOf(id, d)) })
	slices.SortFunc(devices, func(a, b listedDevice) int {
		return cmp.Or(filter.TextValue(a.endpoint).Compare(filter.TextValue(b.endpoint)), cmp.Compare(a.id, b.id))
	})
	return devices, err
}

// eachDevice visits those of the selected devices that meet the condition.
func (l *deviceList) eachDevice(inv *invocation, condition string, visit func(ids.Object, *listedObject)) error {
	query := url.Values{"query": {"$filter=(" + condition + ")"}, "withChildren": {"false"}}
	switch {
	case !l.selected.isSet():
		return inv.eachListedObject(query, visit)
	case l.selected.isOnlyGroup():
		group, err := inv.findGroup(l.selected.group)
		if err != nil {
			return err
		}
		return inv.eachGroupMember(group, condition, visit)
	}
	devices, err := l.selected.list(inv, false)
	for part := range slices.Chunk(devices, filter.MaxIDs) {
		var wanted []string
		for _, device := range part {
			wanted = append(wanted, device.ID)
		}
		query.Set("ids", strings.Join(wanted, ","))
		err = inv.eachListedObject(query, visit)
		if err != nil {
			break
		}
	}
	return err
}

func (inv *invocation) eachListedObject(query url.Values, visit func(ids.Object, *listedObject)) error {
	for d, err := range listed[listedObject](inv.api, platform.ObjectsPath, query, platform.ManagedObjects, all) {
		id, idErr := ids.ParseObject(d.id)
		if err != nil || idErr != nil {
			return cmp.Or(err, idErr)
		}
		visit(id, &d)
	}
	return nil
}

func deviceState(d *listedObject) string {
	switch {
	case !d.registration.ReplacedAt.IsZero():
		return "replaced"
	case d.registration.Suspended:
		return "suspended"
	}
	return "active"
}

func lastContact(a platform.Availability) string {
	t := a.LastMessage
	if t.IsZero() {
		return "never"
	}
	return t.UTC().Format(time.RFC3339)
}

// securityModes looks up the security modes in the devices' configurations. The mode in a device's inventory
// entry is not precise enough, because the inventory shows PSK_GENERATED as PSK.
type securityModes struct {
	*invocation
	lookupsLeft int             // the number of configurations that may still be fetched with one request each
	generated   map[string]bool // the IDs of PSK_GENERATED devices; nil until the whole list is read
}

// maxSingleLookups is the number of device configurations that securityModes fetches with one request each.
// If more are needed, it fetches the list of all configurations instead. For a group of up to maxGroupLookups devices,
// it never fetches that list, whose length depends on the whole fleet.
const maxSingleLookups, maxGroupLookups = 20, 1000

// lookUp returns the security mode from a device's configuration. If an API request fails, it falls back to
// the mode in the device's inventory entry.
func (m *securityModes) lookUp(d *listedDevice) string {
	if d.mode != string(provision.PSK) {
		return d.mode
	}
	if m.lookupsLeft > 0 {
		m.lookupsLeft--
		var r api.RegistrationJSON
		err := m.ask(http.MethodGet, platform.RegistrationAddress(d.id.String()), nil, &r)
		if err != nil {
			return d.mode // no operator has configured the device
		}
		return r.ServerSecurity.Mode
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
	if m.generated[d.id.String()] {
		return string(provision.PSKGenerated)
	}
	return d.mode
}

// isAbsentOrForbidden reports whether a part of a device's description does not exist, or may not be read by the user.
func isAbsentOrForbidden(err error) bool {
	return statusOf(err) == http.StatusNotFound || statusOf(err) == http.StatusForbidden
}

// removeDevice deletes a device with all of its data, whether or not an operator has configured the
// device.
func (inv *invocation) removeDevice(fromArchive bool) error {
	t, err := inv.findDevice(inv.arguments[0])
	if err != nil {
		return err
	}
	more := inv.describeEndDevices(t.id)
	if d, err := inv.fetchObject(t.id); err == nil && d.EndDevice != nil && d.EndDevice.Prefix != "" {
		more = " As long as its gateway still lists it, it will be created again as a new device."
	}
	query := ""
	if fromArchive {
		query = "?" + api.FromArchiveParameter + "=true"
		more += " The next run of dormouse archive removes its readings from the archive."
	}
	_, err = inv.api.do(http.MethodDelete, platform.RegistrationAddress(t.id.String())+query, nil)
	if statusOf(err) == http.StatusNotFound {
		_, err = inv.api.do(http.MethodDelete, platform.ObjectsPath+"/"+t.id.String()+query, nil)
	}
	if err != nil {
		return err
	}
	return inv.say("The device %s was deleted.%s", shown(inv.arguments[0]), more)
}
