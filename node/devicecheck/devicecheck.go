// Package devicecheck runs cases of the OMA Enabler Test Specification (ETS)
// against one registered device, and reports what was expected, what came, and
// the messages.
//
// It sends raw CoAP requests as operations, so the server's fallbacks hide no
// fault. What a device says by itself is read from the server's message log. A
// case undoes its changes, also when it fails or the run is interrupted. Only an
// installation of firmware and a bootstrap are for good.
package devicecheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/trace"
)

// Server is the way to the device. It must record the device's messages.
type Server interface {
	Registration() (Registration, error)
	// Run carries out one command. If ctx ends first, it withdraws the command
	// and returns an Answer that is not Ended.
	Run(ctx context.Context, command string) (Answer, error)
	// Messages returns the newest n exchanges, the newest first.
	Messages(n int) ([]trace.Explained, error)
}

// Registration is the fragment c8y_LwM2MRegistration, as far as cases need it.
type Registration struct {
	Registered   bool
	Version      string `json:"lwm2mVersion"`
	SecurityMode string
	QueueMode    bool
	RootPath     string
	Formats      []lwm2m.Format `json:"contentFormats"`
	Objects      []string
	Observations []struct{ Paths []string }
}

// Answer is what became of a command: its entry of dormouse_Results.
type Answer struct {
	Operation string `json:"-"`
	Ended     bool   `json:"-"`
	Code      string // "": no response came, and Error says why
	Error     string
	Values    struct { // of a raw request
		ContentFormat *lwm2m.Format
		PayloadHex    string
	}
}

// Options choose the cases and the patience.
type Options struct {
	Cases         []int // nil: all
	Write, Reboot bool  // allow the cases with these effects
	Bootstrap     bool  // likewise

	// Package is the ID of a file of the server with firmware for the device, and PackageURI is
	// where the device can download such firmware. Each allows the cases that install it.
	Package, PackageURI string
	PackageVersion      string // what /3/0/3 shows after the installation; "": it is not checked

	Timeout time.Duration // for an answer, and for a device that restarts
	// Tolerance is how early or late a notification may be, in whole seconds. The
	// periods of observations are multiples of it.
	Tolerance time.Duration

	Progress func(Result) // after each case; may be nil
}

func (o *Options) allows(e Effect) bool {
	return e == Reads || e == Writes && o.Write || e == Reboots && o.Reboot || e == Bootstraps && o.Bootstrap ||
		e == Pushes && o.Package != "" || e == Pulls && o.PackageURI != ""
}

// Select returns the chosen cases and those that they build on, in their order.
func (o *Options) Select() ([]Case, error) {
	if o.Cases == nil {
		return Cases, nil
	}
	chosen := map[int]bool{}
	for _, id := range o.Cases {
		for more := true; more; more = id != 0 {
			i := slices.IndexFunc(Cases, func(c Case) bool { return c.ID == id })
			if i < 0 {
				return nil, fmt.Errorf("there is no case %d; --list shows the cases", id)
			}
			if !o.allows(Cases[i].Effect) {
				return nil, fmt.Errorf("case %d needs %s", id, Cases[i].Effect)
			}
			chosen[id], id = true, Cases[i].after
		}
	}
	return slices.DeleteFunc(slices.Clone(Cases), func(c Case) bool { return !chosen[c.ID] }), nil
}

// ErrAbsent is wrapped if the device is not there to be tested.
var ErrAbsent = errors.New("the device does not answer")

// Run runs the cases. With an error, the report has those that were finished.
func Run(ctx context.Context, s Server, o Options) (Report, error) {
	report := Report{Started: time.Now().UTC().Truncate(time.Second), Results: []Result{}}
	cases, err := o.Select()
	if err != nil {
		return report, err
	}
	d := &device{server: s, options: o}
	if err := d.survey(ctx); err != nil {
		return report, err
	}
	report.Version = d.registration.Version
	report.Manufacturer, report.Model, report.Firmware = d.text("/3/0/0"), d.text("/3/0/1"), d.text("/3/0/3")
	outcomes := map[int]Outcome{}
	for _, c := range cases {
		result, err := d.runCase(ctx, c, outcomes)
		outcomes[c.ID], report.Results = result.Outcome, append(report.Results, result)
		if o.Progress != nil {
			o.Progress(result)
		}
		if err != nil {
			return report, err
		}
	}
	return report, nil
}

func (d *device) runCase(ctx context.Context, c Case, before map[int]Outcome) (Result, error) {
	t := d.newTest(ctx)
	t.result.Case, t.result.Title = c.ID, c.Title
	switch {
	case d.version.Less(c.Since):
		t.skip("needs LwM2M %v", c.Since)
	case !d.options.allows(c.Effect):
		t.skip("needs %s", c.Effect)
	case c.after != 0 && before[c.after] != Passed:
		t.skip("builds on case %d", c.after)
	default:
		c.run(t)
		t.keepExchanges()
		t.undoAll()
	}
	return t.result, t.err
}
