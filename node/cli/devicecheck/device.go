package devicecheck

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/content"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
)

// device holds the facts about the device under test that are collected before the first case runs. The OMA
// test specification prescribes fixed device configurations, but a real device has its own, so the cases
// adapt to these facts instead.
type device struct {
	server       Server
	options      Options
	registration platform.Registration
	version      lwm2m.Version

	account  string       // the device's instance of the Server object, such as "/1/0"
	format   lwm2m.Format // a working format for multiple values, so that a broken format fails only its own case
	senml    lwm2m.Format // a working format for composite operations
	known    values       // the values of /3/0 and of the account
	silences int          // number of consecutive requests without a response
}

// survey collects the facts that the cases need: the device's registration, working content formats,
// its Server object instance and its current values.
func (d *device) survey(ctx context.Context) (err error) {
	if d.registration, err = d.server.Registration(); err != nil {
		return err
	}
	if !d.registration.Registered {
		return fmt.Errorf("%w: it is not registered", ErrAbsent)
	}
	if d.version, err = lwm2m.ParseVersion(d.registration.Version); err != nil {
		return err
	}
	for i, listed := range d.registration.Objects {
		d.registration.Objects[i], _, _ = strings.Cut(listed, ";ver=")
	}
	if err := d.findFormats(ctx); err != nil {
		return err
	}
	d.account = "/1/0"
	for _, instance := range slices.Backward(d.instances("/1")) { // the first readable instance is used
		t := d.newTest(ctx)
		if found := t.read(instance); t.running() {
			d.account = instance
			d.known = append(d.known, found...)
		} else if t.err != nil {
			return t.err
		}
	}
	return nil
}

// findFormats finds out which content formats the device supports, by reading /3/0 in each format. The last
// format that works is used for the tests, so the most preferred format is tried last.
func (d *device) findFormats(ctx context.Context) error {
	d.format = lwm2m.FormatTLV
	d.senml = lwm2m.FormatSenMLCBOR
	formats := []lwm2m.Format{lwm2m.FormatLwM2MCBOR, lwm2m.FormatTLV, lwm2m.FormatSenMLJSON, lwm2m.FormatSenMLCBOR}
	if d.version == lwm2m.V1_0 {
		formats = []lwm2m.Format{lwm2m.FormatJSON, lwm2m.FormatTLV}
	}
	for _, f := range formats {
		t := d.newTest(ctx)
		found := t.readAs(f, "/3/0")
		if t.err != nil {
			return t.err
		}
		if !t.running() {
			continue
		}
		d.format = f
		d.known = found
		if f == lwm2m.FormatSenMLJSON || f == lwm2m.FormatSenMLCBOR {
			d.senml = f
		}
	}
	return nil
}

// instances returns the paths of the instances of an object, such as "/1", that the device listed in
// its registration.
func (d *device) instances(object string) []string {
	return slices.DeleteFunc(slices.Clone(d.registration.Objects), func(p string) bool { return !strings.HasPrefix(p, object+"/") })
}

// mustSupportFormat reports whether the device is required to support a content format, because the device
// listed or has already used the format, or because its LwM2M version mandates it.
func (d *device) mustSupportFormat(f lwm2m.Format) bool {
	demanded := lwm2m.FormatText
	if d.version == lwm2m.V1_0 {
		demanded = lwm2m.FormatTLV
	}
	return f == demanded || f == d.format || f == lwm2m.FormatNone || slices.Contains(d.registration.Formats, f)
}

func (d *device) content() content.Options {
	return content.Options{Types: model.Core().Types(nil), Root: strings.TrimSuffix(d.registration.RootPath, "/"), Answer: true}
}

func (d *device) text(p string) string { return d.known.at(p).Text() }

// constants returns the known resource values that do not change, and must therefore be the same in
// every response.
func (d *device) constants() values {
	return d.known.below(d.account+"/0", d.account+"/7", "/3/0/0", "/3/0/1", "/3/0/2", "/3/0/3", "/3/0/16")
}

// values is a list of resource paths with their values.
type values []lwm2m.Node

// path parses an LwM2M path that a test case or the server produced, and ignores errors. That is safe because
// an invalid path occurs only after a test has failed or been skipped, when the test no longer sends
// requests.
func path(s string) lwm2m.Path {
	p, _ := lwm2m.ParsePath(s)
	return p
}

func node(p string, v lwm2m.Value) lwm2m.Node { return lwm2m.Node{Path: path(p), Value: v} }

// below returns the values whose path is at or below any of the given paths.
func (v values) below(paths ...string) (found values) {
	for _, n := range v {
		if slices.ContainsFunc(paths, func(p string) bool { return path(p).Contains(n.Path) }) {
			found = append(found, n)
		}
	}
	return found
}

func (v values) has(p string) bool { return len(v.below(p)) > 0 }

// at returns the first value at or below the path p, or the zero Value if there is no such value.
func (v values) at(p string) lwm2m.Value {
	if found := v.below(p); len(found) > 0 {
		return found[0].Value
	}
	return lwm2m.Value{}
}
