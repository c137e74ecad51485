package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/view/groupedit"
)

// deviceEdit holds the flags of `dormouse devices change`.
type deviceEdit struct {
	*invocation
	join, leave []string
}

func changeVerb(inv *invocation) command {
	e := &deviceEdit{invocation: inv}
	return command{
		Use: "change DEVICE [FIELD=VALUE...]", Short: "change the name, attributes, groups or settings of a device", Run: e.run,
		Long: `The fields are those of dormouse devices add. An empty value removes an attribute, or resets a setting to its default.
Everything that you do not name stays as it is. To change a pre-shared key, use dormouse credentials.

  dormouse devices change meter-1 name="Mill Lane 9" attr.floor= awakeTimeRegistrationParameter=30000
  dormouse devices change meter-1 --add-group North/Harbour --remove-group South`,
		Flags: func(f *flagSet) {
			f.StringArrayVar(&e.join, "add-group", nil, "add the device to the `GROUP` with this path, name or ID; may be repeated")
			f.StringArrayVar(&e.leave, "remove-group", nil, "remove the device from this `GROUP`; may be repeated")
		},
	}
}

// run checks the groups before it changes the fields, so that a mistake in either changes nothing.
func (e *deviceEdit) run() error {
	fields := e.arguments[1:]
	if len(fields)+len(e.join)+len(e.leave) == 0 {
		return wrong("specify what to change: FIELD=VALUE, --add-group or --remove-group")
	}
	body, err := e.encodeFields(fields)
	if err != nil {
		return err
	}
	device, err := e.findDevice(e.arguments[0])
	if err != nil {
		return err
	}
	memberships, err := e.planGroups(device)
	if err == nil && len(fields) > 0 {
		err = e.changeFields(device, body)
	}
	if err == nil && len(memberships) > 0 {
		err = e.changeGroups(memberships, nil)
	}
	if err != nil {
		return err
	}
	return e.say("%s was changed.", shown(device.endpoint))
}

// encodeFields converts FIELD=VALUE arguments to the JSON object that changes a device configuration.
func (e *deviceEdit) encodeFields(arguments []string) ([]byte, error) {
	body, settings := appendDetails([]byte{'{'}, arguments)
	for _, text := range settings {
		name, _, _ := strings.Cut(text, "=")
		if strings.HasSuffix(name, "PskKey") {
			return nil, wrong("%s cannot be passed as an argument: use dormouse credentials to change a key", name)
		}
		name, value, err := e.parseSetting(text)
		if err != nil {
			return nil, err
		}
		body = jsontext.AppendString(jsontext.AppendMember(body, name), value)
	}
	return append(body, '}'), nil
}

func (e *deviceEdit) planGroups(device target) (requests []groupedit.Request, err error) {
	var joined []string
	for _, name := range e.join {
		_, group, err := e.loadGroup(name)
		if err != nil {
			return nil, err
		}
		joined = append(joined, group.ID)
		requests = append(requests, groupedit.Assign(group.ID, device.id.String()))
	}
	for _, name := range e.leave {
		tree, group, err := e.loadGroup(name)
		if err != nil {
			return nil, err
		}
		if slices.Contains(joined, group.ID) {
			return nil, wrong("--add-group and --remove-group both name the group %s", shown(group.Path))
		}
		leaving, err := e.planUnassignment(tree, group, []target{device})
		if err != nil {
			return nil, err
		}
		requests = append(requests, leaving...)
	}
	return requests, nil
}

// changeFields changes the device's configuration. It changes the managed object instead if the device has no
// configuration, or if only attributes and the position change, which needs fewer permissions.
func (e *deviceEdit) changeFields(device target, body []byte) error {
	fields, err := platform.ParseFragments(body)
	if err != nil {
		return wrong("each field may be given only once")
	}
	settings := slices.DeleteFunc(fields, func(f platform.Fragment) bool { return provision.IsDetailField(f.Name) })
	if len(settings) > 0 {
		_, err = e.api.do(http.MethodPut, platform.RegistrationAddress(device.id.String()), body)
		if statusOf(err) != http.StatusNotFound {
			return err
		}
	}
	path := platform.ObjectsPath + "/" + device.id.String()
	stored, err := e.fetchFragments(path + "?withChildren=false")
	if err != nil {
		return err
	}
	change, faults := provision.ChangeDetails(stored, body)
	if len(faults) > 0 {
		return faults.AsError()
	}
	ofSettings, err := settingsAsFragments(device, settings)
	if err != nil {
		return err
	}
	_, err = e.api.do(http.MethodPut, path, append(change, ofSettings...).Append(nil))
	return err
}

// settingsAsFragments returns the change of the managed object for the settings of a device that has no configuration.
// The API accepts any value there, so the values are checked here.
func settingsAsFragments(device target, settings platform.Fragments) (change platform.Fragments, err error) {
	checked, _, err := provision.Device{Endpoint: device.endpoint, Mode: provision.NoSec}.Change(settings.Append(nil), provision.Rules{})
	fragments := checked.Fragments().With("name", platform.Encode(cmp.Or(checked.Name, device.endpoint)))
	for _, f := range settings {
		name := f.Name
		if name == "availabilityRequiredInterval" {
			name = "c8y_RequiredAvailability"
		}
		if fragments.Get(name) == nil {
			return nil, fmt.Errorf("%s cannot be set, because %s has no configuration of its own", f.Name, shown(device.endpoint))
		}
		change = append(change, platform.Fragment{Name: name, Raw: fragments.Get(name)})
	}
	return change, err
}
