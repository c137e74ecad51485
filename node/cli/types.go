package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/api"
	"dormouse/node/service/devicetypes"
	"dormouse/node/view"
)

// typesCommand holds the flags of `dormouse types`.
type typesCommand struct {
	*invocation
	version         string
	dryRun, replace bool
	planned         []*model.Object // the objects of the files that a dry run has accepted so far
}

func init() { register(declareTypes) }

func declareTypes(inv *invocation) command {
	t := &typesCommand{invocation: inv}
	version := func(f *flagSet) {
		f.StringVar(&t.version, "version", "", "the `VERSION` of the object, such as 1.1; the default is the newest version")
	}
	return command{
		Use: "types", Short: "define LwM2M objects, and map their values to data", Topic: cmdtree.Devices,
		Long: "A device type is the definition of an LwM2M object, together with the mappings of its resources. A mapping turns the " +
			"values of a resource into measurements, events or alarms. See docs/device-types.md for details.",
		Verbs: []command{
			{Use: "list", Short: "list the LwM2M objects that the server knows", Run: t.list},
			{Use: "show OBJECT", Short: "show the resources of an object, and their mappings", Run: t.show, Flags: func(f *flagSet) {
				version(f)
				f.BoolVar(&t.json, "json", false, "print the object as JSON")
			}},
			{Use: "add OBJECT|FILE|FOLDER...", Short: "start recording the values of a built-in object, or add object definitions " +
				"from XML files", Run: t.add,
				Long: `An argument that is a number is the ID of a standard LwM2M object that dormouse already knows (the built-in registry),
unless a file with that name exists. The server then observes the object's numeric resources, and stores their values as
measurements. Existing mappings are not changed.

  dormouse types add 3303

If you pass a folder or a ZIP file, all XML files in it and its subfolders are added, up to 2000 files and 64 MiB in total.
A dash (-) reads a file from standard input. If the server rejects an object or a file, the others are still stored, and the
exit status is 1.`,
				Flags: func(f *flagSet) {
					version(f)
					f.BoolVar(&t.dryRun, "dry-run", false, "print what would change, without changing anything")
					f.BoolVar(&t.replace, "replace", false, "accept an object definition even if a different object already has the "+
						"same object ID")
					f.BoolVar(&t.json, "json", false, "print the result for each file as JSON")
				}},
			{Use: "set OBJECT RESOURCE MAPPING", Short: "set the mapping of a resource", Run: t.set, Flags: version,
				Long: `MAPPING is the mapping as JSON text, the name of a JSON file, or a dash (-) to read the JSON from standard input.

  dormouse types set 3303 5700 '{"measurement":{"type":"c8y_Temperature","series":"c8y_Temperature.T","unit":"C"}}'

Each instance of the object is stored as a separate measurement series. With the series name T, the lowest instance
uses T, and further instances use T_1 and so on. To choose where the instance number appears, put a placeholder in the
series name, as in "T{instance}". To take the unit from the device's resource 5701, add "unitFromDevice":true to the mapping.`},
			{Use: "remove OBJECT [RESOURCE]", Short: "remove the tenant's own definition of an object with all of its mappings, or " +
				"only the mapping of one resource",
				Long: "If the tenant inherits a definition or mapping for the same object, the inherited version then " +
					"applies again.", Run: t.remove, Flags: version},
		},
	}
}

// describeOrigin converts the API's code for where an object definition comes from, such as BUILT_IN, into
// display text.
func describeOrigin(origin string) string {
	switch origin {
	case "BUILT_IN":
		return "built in"
	case "OWN":
		return "own"
	}
	return strings.ToLower(origin)
}

func (t *typesCommand) list() error {
	return printTable(t.invocation, api.ProtocolsPath, "deviceProtocols", "OBJECT\tVERSION\tNAME\tFROM\tRESOURCES\tMAPPED", all, func(o devicetype.SummaryJSON) []string {
		return []string{fmt.Sprint(o.Object), o.Version, shown(o.Name), describeOrigin(o.Origin), strconv.Itoa(o.ResourceCount), strconv.Itoa(o.MappedCount)}
	})
}

// typePath returns the API path for an object ID, or for an object ID and a resource ID.
func (t *typesCommand) typePath(parts ...string) (string, error) {
	for _, id := range parts {
		if _, err := strconv.ParseUint(id, 10, 16); err != nil {
			return "", wrong("%q is not a valid object or resource ID: specify a number such as 3303", id)
		}
	}
	path := api.ProtocolsPath + "/" + strings.Join(parts, "/resources/")
	if t.version == "" {
		return path, nil
	}
	if _, err := lwm2m.ParseVersion(t.version); err != nil {
		return "", wrong("%q is not a valid object version: specify a version such as 1.1", t.version)
	}
	return path + "?version=" + t.version, nil
}

// show prints an object, and a table of its resources with their mappings.
func (t *typesCommand) show() error {
	path, err := t.typePath(t.arguments...)
	if err != nil {
		return err
	}
	body, err := t.api.do(http.MethodGet, path, nil)
	if err != nil || t.json {
		return t.printJSON(body, err)
	}
	var o devicetype.ProtocolJSON
	if err := json.Unmarshal(body, &o); err != nil {
		return fmt.Errorf("cannot read the server's response: %w", err)
	}
	fmt.Fprintf(t.Out, "%d %s %s, %s\n\n", o.Object, shown(o.Name), o.Version, describeOrigin(o.Origin))
	rows := [][]string{{"RESOURCE", "NAME", "ALLOWS", "TYPE", "UNIT", "BECOMES"}}
	for _, r := range o.Resources {
		rows = append(rows, []string{fmt.Sprint(r.ID), shown(r.Name), orNone(r.Operations), orNone(r.Type), orNone(shown(r.Units)), orNone(string(r.Mapping))})
	}
	return t.printRows(rows)
}

