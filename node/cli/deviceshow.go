package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/node/api"
	"dormouse/node/client"
	"dormouse/node/service/groups"
)

// shownFragments are the fragments of a managed object that `dormouse devices show` prints.
var shownFragments = []string{attributes.Fragment, attributes.PositionFragment, "c8y_Availability", "c8y_Connection", "c8y_LwM2MRegistration"}

// deviceReport is what `dormouse devices show` prints. A part that the user may not read is empty.
type deviceReport struct {
	fields      platform.Fragments // the configuration, the shownFragments and the replacement
	device      client.Device
	groups      []groups.Location
	rhythm      platform.Rhythm
	credentials api.ShownCredentials
	objects     api.DeviceObjectsJSON
	endDevices  []client.Device
}

func (inv *invocation) showDevice() error {
	t, err := inv.findDevice(inv.arguments[0])
	if err != nil {
		return err
	}
	report, err := inv.readDeviceReport(t)
	if err != nil {
		return err
	}
	return inv.printResult(report, func() error { return inv.printDeviceReport(report) })
}

func (inv *invocation) readDeviceReport(t target) (*deviceReport, error) {
	var device client.Device
	err := inv.ask(http.MethodGet, platform.ObjectsPath+"/"+t.id.String()+"?withChildren=false&withGroups=true", nil, &device)
	if err != nil {
		return nil, err
	}
	r := &deviceReport{device: device}
	r.fields, err = inv.readDeviceFields(t, &device)
	if err != nil {
		return nil, err
	}
	var parents []string
	for _, reference := range device.AssetParents.References {
		parents = append(parents, reference.Object.ID)
	}
	r.groups, err = inv.locateGroups(parents...)
	if err != nil && !isAbsentOrForbidden(err) {
		return nil, err
	}
	slices.SortFunc(r.groups, func(a, b groups.Location) int { return strings.Compare(a.Path, b.Path) })
	_ = inv.ask(http.MethodGet, platform.CredentialsAddress(device.Endpoint), nil, &r.credentials) // few users may read them
	for resource, part := range map[string]any{"rhythm": &r.rhythm, "objects": &r.objects} {
		err = inv.ask(http.MethodGet, platform.DeviceAddress(t.id.String(), resource), nil, part)
		if err != nil && !isAbsentOrForbidden(err) {
			return nil, err
		}
	}
	path, query := client.EndDevicesRequest(t.id.String())
	children, err := listAll[platform.ReferenceTo[client.Device]](inv.api, path, query, platform.ReferencesList)
	for _, child := range children {
		if child.Object.EndDevice != nil {
			r.endDevices = append(r.endDevices, child.Object)
		}
	}
	return r, err
}

func (inv *invocation) readDeviceFields(t target, d *client.Device) (platform.Fragments, error) {
	fields, err := inv.fetchFragments(platform.RegistrationAddress(t.id.String()))
	if isAbsentOrForbidden(err) { // 404 means that no operator has configured the device
		fields = platform.Fragments{{Name: "id", Raw: d.Members["id"]}, {Name: "endpointId", Raw: d.Members["lwm2mEndpoint"]}, {Name: "name", Raw: platform.Encode(d.Name)}}
	} else if err != nil {
		return nil, err
	}
	for _, name := range shownFragments {
		if raw := d.Members[name]; raw != nil {
			fields = fields.With(name, raw)
		}
	}
	if d.Registration.InServiceSince.IsZero() && d.Registration.ReplacedAt.IsZero() {
		return fields, nil
	}
	replacement, err := inv.fetchFragments(replacementAddress(t.id))
	return append(fields, replacement...), err
}

// fetchFragments returns the members of the JSON object at an API path, in their order.
func (inv *invocation) fetchFragments(path string) (platform.Fragments, error) {
	body, err := inv.api.do(http.MethodGet, path, nil)
	if err != nil {
		return nil, err
	}
	fields, err := platform.ParseFragments(body)
	if err != nil {
		return nil, fmt.Errorf("cannot read the server's response: %w", err)
	}
	return fields, nil
}

// MarshalJSON implements json.Marshaler.
func (r *deviceReport) MarshalJSON() ([]byte, error) {
	members := platform.Members{}
	for _, f := range r.fields {
		members[f.Name] = f.Raw
	}
	return platform.EncodeObject(struct {
		State        string              `json:"state,omitempty"`
		Groups       []groups.Location   `json:"groups"`
		EndDevice    *platform.EndDevice `json:"dormouse_EndDevice,omitempty"`
		Rhythm       platform.Rhythm     `json:"rhythm,omitzero"`
		KeyRotation  *api.KeyRotation    `json:"keyRotation,omitempty"`
		AutoObserved []api.AutoObserved  `json:"autoObserved,omitempty"`
		EndDevices   []client.Device     `json:"endDevices,omitempty"`
	}{r.rhythm.State, append([]groups.Location{}, r.groups...), r.device.EndDevice, r.rhythm, r.credentials.Rotation, r.objects.AutoObserved, r.endDevices}, members)
}

// summaryFields are printed first, in this order, because they say which device this is and how it is doing.
var summaryFields = []string{"name", "endpointId", "id", "state", "groups", attributes.Fragment, attributes.PositionFragment}

// outline returns the fields that have a value, as a summary and the remaining details.
func (r *deviceReport) outline() (summary, details platform.Fragments) {
	paths := []string{}
	for _, g := range r.groups {
		paths = append(paths, g.Path)
	}
	state := platform.Encode(cmp.Or(stateWords[r.rhythm.State], r.rhythm.State))
	details = withoutEmpty(r.fields.With("state", state)).With("groups", platform.Encode(paths))
	for _, name := range summaryFields {
		if raw := details.Get(name); raw != nil {
			summary = append(summary, platform.Fragment{Name: name, Raw: raw})
			details = details.Without(name)
		}
	}
	return summary, details
}

func (inv *invocation) printDeviceReport(r *deviceReport) error {
	summary, details := r.outline()
	printOutline(inv.Out, "", summary)
	fmt.Fprintln(inv.Out)
	printOutline(inv.Out, "", details)
	if x := r.device.EndDevice; x != nil {
		fmt.Fprintf(inv.Out, "gateway: %q\ndeviceId: %q\n", strings.TrimSuffix(r.device.Endpoint, "/"+x.DeviceID), x.DeviceID)
		if x.Prefix == "" {
			fmt.Fprintln(inv.Out, "prefix: none, it has left its gateway")
		} else {
			fmt.Fprintf(inv.Out, "prefix: %q\n", x.Prefix)
		}
	}
	if rotation := r.credentials.Rotation; rotation != nil && rotation.Text != "" {
		fmt.Fprintf(inv.Out, "key: %q\n", rotation.Text)
	}
	if r.rhythm.Connection != nil {
		printConnection(inv.Out, r.rhythm.Connection)
	}
	for _, marked := range r.objects.AutoObserved {
		fmt.Fprintf(inv.Out, "%s: %q\n", marked.Path, marked.Text)
	}
	rows := [][]string{{"END DEVICE", "ID", "PREFIX", "STATUS", "LAST CONTACT"}}
	for _, d := range r.endDevices {
		rows = append(rows, []string{
			shown(d.EndDevice.DeviceID), d.ID, cmp.Or(d.EndDevice.Prefix, "(left)"), strings.ToLower(d.Availability.Status), lastContact(d.Availability),
		})
	}
	return inv.printSection(rows)
}
