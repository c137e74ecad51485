package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/client"
)

// firmwareCommand holds the flags of `dormouse firmware` and `dormouse software`.
type firmwareCommand struct {
	*invocation
	repository      repository
	deviceType      string
	versionResource string
	force           bool
	wait            time.Duration

	runs string // the version that the device currently runs, if it was fetched
}

func init() { register(declareFirmware) }

func declareFirmware(inv *invocation) command {
	c := &firmwareCommand{invocation: inv, repository: firmwareRepository}
	ofDevice := c.withDeviceArgument
	return command{
		Use: "firmware", Short: "manage firmware packages, and update a device", Topic: cmdtree.Operations,
		Long: `A firmware package has a NAME and one or more versions. DEVICE is the endpoint name or the ID of a device.
To update many devices at once, use dormouse bulk firmware.

  dormouse firmware add meter 2.4.1 build/meter.bin
  dormouse firmware update urn:imei:1 meter 2.4.1 --wait 1h`,
		Verbs: []command{
			{Use: "add NAME VERSION FILE|URL", Short: "add a version of a firmware package, from a file or a URL", Run: c.add, Flags: func(f *flagSet) {
				f.StringVar(&c.deviceType, "type", "", "restrict a new package to devices of this `TYPE`")
				f.StringVar(&c.versionResource, "version-resource", "", "the `PATH` of the resource in which a device reports this "+
					"firmware version, if it is not /3/0/3")
			}},
			{Use: "list [NAME]", Short: "list the packages and their versions", Run: c.list},
			{Use: "remove NAME [VERSION]", Short: "remove a package, or one of its versions", Run: c.remove, Flags: func(f *flagSet) {
				f.BoolVar(&c.force, "force", false, "stop the updates that use the package or version; the same as --confirm stop-updates")
			}},
			{Use: "update DEVICE NAME VERSION [URL]", Short: "start a firmware update on a device, and print the ID of " +
				"its operation", Run: ofDevice(c.update),
				Long: "The update runs on the server, so it continues after this command has exited.", Flags: func(f *flagSet) {
					f.BoolVar(&c.force, "force", false, "update even if the device already runs this version")
					c.progressFlags(f)
				}},
			{Use: "status DEVICE", Short: "show the progress of a device's current or most recent " +
				"firmware update", Run: ofDevice(c.showStatus), Flags: c.progressFlags},
			{Use: "history DEVICE", Short: "list the firmware updates of a device, newest first", Run: ofDevice(c.history), Flags: c.jsonFlag},
			{Use: "cancel DEVICE", Short: "cancel the current firmware update of a device", Run: ofDevice(c.cancel)},
		},
	}
}

// withDeviceArgument adapts a function that acts on a device into a subcommand handler. The handler looks up the device
// that the first command-line argument names, and passes that device to the function.
func (f *firmwareCommand) withDeviceArgument(do func(target) error) func() error {
	return func() error {
		t, err := f.findDevice(f.arguments[0])
		if err != nil {
			return err
		}
		return do(t)
	}
}

func (f *firmwareCommand) progressFlags(flags *flagSet) {
	flags.Var(human.DurationFlag(&f.wait, 0), "wait",
		"report the progress for up to this `DURATION`; the exit status is then 1 if the update "+
			"failed, or 3 if it has not finished")
	f.jsonFlag(flags)
}

func (f *firmwareCommand) jsonFlag(flags *flagSet) {
	flags.BoolVar(&f.json, "json", false, "print each operation as a line of JSON")
}

func (f *firmwareCommand) update(t target) error {
	u := platform.FirmwareUpdate{Name: f.arguments[1], Version: f.arguments[2], Force: f.force}
	if len(f.arguments) > 3 {
		u.URL = f.arguments[3]
	}
	return f.startUpdate(t, platform.FirmwareFragment, u)
}

// startUpdate creates a firmware or software update operation with the given fragment. It prints the
// operation's ID or, with --wait or --json, the update's status.
func (f *firmwareCommand) startUpdate(t target, fragment string, value any) error {
	var op listedOperation
	body := platform.NewOperationJSON{DeviceID: t.id.String(), Members: platform.Members{fragment: platform.Encode(value)}}
	if err := f.ask(http.MethodPost, platform.OperationsPath, body, &op); err != nil {
		return err
	}
	if f.wait > 0 || f.json || op.Status == platform.Failed {
		err := f.followUpdate(op)
		if err == nil && op.Status == platform.Failed {
			err = ending(Failed)
		}
		return err
	}
	fmt.Fprintln(f.Out, op.ID)
	return f.say("To see the progress, run: %s", f.hint(f.repository.noun+" status", shown(t.endpoint)))
}

// maxUpdates is the maximum number of firmware updates, and of software updates, that are read from a
// device's history.
const maxUpdates = 1000

// fetchUpdates returns the updates of a device's firmware and software, newest first.
func (f *firmwareCommand) fetchUpdates(t target) (list []listedOperation, err error) {
	for _, fragment := range []string{platform.FirmwareFragment, platform.SoftwareFragment} {
		query := url.Values{"deviceId": {t.id.String()}, "fragmentType": {fragment}, "revert": {"true"}, "dateFrom": {"1970-01-01T00:00:00.000Z"}}
		for op, err := range listed[listedOperation](f.api, platform.OperationsPath, query, platform.Operations, maxUpdates) {
			if err != nil {
				return nil, err
			}
			list = append(list, op)
		}
	}
	slices.SortStableFunc(list, func(a, b listedOperation) int { return b.Created.Compare(a.Created) })
	return list, nil
}

