package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/compare"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/internal/cmdtree"
)

func init() { register(declareCompare) }

func declareCompare(p *people) command {
	var read, write bool
	return command{
		Use: "compare DEVICE REFERENCE [PATH...]", Short: "show and copy the settings in which two devices differ", Topic: cmdtree.Devices,
		Long: "REFERENCE is another device, or profile:NAME. The command compares the values that were last reported: all, or those below the paths.",
		Run:  func() error { return p.compare(read, write) },
		Flags: func(f *flagSet) {
			f.BoolVar(&read, "read", false, "ask both devices for their values; compare again when they have answered")
			f.BoolVar(&write, "write", false, "write the reference's values to the device where they differ, with one operation each")
		},
	}
}

func (p *people) compare(read, write bool) error {
	if read && write {
		return wrong("--read and --write are two steps: the devices have to answer in between")
	}
	device, err := p.device(p.arguments[0])
	if err != nil {
		return err
	}
	id := device.id.String()
	var r compare.Result
	if err := p.ask(http.MethodGet, platform.DeviceAddress(id, "compare")+"?with="+url.QueryEscape(p.arguments[1]), nil, &r); err != nil {
		return err
	}
	if read {
		return p.refreshCompared(id, &r)
	}
	list, err := differences(&r, p.arguments[2:])
	if err != nil {
		return err
	}
	out := columns{out: p.Out}
	_ = out.row("PATH", "NAME", "HERE", "REFERENCE", "STATE") // kept until end
	for _, d := range list {
		state := string(d.State)
		if write && d.Command != "" {
			operation, err := p.queue(id, d.Command)
			if err != nil {
				return out.end(err)
			}
			state = "operation " + operation
		}
		if err := out.row(d.Path, orNone(shown(d.Name)), comparedValue(d.Value), comparedValue(d.Reference), state); err != nil {
			return err
		}
	}
	if err := out.end(nil); err != nil {
		return err
	}
	return p.say("In all: %d same, %d different, %d known of one side only.", r.Same, r.Different, r.Unknown+r.Missing+r.NoReference)
}

// comparedValue is a JSON value for a terminal.
func comparedValue(raw json.RawMessage) string {
	var text string
	if json.Unmarshal(raw, &text) == nil {
		return strconv.Quote(text)
	}
	return orNone(string(raw))
}

// differences are the properties that are not as in the reference: all, or those below paths.
func differences(r *compare.Result, paths []string) (list []compare.Property, err error) {
	var prefixes []string
	for _, text := range paths {
		path, err := lwm2m.ParsePath(text)
		if err != nil || path.IsRoot() || path.IsResourceInstance() {
			return nil, wrong("%q is no path of an object, instance or resource, such as /1/0", text)
		}
		prefixes = append(prefixes, path.String()+"/")
	}
	for _, instance := range r.Instances {
		for _, d := range instance.Properties {
			below := func(prefix string) bool { return strings.HasPrefix(d.Path+"/", prefix) }
			if d.State != compare.Same && d.State != compare.NoReference && (prefixes == nil || slices.ContainsFunc(prefixes, below)) {
				list = append(list, d)
			}
		}
	}
	return list, nil
}

func (p *people) refreshCompared(device string, r *compare.Result) error {
	for _, side := range []compare.Reference{{Name: p.arguments[0], Device: device, Refresh: r.Refresh}, r.With} {
		if side.Refresh == "" {
			fmt.Fprintf(p.Out, "%s: nothing to read\n", shown(side.Name))
			continue
		}
		operation, err := p.queue(side.Device, side.Refresh)
		if err != nil {
			return err
		}
		fmt.Fprintf(p.Out, "%s: operation %s\n", shown(side.Name), operation)
	}
	return nil
}

// queue makes an operation and returns its ID, without waiting for the device.
func (p *people) queue(device, text string) (string, error) {
	var made struct{ ID string }
	err := p.ask(http.MethodPost, platform.OperationsPath, map[string]any{"deviceId": device, "c8y_Command": map[string]string{"text": text}}, &made)
	return made.ID, err
}