// printJSON prints a response body from the API, followed by a newline. If err is not nil, it prints
// nothing and returns err.
func (inv *invocation) printJSON(body []byte, err error) error {
	if err == nil {
		_, err = inv.Out.Write(append(body, '\n'))
	}
	return err
}

// isObjectID reports whether an argument of `dormouse types add` is an object ID, that is, a number
// that is not also the name of an existing file.
func isObjectID(name string) bool {
	if name == "" || strings.Trim(name, "0123456789") != "" {
		return false
	}
	info, err := os.Stat(name)
	return err != nil || info.IsDir()
}

// addRegistryObject adds the LwM2M object with the given ID from the built-in OMA registry as a device type. The
// type gets the suggested mappings from resources to measurements, events and alarms, and addRegistryObject prints
// what those mappings do.
func (t *typesCommand) addRegistryObject(id string) error {
	query := url.Values{"dryRun": {strconv.FormatBool(t.dryRun)}}
	if t.version != "" {
		query.Set("version", t.version)
	}
	body, err := t.api.do(http.MethodPost, devicetypes.RecordPath(id)+"?"+query.Encode(), nil)
	if err != nil || t.json {
		return t.printJSON(body, err)
	}
	var recorded devicetypes.Recorded
	if err := json.Unmarshal(body, &recorded); err != nil {
		return fmt.Errorf("cannot read the server's response: %w", err)
	}
	for _, o := range recorded.Types {
		result := "exists"
		if o.Created {
			result = "created"
		}
		if t.dryRun {
			result = strings.Replace(result, "created", "would be created", 1) + " (dry run)"
		}
		fmt.Fprintf(t.Out, "%d %s %s: %s\n  %s\n", o.ObjectID, shown(o.Name), o.Version, result, printable(o.Text))
	}
	return nil
}

// addFile uploads one object definition file, or checks it in a dry run, and prints the result.
func (t *typesCommand) addFile(name string, text []byte) error {
	query := url.Values{}
	for name, on := range map[string]bool{"dryRun": t.dryRun, "replace": t.replace} {
		if on {
			query.Set(name, "true")
		}
	}
	upload := *t.api
	upload.media = "application/xml"
	body, err := upload.do(http.MethodPost, api.ProtocolsPath+"?"+query.Encode(), text)
	if err != nil {
		return err
	}
	var u api.UploadedProtocolsJSON
	if err := json.Unmarshal(body, &u); err != nil {
		return fmt.Errorf("cannot read the server's response: %w", err)
	}
	if t.dryRun {
		if err := t.predictUpload(text, &u); err != nil {
			return err
		}
	}
	if t.json {
		return t.printJSON(body, nil)
	}
	t.printUploadResult(name, &u)
	return nil
}

// printUploadResult prints what happened to each object of a file. Remarks go to standard error.
func (t *typesCommand) printUploadResult(file string, u *api.UploadedProtocolsJSON) {
	for _, o := range u.Protocols {
		result := strings.ToLower(o.Result)
		if t.dryRun && result != "unchanged" {
			result = "would be " + result
		}
		fmt.Fprintf(t.Out, "%d %s %s: %s\n", o.Object, shown(o.Name), o.Version, result)
		for _, c := range o.Changes {
			fmt.Fprintf(t.Out, "  %s\n", printable(view.DescribeDefinitionChange(c)))
		}
		if result == "created" {
			_ = t.say("A definition alone turns no value into a measurement. To record the values of this object, run: %s",
				t.hint("types add", o.Object, "--version", o.Version))
		}
		if o.Other != "" {
			_ = t.say("%s: the object ID %d is also used by a different object, named %s.", shown(file), o.Object, strconv.Quote(o.Other))
		}
		for _, id := range o.Unused {
			_ = t.say("%s: object %d no longer defines resource %d, but the mapping of that resource is kept.", shown(file), o.Object, id)
		}
	}
	for _, r := range u.Remarks {
		at := shown(file)
		if r.Line > 0 {
			at += ", line " + strconv.Itoa(r.Line)
		}
		if r.Resource != "" {
			at += ", resource " + printable(r.Resource)
		} else if r.Object != "" {
			at += ", object " + printable(r.Object)
		}
		_ = t.say("%s: %s", at, printable(r.Text))
	}
}

func (t *typesCommand) set() error {
	path, err := t.typePath(t.arguments[:2]...)
	if err != nil {
		return err
	}
	text := []byte(t.arguments[2])
	if !strings.HasPrefix(strings.TrimSpace(t.arguments[2]), "{") {
		if text, err = t.read(t.arguments[2]); err != nil {
			return err
		}
	}
	if _, err := t.api.do(http.MethodPut, path, text); err != nil {
		return err
	}
	return t.say("The mapping of resource %s of object %s was saved.", t.arguments[1], t.arguments[0])
}

func (t *typesCommand) remove() error {
	path, err := t.typePath(t.arguments...)
	if err != nil {
		return err
	}
	if _, err := t.api.do(http.MethodDelete, path, nil); err != nil {
		return err
	}
	if len(t.arguments) == 2 {
		return t.say("The mapping of resource %s of object %s was removed.", t.arguments[1], t.arguments[0])
	}
	return t.say("Object %s was removed.", t.arguments[0])
}
