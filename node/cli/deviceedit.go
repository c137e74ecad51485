package cli

import (
	"cmp"
	"errors"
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
The field securityMode has no default. If you change it or bootstrapSecurityMode, the identity and the keys of the old mode are
removed. Everything else that you do not name stays as it is. To change a pre-shared key, use dormouse credentials.

The fields are changed first, and then the groups. If a later step fails, the error lists the changes that were made.

  dormouse devices change meter-1 name="Mill Lane 9" attr.floor= awakeTimeRegistrationParameter=30000
  dormouse devices change meter-1 --add-group North/Harbour --remove-group South`,
		Flags: func(f *flagSet) {
			f.StringArrayVar(&e.join, "add-group", nil, "add the device to the `GROUP` with this path, name or ID; may be repeated")
			f.StringArrayVar(&e.leave, "remove-group", nil, "remove the device from this `GROUP`; may be repeated")
		},
	}
}

// editStep is one request of `dormouse devices change`.
type editStep struct {
	send func() error
	done string // says what the step has changed
}

// run looks up the groups before it changes the fields, so that a misspelling in either changes nothing.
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
	steps, err := e.planGroups(device)
	if err != nil {
		return err
	}
	if len(fields) > 0 {
		var names []string
		for _, field := range fields {
			name, _, _ := strings.Cut(field, "=")
			names = append(names, shown(name))
		}
		steps = slices.Insert(steps, 0, editStep{func() error { return e.changeFields(device, body) }, "changed " + strings.Join(names, ", ")})
	}
	var done []string
	for _, step := range steps {
		err = step.send()
		if err != nil && len(done) > 0 {
			return fmt.Errorf("%s was changed only in part (%s), and the next step failed: %w", shown(device.endpoint), strings.Join(done, "; "), err)
		} else if err != nil {
			return err
		}
		done = append(done, step.done)
	}
	return e.say("%s was changed.", shown(device.endpoint))
}

// encodeFields converts FIELD=VALUE arguments to the JSON object that changes a device configuration.
func (e *deviceEdit) encodeFields(arguments []string) ([]byte, error) {
	body, settings := appendDetails([]byte{'{'}, arguments)
	for _, text := range settings {
		name, _, _ := strings.Cut(text, "=")
		if strings.HasSuffix(name, "PskKey") {
			return nil, wrong("%s cannot be passed as an argument: use %s to change a key", name, e.hint("credentials"))
		}
		if text == "securityMode=" {
			return nil, wrong("securityMode has no default: specify a mode, such as securityMode=NO_SEC")
		}
		name, value, err := e.parseSetting(text)
		if err != nil {
			return nil, err
		}
		body = jsontext.AppendString(jsontext.AppendMember(body, name), value)
	}
	return append(body, '}'), nil
}

func (e *deviceEdit) planGroups(device target) (steps []editStep, err error) {
	add := func(done string, requests ...groupedit.Request) {
		if len(requests) > 0 {
			steps = append(steps, editStep{func() error { return e.changeGroups(requests, nil) }, done})
		}
	}
	var joined []string
	for _, name := range e.join {
		_, group, err := e.loadGroup(name)
		if err != nil {
			return nil, err
		}
		joined = append(joined, group.ID)
		add("added to "+shown(group.Path), groupedit.Assign(group.ID, device.id.String()))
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
		add("removed from "+shown(group.Path), leaving...)
	}
	return steps, nil
}

// changeFields changes the device's configuration. It changes the managed object instead if the device has no
// configuration, if the user may not change that, or if only attributes and the position change.
func (e *deviceEdit) changeFields(device target, body []byte) error {
	fields, err := platform.ParseFragments(body)
	if err != nil {
		return wrong("each field may be given only once")
	}
	settings := slices.DeleteFunc(fields, func(f platform.Fragment) bool { return provision.IsDetailField(f.Name) })
	var refusal error
	if len(settings) > 0 {
		refusal = e.changeConfiguration(device, body)
		if !isAbsentOrForbidden(refusal) {
			return refusal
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
	if errors.Is(err, errNoConfiguration) && statusOf(refusal) == http.StatusForbidden {
		return refusal
	} else if err != nil {
		return err
	}
	_, err = e.api.do(http.MethodPut, path, append(change, ofSettings...).Append(nil))
	return err
}

// changeConfiguration sends the fields. Like an import, it removes the identity and the keys of a security mode that changes.
func (e *deviceEdit) changeConfiguration(device target, body []byte) error {
	path := platform.RegistrationAddress(device.id.String())
	current, err := e.api.do(http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	stored := provision.Device{}.Draft(current)
	wanted := provision.Device{}.Draft(body)
	isNewMode := map[string]bool{
		"securityMode":          wanted.Mode != "" && wanted.Mode != stored.Mode,
		"bootstrapSecurityMode": wanted.BootstrapMode != "" && wanted.BootstrapMode != stored.BootstrapSecurity(),
	}
	change, _ := platform.ParseFragments(body) // the caller has checked it
	for _, f := range provision.Fields() {
		if isNewMode[f.Name] { // null clears the mode's group of fields, before the other members set some of them again
			change = slices.Insert(change, 0, platform.Fragment{Name: f.Group, Raw: []byte("null")})
		}
	}
	_, err = e.api.do(http.MethodPut, path, change.Append(nil))
	return err
}

var errNoConfiguration = errors.New("has no configuration of its own")

// settingsAsFragments returns the change of the managed object for settings that cannot go to a configuration.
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
			return nil, fmt.Errorf("%s cannot be set, because %s %w", f.Name, shown(device.endpoint), errNoConfiguration)
		}
		change = append(change, platform.Fragment{Name: name, Raw: fragments.Get(name)})
	}
	return change, err
}
