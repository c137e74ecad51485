package cli

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"dormouse/node/devicecheck"
)

const testDeviceUsage = `Usage:
  dormouse test-device DEVICE
  dormouse test-device --list

Runs cases of the OMA LwM2M test specification against a registered device. For each
failure it prints what was expected, what came, and the messages byte by byte.

  dormouse test-device meter-1
  dormouse test-device meter-1 --write --reboot > report.txt

DEVICE is the name of an endpoint, or an ID. Without one of the first five flags, no case
changes the device. docs/test-device.md has the details.

  --write         also run the cases that write and observe; they undo their changes
  --reboot        also run the cases that restart the device or take it offline
  --firmware FILE also push this package to the device, and install it for good
  --firmware-uri URI
                  also have the device download a package, and install it for good
  --bootstrap     also have the device bootstrap anew; this server must be its bootstrap server
  --firmware-version TEXT
                  what the device must show in /3/0/3 after an installation
  --case N,N      run only these cases, and those that they build on
  --list          list the cases
  --timeout DUR   how long to wait for an answer or a restart (2m)
  --tolerance DUR how early or late a notification may be (2s); more for slow networks
  --verbose       print the messages of all cases
  --json          print the report as JSON
` + apiUsage + `
The status is 0 when no case failed, 1 when one did or the node cannot be asked, 2 when
the command line is wrong, 3 when the device does not answer, and 130 after Ctrl-C.
`

// deviceTest is what `dormouse test-device` was asked to do.
type deviceTest struct {
	options             devicecheck.Options
	list, verbose, json bool
	firmware            string // the name of a file
}

// TestDevice runs `dormouse test-device` with the arguments behind it.
func TestDevice(args []string, system System) int {
	const name = "test-device"
	var t deviceTest
	verbs := map[string]verb{name: {0, 1, "one device", t.run}}
	err := system.run(name, append([]string{name}, args...), verbs, func(_ *people, flags *flag.FlagSet) {
		flags.BoolVar(&t.options.Write, "write", false, "")
		flags.BoolVar(&t.options.Reboot, "reboot", false, "")
		flags.BoolVar(&t.options.Bootstrap, "bootstrap", false, "")
		flags.StringVar(&t.firmware, "firmware", "", "")
		flags.StringVar(&t.options.PackageURI, "firmware-uri", "", "")
		flags.StringVar(&t.options.PackageVersion, "firmware-version", "", "")
		flags.Func("case", "", t.addCases)
		flags.DurationVar(&t.options.Timeout, "timeout", 2*time.Minute, "")
		flags.DurationVar(&t.options.Tolerance, "tolerance", 2*time.Second, "")
		flags.BoolVar(&t.list, "list", false, "")
		flags.BoolVar(&t.verbose, "verbose", false, "")
		flags.BoolVar(&t.json, "json", false, "")
	})
	return system.status(name, testDeviceUsage, err)
}

func (t *deviceTest) addCases(list string) error {
	for word := range strings.SplitSeq(list, ",") {
		id, err := strconv.Atoi(strings.TrimSpace(word))
		if err != nil {
			return errors.New("want numbers like 201,203")
		}
		t.options.Cases = append(t.options.Cases, id)
	}
	return nil
}

func (t *deviceTest) run(p *people) error {
	o := &t.options
	o.Package = t.firmware // it allows its cases, and gets its ID below
	switch _, err := o.Select(); {
	case t.list:
		for _, c := range devicecheck.Cases {
			fmt.Fprintf(p.Out, "%4d  LwM2M %v  %-14s  %s\n", c.ID, c.Since, c.Effect, c.Title)
		}
		return nil
	case err != nil:
		return wrong("%v", err)
	case len(p.arguments) == 0:
		return wrong("the device is missing")
	case o.PackageVersion != "" && o.Package == "" && o.PackageURI == "":
		return wrong("--firmware-version needs --firmware or --firmware-uri")
	case o.Timeout <= 0:
		return wrong("--timeout must be more than 0")
	case o.Tolerance < time.Second || o.Tolerance > time.Minute || o.Tolerance%time.Second != 0:
		return wrong("--tolerance must be whole seconds, from 1s to 1m")
	}
	device, err := p.device(p.arguments[0])
	if err != nil {
		return err
	}
	return t.test(newTestedDevice(p, device))
}

func (t *deviceTest) test(d *testedDevice) error {
	// SIGPIPE too: a pager that is closed must not end a case before its undo.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process
	if t.firmware != "" {
		file, err := d.upload(t.firmware)
		if err != nil {
			return err
		}
		t.options.Package = file.ID
		defer d.removeFile(file.ID)
	}
	endRecording, err := d.record()
	if err != nil {
		return err
	}
	if absent := d.absence(d.target); absent != "" {
		_ = d.say("%s %s.", shown(d.endpoint), absent)
	}
	if !t.json {
		t.options.Progress = func(r devicecheck.Result) { fmt.Fprintln(d.Out, r.Line()) }
	}
	report, err := devicecheck.Run(ctx, d, t.options)
	if report.Endpoint = d.endpoint; err != nil {
		report.Aborted = err.Error()
	}
	switch err = errors.Join(err, endRecording(), t.print(d.people, &report)); {
	case ctx.Err() != nil:
		return ending(Interrupted)
	case errors.Is(err, devicecheck.ErrAbsent):
		_ = d.say("dormouse test-device: %v", err)
		return ending(Waits)
	case err == nil && !report.Clean():
		return ending(Failed)
	}
	return err
}

func (t *deviceTest) print(p *people, report *devicecheck.Report) (err error) {
	switch {
	case t.json:
		return json.NewEncoder(p.Out).Encode(report)
	case len(report.Results) > 0:
		_, err = fmt.Fprint(p.Out, report.Details(t.verbose))
	}
	return err
}
