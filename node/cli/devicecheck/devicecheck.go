package devicecheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/trace"
)

// Server gives the test cases access to the device through the LwM2M server. The server must be
// recording the device's messages.
type Server interface {
	Registration() (platform.Registration, error)
	// Run executes one command on the device. If ctx is done first, Run cancels the command and returns
	// an Answer whose Ended field is false.
	Run(ctx context.Context, command string) (Answer, error)
	// Messages returns the n most recent exchanges with the device, newest first.
	Messages(n int) ([]trace.Explained, error)
}

// Answer is the result of one command, taken from the command's entry in the operation's
// dormouse_Results fragment.
type Answer struct {
	Operation string
	Ended     bool
	Code      string // the CoAP response code; "" if there was no response, in which case Error explains why
	Error     string
	Values    RawResponse
}

// RawResponse holds the values in the result of a raw CoAP request.
type RawResponse struct {
	ContentFormat *lwm2m.Format
	PayloadHex    string
}

// Options selects the test cases to run, and sets their timeouts.
type Options struct {
	Cases         []int // IDs of the cases to run; nil selects all cases
	Write, Reboot bool  // allow the cases that have the effects Writes and Reboots
	Bootstrap     bool  // allows the cases that have the effect Bootstraps

	// Package is the ID of a file on the server that contains firmware for the device, and PackageURI
	// is a URI from which the device can download such firmware. Setting either field allows the cases
	// that install that firmware.
	Package, PackageURI string
	PackageVersion      string // expected value of /3/0/3 after the installation; "" skips the check

	Timeout time.Duration // how long to wait for a response, or for a device to restart
	// Tolerance is how early or late a notification may arrive, in whole seconds. The periods of the
	// test's observations are multiples of Tolerance.
	Tolerance time.Duration

	Progress func(Result) // called after each case; may be nil
}

func (o *Options) allows(e Effect) bool {
	return e == Reads || e == Writes && o.Write || e == Reboots && o.Reboot || e == Bootstraps && o.Bootstrap ||
		e == Pushes && o.Package != "" || e == Pulls && o.PackageURI != ""
}

// Select returns the selected test cases and the cases on which they depend, in execution order. It
// returns an error if a case does not exist or has an effect that the options do not allow.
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
				return nil, fmt.Errorf("case %d requires %s", id, Cases[i].Effect)
			}
			chosen[id] = true
			id = Cases[i].after
		}
	}
	return slices.DeleteFunc(slices.Clone(Cases), func(c Case) bool { return !chosen[c.ID] }), nil
}

// ErrAbsent is wrapped by the error of a run if the device is not registered or stops responding.
var ErrAbsent = errors.New("the device does not respond")

// Run runs the selected test cases against the device and returns the report. If it also returns an
// error, the report contains the cases that ran up to that point. A run that skips every case ends with ErrNothingRan.
func Run(ctx context.Context, s Server, o Options) (Report, error) {
	report := NewReport()
	cases, err := o.Select()
	if err != nil {
		return report, err
	}
	d := &device{server: s, options: o}
	if err := d.survey(ctx); err != nil {
		return report, err
	}
	report.Version = d.registration.Version
	report.Manufacturer = d.text("/3/0/0")
	report.Model = d.text("/3/0/1")
	report.Firmware = d.text("/3/0/3")
	outcomes := map[int]Outcome{}
	for _, c := range cases {
		began := time.Now()
		result, err := d.runCase(ctx, c, outcomes)
		result.Duration = time.Since(began)
		outcomes[c.ID] = result.Outcome
		report.Results = append(report.Results, result)
		if o.Progress != nil {
			o.Progress(result)
		}
		if err != nil {
			return report, err
		}
	}
	if len(report.With(Skipped)) == len(cases) {
		return report, ErrNothingRan
	}
	return report, nil
}

// runCase runs one test case and undoes its changes, or skips the case if its preconditions are not met. The
// argument before holds the outcomes of the earlier cases, by case ID.
func (d *device) runCase(ctx context.Context, c Case, before map[int]Outcome) (Result, error) {
	t := d.newTest(ctx)
	t.result.Case = c.ID
	t.result.Title = c.Title
	switch {
	case d.version.Less(c.Since):
		t.skip("needs LwM2M %v", c.Since)
	case !d.options.allows(c.Effect):
		t.skip("needs %s", c.Effect)
	case c.after != 0 && before[c.after] != Passed:
		t.skip("requires case %d to pass", c.after)
	default:
		c.run(t)
		t.keepExchanges()
		t.undoAll()
	}
	return t.result, t.err
}
