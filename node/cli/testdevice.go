package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/cli/devicecheck"
)

// deviceTest holds the flags of `dormouse test-device`.
type deviceTest struct {
	options             devicecheck.Options
	list, verbose, json bool
	firmware            string // the name of the firmware file
}

func init() { register(declareTestDevice) }

func declareTestDevice(inv *invocation) command {
	t := new(deviceTest)
	return command{
		Use: "test-device [DEVICE]", Short: "run the OMA conformance test cases against a device", Topic: cmdtree.Devices,
		Long: `DEVICE is the endpoint name or the ID of a registered device. For each failed test case, the command prints the expected result,
the actual result, and the bytes of the exchanged messages. The tests do not change the device unless you allow that with
--write, --reboot, --firmware, --firmware-uri or --bootstrap. See docs/troubleshooting.md for details.

  dormouse test-device meter-1
  dormouse test-device meter-1 --write --reboot > report.txt

The exit status is 0 if no test case failed, 1 if a test case failed or the node cannot be reached, 2 if the command line is invalid,
3 if the device does not respond, and 130 if you pressed Ctrl-C.`,
		Run: func() error { return t.run(inv) },
		Flags: func(f *flagSet) {
			o := &t.options
			f.BoolVar(&o.Write, "write", false, "also run the test cases that write and observe resources; these test cases undo their "+
				"changes afterwards")
			f.BoolVar(&o.Reboot, "reboot", false, "also run the test cases that restart the device or take it offline")
			f.StringVar(&t.firmware, "firmware", "", "also push the firmware package in this `FILE` to the device, and install it permanently")
			f.StringVar(&o.PackageURI, "firmware-uri", "", "also make the device download a firmware package from this `URI`, and "+
				"install it permanently")
			f.BoolVar(&o.Bootstrap, "bootstrap", false, "also make the device bootstrap again; this server must be the device's bootstrap server")
			f.StringVar(&o.PackageVersion, "firmware-version", "", "the `VERSION` that the device must report in /3/0/3 after the "+
				"firmware is installed")
			f.Func("case", "run only the test cases with these `NUMBERS`, such as 201,203, and the test cases that they depend on", t.addCases)
			f.BoolVar(&t.list, "list", false, "list all test cases without running them")
			f.Var(human.DurationFlag(&o.Timeout, 2*time.Minute), "timeout",
				"wait up to this `DURATION` for the device to respond or to restart")
			f.Var(human.DurationFlag(&o.Tolerance, 2*time.Second), "tolerance",
				"accept notifications that arrive up to this `DURATION` early or "+
					"late; increase the value for slow networks")
			f.BoolVar(&t.verbose, "verbose", false, "print the messages of all test cases, not only of the failed ones")
			f.BoolVar(&t.json, "json", false, "print the report as JSON")
		},
	}
}

func (t *deviceTest) addCases(list string) error {
	for word := range strings.SplitSeq(list, ",") {
		id, err := strconv.Atoi(strings.TrimSpace(word))
		if err != nil {
			return errors.New("the value must be a comma-separated list of test case numbers, such as 201,203")
		}
		t.options.Cases = append(t.options.Cases, id)
	}
	return nil
}

// run implements `dormouse test-device`. It validates the flags, and then lists or runs the conformance test
// cases.
func (t *deviceTest) run(inv *invocation) error {
	o := &t.options
	o.Package = t.firmware // enables the firmware cases; runCases replaces it with the uploaded file's ID
	switch _, err := o.Select(); {
	case t.list && o.Cases != nil:
		return wrong("--list cannot be combined with --case, because it always prints all test cases")
	case t.list:
		inv.warnUnused("with --list", "write", "reboot", "firmware", "firmware-uri", "bootstrap", "firmware-version", "timeout", "tolerance", "verbose", "json")
		for _, c := range devicecheck.Cases {
			fmt.Fprintf(inv.Out, "%4d  LwM2M %v  %-14s  %s\n", c.ID, c.Since, c.Effect, c.Title)
		}
		return nil
	case err != nil:
		return wrong("%v", err)
	case len(inv.arguments) == 0:
		return wrong("no device was specified: pass the endpoint name or ID of the device to test")
	case o.PackageVersion != "" && o.Package == "" && o.PackageURI == "":
		return wrong("--firmware-version requires --firmware or --firmware-uri")
	case o.Timeout <= 0:
		return wrong("--timeout must be greater than 0")
	case o.Tolerance < time.Second || o.Tolerance > time.Minute || o.Tolerance%time.Second != 0:
		return wrong("--tolerance must be a whole number of seconds, from 1s to 1m")
	}
	device, err := inv.findDevice(inv.arguments[0])
	if err != nil {
		return err
	}
	if d, err := inv.fetchObject(device.id); err == nil && d.EndDevice != nil {
		return fmt.Errorf("%s is an end device behind a gateway, and the test cases apply only to LwM2M clients: test its "+
			"gateway %s instead", shown(d.Endpoint), shown(strings.TrimSuffix(d.Endpoint, "/"+d.EndDevice.DeviceID)))
	}
	return t.runCases(newTestedDevice(inv, device))
}

// runCases runs the conformance test cases while the device's messages are being recorded, and prints
// the report.
func (t *deviceTest) runCases(d *testedDevice) error {
	// Catch SIGPIPE too, so that closing a pager does not end a case before it has undone its changes.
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
	endRecording, err := d.startRecording()
	if err != nil {
		return err
	}
	if absent := d.fetchAbsence(d.target); absent != "" {
		_ = d.say("%s %s.", shown(d.endpoint), absent)
	}
	if !t.json {
		t.options.Progress = func(r devicecheck.Result) { fmt.Fprintln(d.Out, r.Line()) }
	}
	report, err := devicecheck.Run(ctx, d, t.options)
	report.Endpoint = d.endpoint
	if err != nil {
		report.Aborted = err.Error()
	}
	err = errors.Join(err, endRecording(), t.print(d.invocation, &report))
	switch {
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

func (t *deviceTest) print(inv *invocation, report *devicecheck.Report) (err error) {
	switch {
	case t.json:
		return json.NewEncoder(inv.Out).Encode(report)
	case len(report.Results) > 0:
		_, err = fmt.Fprint(inv.Out, report.Details(t.verbose))
	}
	return err
}