// currentUpdate returns the device's oldest update that has not ended or, if all have ended, its newest
// update. It returns an error if the device has had no update.
func (f *firmwareCommand) currentUpdate(t target) (op listedOperation, err error) {
	list, err := f.fetchUpdates(t)
	if err == nil && len(list) == 0 {
		err = fmt.Errorf("%s has no stored %s updates; finished updates are deleted with their operations, when these expire", shown(t.endpoint), f.repository.noun)
	}
	for i, other := range list {
		if i == 0 || !hasEnded(other.Status) {
			op = other
		}
	}
	return op, err
}

func (f *firmwareCommand) showStatus(t target) error {
	op, err := f.currentUpdate(t)
	if err == nil && hasEnded(op.Status) && op.Fragments.SoftwareUpdate() == nil { // the outcome may be outdated
		var d client.Device
		_ = f.ask(http.MethodGet, platform.ObjectsPath+"/"+t.id.String(), nil, &d) // the status is useful even if this request fails
		f.runs = cmp.Or(d.Firmware.Version, d.Hardware.Revision)
	}
	if err != nil {
		return err
	}
	return f.followUpdate(op)
}

// followUpdate prints the progress of an update until it has ended or the --wait duration has elapsed,
// and then prints its status. It keeps polling while the node restarts.
func (f *firmwareCommand) followUpdate(op listedOperation) error {
	printed := ""
	for end := time.Now().Add(f.wait); !hasEnded(op.Status) && time.Now().Before(end); {
		time.Sleep(min(time.Second, time.Until(end)))
		err := f.ask(http.MethodGet, platform.OperationsPath+"/"+op.ID.String(), nil, &op)
		s := updateStatus(op)
		progress := strings.TrimSpace(s.Text + " " + s.Waiting)
		if status := statusOf(err); status != 0 && status < http.StatusInternalServerError {
			return err // the request was rejected, so retrying will not help
		}
		if err != nil {
			progress = err.Error()
		}
		if progress != printed && !hasEnded(op.Status) {
			printed = progress
			fmt.Fprintln(f.Err, printable(progress))
		}
	}
	switch err := f.printUpdate(op); {
	case err != nil || f.wait <= 0 || op.Status == platform.Successful:
		return err
	case op.Status == platform.Failed:
		return ending(Failed)
	}
	return ending(Waits)
}

// updateStatus returns the firmware status of an update operation. If the operation was never started on the
// device, it has no such status, and only the field Text of the result is set.
func updateStatus(op listedOperation) platform.FirmwareStatus {
	s, found := op.Fragments.FirmwareStatus()
	if !found {
		s.Text = cmp.Or(op.Failure, "Waiting for an earlier update to finish.")
	}
	return s
}

func packageLabel(op listedOperation) string {
	if list := op.Fragments.SoftwareUpdate(); list != nil {
		return printable(list.String())
	}
	members, _ := platform.ParseFragments(op.Fragments.Get(platform.FirmwareFragment))
	name, _ := members.Text("name")
	version, _ := members.Text("version")
	return printable(name + " " + version)
}

func (f *firmwareCommand) printUpdate(op listedOperation) error {
	if f.json {
		return f.printJSON(op.raw, nil)
	}
	s := updateStatus(op)
	var facts [][]string
	row := func(name, text string) { facts = append(facts, []string{name, printable(text)}) }
	row("operation:", op.ID.String())
	row("package:", packageLabel(op))
	row("status:", strings.ToLower(string(op.Status))+". "+s.Text)
	row("runs now:", f.runs)
	row("phase:", s.Phase)
	row("waits:", s.Waiting)
	row("delivery:", s.Delivery)
	if neededNoTransfer := s.Bytes == 0 && strings.EqualFold(string(op.Status), "successful"); s.Size > 0 && !neededNoTransfer {
		row("bytes:", fmt.Sprintf("%d of %d, %.0f per second", s.Bytes, s.Size, s.BytesPerSecond))
	}
	if !s.EstimatedEnd.IsZero() {
		row("phase ends:", "about "+s.EstimatedEnd.UTC().Format(time.RFC3339))
	}
	if s.Attempt > 1 {
		row("attempt:", fmt.Sprintf("%d. Previous failure: %s", s.Attempt, s.LastFailure))
	}
	row("advice:", s.Advice)
	return f.printFacts(facts)
}

func (f *firmwareCommand) history(t target) error {
	list, err := f.fetchUpdates(t)
	out := columns{out: f.Out}
	if err == nil && !f.json {
		err = out.row("ID", "STATUS", "CREATED", "PACKAGE", "RESULT")
	}
	if err != nil {
		return out.end(err)
	}
	for i := range list {
		if op := list[i]; f.json {
			err = f.printUpdate(op)
		} else {
			err = out.row(op.ID.String(), strings.ToLower(string(op.Status)), op.Created.UTC().Format(time.RFC3339),
				packageLabel(op), printable(updateStatus(op).Text))
		}
		if err != nil {
			return out.end(err)
		}
	}
	return out.end(nil)
}

func (f *firmwareCommand) cancel(t target) error {
	var tenant platform.CurrentTenant
	if err := f.ask(http.MethodGet, platform.CurrentTenantPath, nil, &tenant); err != nil {
		return err
	}
	var op listedOperation
	path := fmt.Sprintf("/service/lwm2m-agent/shell/%s/%s/cancelFirmwareUpdate", url.PathEscape(tenant.Name), t.id)
	if err := f.ask(http.MethodPut, path, nil, &op); err != nil {
		return err
	}
	return f.say("%s", printable(updateStatus(op).Text))
}
