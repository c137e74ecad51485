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

// deviceTest holds the flags and the report of `dormouse test-device`.
type deviceTest struct {
	options             devicecheck.Options
	list, verbose, json bool
	firmware            string // the name of the firmware file
	wait                time.Duration
	server              testServer
	files               reportFiles

	report devicecheck.Report
}

// defaultServeWait is how long a temporary server waits for the device without --wait.
const defaultServeWait = 5 * time.Minute

// The command opens the API itself, because with --serve it must ignore the node that the environment names.
func init() { registerOffline(declareTestDevice) }

func declareTestDevice(inv *invocation) command {
	t := new(deviceTest)
	return command{
		Use: "test-device [DEVICE]", Short: "run the OMA conformance test cases against a device", Topic: cmdtree.Devices,
		Long: `DEVICE is the endpoint name or the ID of a registered device. For each failed test case, the command prints the expected result,
the actual result, and the bytes of the exchanged messages. The tests do not change the device unless you allow that with
--write, --reboot, --firmware, --firmware-uri or --bootstrap. See docs/testing-devices.md for details.

With --serve, the command needs no running node. It starts a temporary server that accepts only the endpoint name DEVICE, waits for
the device to register, and runs the test cases. The server keeps its data in memory, and opens only the UDP port for the device.

  dormouse test-device meter-1
  dormouse test-device meter-1 --write --reboot > report.txt
  dormouse test-device meter-1 --serve --psk meter-1 --write --junit report.xml < key.hex

The exit status is 0 if at least one test case passed and none failed, 1 if a test case failed, all were skipped or the node cannot be
reached, 2 if the command line is invalid, 3 if the device does not register or respond, and 130 after Ctrl-C or SIGTERM.`,
		Run: func() error { return t.run(inv) },
		Flags: inv.withTenantFlags(func(f *flagSet) {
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
			t.files.flags(f)
			f.Var(human.DurationFlag(&t.wait, 0), "wait", "wait up to this `DURATION` for the device to register before the test begins. "+
				"The default is 5m with --serve; otherwise the device must already be registered")
			t.server.flags(f)
		}),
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
	o.Package = t.firmware // enables the firmware cases; test replaces it with the uploaded file's ID
	switch _, err := o.Select(); {
	case t.list && o.Cases != nil:
		return wrong("--list cannot be combined with --case, because it always prints all test cases")
	case t.list:
		inv.warnUnused("with --list", "write", "reboot", "firmware", "firmware-uri", "bootstrap", "firmware-version", "timeout", "tolerance", "verbose", "json",
			"junit", "pcap", "wait", "serve")
		inv.warnUnused("with --list", serveFlags...)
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
	err := t.server.checkFlags(inv, o.Bootstrap)
	if err != nil {
		return err
	}
	switch {
	case t.server.on && !inv.flags.Changed("wait"):
		t.wait = defaultServeWait
	case t.server.on && t.wait == 0:
		return wrong("--wait must be greater than 0 with --serve, because the device has yet to register")
	}
	err = t.files.create(t.firmware, t.server.caFile, t.server.certificateFile, t.server.keyFile)
	if err != nil {
		return err
	}
	return t.runAndReport(inv)
}

// runAndReport runs the test, and writes its report however the test ends.
func (t *deviceTest) runAndReport(inv *invocation) error {
	t.report = devicecheck.NewReport()
	t.report.Endpoint = inv.arguments[0]
	err := t.server.readPresharedKey(inv) // before signals are caught, so that Ctrl-C ends the prompt
	// Catch SIGPIPE too, so that closing a pager does not end a case before it has undone its changes.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process
	if err == nil {
		err = t.connectAndTest(ctx, inv)
	}
	isInterrupted := ctx.Err() != nil
	if isInterrupted {
		t.report.Aborted = "the test was interrupted"
	} else if err != nil {
		t.report.Aborted = err.Error()
	}
	err = errors.Join(err, t.files.write(inv, &t.report), t.print(inv))
	switch {
	case isInterrupted:
		return ending(Interrupted)
	case errors.Is(err, devicecheck.ErrAbsent):
		_ = inv.say("dormouse test-device: %v", err)
		return ending(Waits)
	case err == nil && !t.report.Clean():
		return ending(Failed)
	}
	return err
}

// connectAndTest tests the device through the node that the user has named, or through a temporary server.
func (t *deviceTest) connectAndTest(ctx context.Context, inv *invocation) error {
	if !t.server.on {
		err := inv.openAPI()
		if err != nil {
			return err
		}
		return t.test(ctx, inv)
	}
	inv.warnUnused("with --serve", "tenant")
	stop, err := t.server.start(inv)
	if err != nil {
		return err
	}
	err = t.test(ctx, inv)
	return errors.Join(err, stop())
}

// test waits for the device, and runs the test cases while the device's messages are being recorded.
func (t *deviceTest) test(ctx context.Context, inv *invocation) (err error) {
	wait := newRegistrationWait(inv, t.wait, t.server.on)
	device, err := wait.findDevice(ctx)
	if err != nil {
		return err
	}
	t.report.Endpoint = device.endpoint
	object, err := inv.fetchObject(device.id)
	if err == nil && object.EndDevice != nil {
		return fmt.Errorf("%s is an end device behind a gateway, and the test cases apply only to LwM2M clients: test its "+
			"gateway %s instead", shown(object.Endpoint), shown(strings.TrimSuffix(object.Endpoint, "/"+object.EndDevice.DeviceID)))
	}
	d := newTestedDevice(inv, device)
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
	defer func() { err = errors.Join(err, endRecording()) }()
	err = wait.awaitRegistration(ctx, d)
	captureErr := t.files.fetchCapture(d) // secures the Register, and reveals a missing permission before the test
	if err != nil || captureErr != nil {
		return errors.Join(err, captureErr)
	}
	err = t.runCases(ctx, d)
	return errors.Join(err, t.files.fetchCapture(d))
}

// runCases runs the test cases against a device that has registered.
func (t *deviceTest) runCases(ctx context.Context, d *testedDevice) (err error) {
	if absent := d.fetchAbsence(d.target); absent != "" {
		_ = d.say("%s %s.", shown(d.endpoint), absent)
	}
	t.options.Progress = func(r devicecheck.Result) {
		if !t.json {
			fmt.Fprintln(d.Out, r.Line())
		}
		t.files.keepUp(d, len(r.Exchanges))
	}
	t.report, err = devicecheck.Run(ctx, d, t.options)
	t.report.Endpoint = d.endpoint
	return err
}

func (t *deviceTest) print(inv *invocation) (err error) {
	switch {
	case t.json:
		return json.NewEncoder(inv.Out).Encode(&t.report)
	case len(t.report.Results) > 0:
		_, err = fmt.Fprint(inv.Out, t.report.Details(t.verbose))
	}
	return err
}
