package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/profile"
	"dormouse/internal/util/cmdtree"
)

func init() { register(declareCompare) }

func declareCompare(inv *invocation) command {
	var read, write bool
	return command{
		Use: "compare DEVICE REFERENCE [PATH...]", Short: "show and copy the settings in which two devices differ", Topic: cmdtree.Devices,
		Long: "REFERENCE is another device, or a saved profile in the form profile:NAME. The command compares the values that the " +
			"devices last reported, without contacting the devices. To compare only some settings, specify one or more PATHs, such as /1/0.",
		Run: func() error { return inv.compare(read, write) },
		Flags: func(f *flagSet) {
			f.BoolVar(&read, "read", false, "request the current values from both devices; run the comparison again after they have responded")
			f.BoolVar(&write, "write", false, "write the values of REFERENCE to DEVICE wherever they differ, using one operation for each value")
		},
	}
}

// compare prints the settings in which a device differs from another device or from a profile (a saved set of
// values). If the argument read is true, it instead queues LwM2M Reads that refresh the values. If the
// argument write is true, it also queues an LwM2M Write for each difference.
func (inv *invocation) compare(read, write bool) error {
	if read && write {
		return wrong("--read cannot be combined with --write: use --read first, and use --write after the devices have responded")
	}
	device, err := inv.findDevice(inv.arguments[0])
	if err != nil {
		return err
	}
	id := device.id.String()
	with := inv.arguments[1]
	if !strings.HasPrefix(with, "profile:") {
		if with, err = inv.resolveEndDeviceName(with); err != nil {
			return err
		}
	}
	var r profile.Result
	if err := inv.ask(http.MethodGet, platform.DeviceAddress(id, "compare")+"?with="+url.QueryEscape(with), nil, &r); err != nil {
		return err
	}
	if read {
		return inv.readBothSides(id, &r)
	}
	list, err := differences(&r, inv.arguments[2:])
	if err != nil {
		return err
	}
	out := columns{out: inv.Out}
	_ = out.row("PATH", "NAME", "HERE", "REFERENCE", "STATE") // only buffered, so it cannot fail
	for _, d := range list {
		state := string(d.State)
		if d.Outdated || d.ReferenceOutdated {
			state = "out of date: refresh with --read"
		} else if d.State == profile.Missing {
			state = "no such instance"
		}
		if write && d.Command != "" {
			operation, err := inv.queueOperation(id, d.Command)
			if err != nil {
				return out.end(err)
			}
			state = "operation " + operation
		}
		if err := out.row(d.Path, orNone(shown(d.Name)), formatComparedValue(d.Value), formatComparedValue(d.Reference), state); err != nil {
			return err
		}
	}
	if err := out.end(nil); err != nil {
		return err
	}
	return inv.say("Total: %d same, %d different, %d known for only one side.", r.Same, r.Different, r.Unknown+r.Missing+r.NoReference)
}

// formatComparedValue formats a JSON value for a table cell.
func formatComparedValue(raw json.RawMessage) string {
	var text string
	if json.Unmarshal(raw, &text) == nil {
		return abbreviate(strconv.Quote(text))
	}
	return orNone(abbreviate(string(raw)))
}

// differences returns the resources of a comparison in which a device differs from the device or profile that
// it was compared with. If LwM2M paths are given, it returns only the resources below those paths.
func differences(r *profile.Result, paths []string) (list []profile.Property, err error) {
	var prefixes []string
	for _, text := range paths {
		path, err := lwm2m.ParsePath(text)
		if err != nil || path.IsRoot() || path.IsResourceInstance() {
			return nil, wrong("%q is not a valid path: specify an object, an instance or a resource, such as /1/0", text)
		}
		prefixes = append(prefixes, path.String()+"/")
	}
	for _, instance := range r.Instances {
		for _, d := range instance.Properties {
			below := func(prefix string) bool { return strings.HasPrefix(d.Path+"/", prefix) }
			differs := d.State != profile.Same && (d.State != profile.NoReference || d.ReferenceOutdated)
			if differs && (prefixes == nil || slices.ContainsFunc(prefixes, below)) {
				list = append(list, d)
			}
		}
	}
	return list, nil
}

// readBothSides queues the LwM2M Reads that refresh the values for a comparison, on the device and on the
// reference that it is compared with.
func (inv *invocation) readBothSides(device string, r *profile.Result) error {
	for _, side := range []profile.Reference{{Name: inv.arguments[0], Device: device, Refresh: r.Refresh}, r.With} {
		if side.Refresh == "" {
			fmt.Fprintf(inv.Out, "%s: nothing to read\n", shown(side.Name))
			continue
		}
		operation, err := inv.queueOperation(side.Device, side.Refresh)
		if err != nil {
			return err
		}
		fmt.Fprintf(inv.Out, "%s: operation %s\n", shown(side.Name), operation)
	}
	return nil
}

// queueOperation creates an operation and returns its ID, without waiting for the device.
func (inv *invocation) queueOperation(device, text string) (string, error) {
	var made platform.OperationJSON
	err := inv.ask(http.MethodPost, platform.OperationsPath, platform.NewOperationJSON{DeviceID: device, Command: platform.Command{Text: text}}, &made)
	return made.ID, err
}
