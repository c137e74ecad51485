package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/internal/util/timing"
)

// bulkCommand holds the flags of `dormouse bulk`.
type bulkCommand struct {
	*invocation
	body     platform.BulkRequestJSON // the request body, which the flags fill in
	selected selection
	wait     time.Duration
	expires  expiryFlag
	wake     bool
}

func init() { register(declareBulk) }

func declareBulk(inv *invocation) command {
	b := &bulkCommand{invocation: inv}
	withID := func(do func(id int64) error) func() error {
		return func() error {
			id, err := strconv.ParseInt(inv.arguments[0], 10, 64)
			if err != nil || id < 0 {
				return wrong("%q is not a valid bulk operation ID", inv.arguments[0])
			}
			return do(id)
		}
	}
	return command{
		Use: "bulk", Short: "send a command or a firmware update to many devices", Topic: cmdtree.Operations, DashedWords: true,
		Long: `A bulk operation creates one operation for each selected device.
It runs in the cluster, so it continues after this command has exited.

  dormouse bulk run --filter 'state:late cell:31007' 'read /3/0/9'`,
		Verbs: []command{
			{Use: "run COMMAND...", Short: "send a command to the selected devices, and print the ID of the bulk operation", Run: b.runCommand,
				Flags: func(f *flagSet) {
					b.startFlags(f)
					b.expires.declare(f, "from the start")
					b.yesFlag(f)
				}},
			{Use: "firmware NAME VERSION", Short: "install a firmware package on the selected devices, and print the ID of the " +
				"bulk operation", Run: b.updateFirmware, Flags: b.startFlags},
			{Use: "retry ID", Short: "start a new bulk operation for the devices that failed in an earlier " +
				"bulk operation", Run: withID(b.retry), Flags: func(f *flagSet) {
				b.scheduleFlags(f)
				b.expires.declare(f, "from the start")
			}},
			{Use: "list", Short: "list the bulk operations, newest first", Run: b.list},
			{Use: "show ID", Short: "show the progress of a bulk operation", Run: withID(b.show), Flags: b.resultFlags},
			{Use: "devices ID [STATUS]", Short: "list the devices of a bulk operation, optionally only the devices with a STATUS such as failed",
				Run: withID(b.listDevices), Flags: b.jsonFlag},
			{Use: "cancel ID", Short: "stop a bulk operation", Run: withID(b.cancel), Flags: b.resultFlags,
				Long: "This cancels its operations that are still queued, and its firmware updates that have not begun to install."},
		},
	}
}

const includeUnknownHelp = "do not spare the devices that have not reported a fact, such as their model, which an exclusion tests"

// includeUnknownFact returns the row for printFacts, which omits it unless the field is set.
func includeUnknownFact(isSet bool) []string {
	if isSet {
		return []string{"include unknown", "yes"}
	}
	return []string{"include unknown", ""}
}

func (b *bulkCommand) startFlags(f *flagSet) {
	b.selected.commandFlags(f)
	f.BoolVar(&b.body.IncludeUnknown, "include-unknown", false, includeUnknownHelp)
	f.BoolVar(&b.wake, "wake", false, wakeFlagHelp)
	b.scheduleFlags(f)
}

func (b *bulkCommand) scheduleFlags(f *flagSet) {
	f.Func("start", "do not start before this `TIME`, such as 2027-03-01T02:00+01:00", setOnce(func(text string) (err error) {
		b.body.Start, err = platform.ParseTime(text)
		return err
	}))
	f.Func("every", "wait for this `DURATION` between one device and the next, such as 500ms (default 1ms)", func(text string) error {
		d, err := human.ParseDuration(text)
		b.body.Ramp = new(d.Seconds())
		return err
	})
	f.Func("note", "a `TEXT` that describes the purpose of the bulk operation", setOnce(func(text string) error {
		b.body.Note = &text
		return nil
	}))
	b.resultFlags(f)
}

func (b *bulkCommand) resultFlags(f *flagSet) {
	f.Var(human.DurationFlag(&b.wait, 0), "wait",
		"wait up to this `DURATION` for the result; the exit status is then 1 if a device failed, or 3 "+
			"if some devices have not responded yet")
	f.BoolVar(&b.json, "json", false, "print the progress as JSON")
}

// setOnce returns a flag setter that calls set, or returns an error if the flag is given twice.
func setOnce(set func(text string) error) func(string) error {
	isSet := false
	return func(text string) error {
		if isSet {
			return errors.New("the flag may be specified only once")
		}
		isSet = true
		return set(text)
	}
}

func (b *bulkCommand) runCommand() error {
	text, err := b.operationText(b.arguments)
	if err != nil {
		return err
	}
	return b.start(platform.NewOperationJSON{Command: platform.Command{Text: text}})
}

func (b *bulkCommand) updateFirmware() error {
	return b.start(platform.NewOperationJSON{Firmware: &platform.FirmwareUpdate{Name: b.arguments[0], Version: b.arguments[1]}})
}

// start creates a bulk operation for the devices that the flags select. Each device gets the given operation.
func (b *bulkCommand) start(prototype platform.NewOperationJSON) error {
	if !b.selected.isSet() {
		return errNoSelection
	}
	found, err := b.selected.lookUp(b.invocation)
	if err != nil {
		return err
	}
	b.body.DeviceIDs, b.body.GroupID, b.body.Filter = found.targets()
	if err := b.checkWakeFlag(b.wake); err != nil {
		return err
	}
	prototype.Wake = b.wake
	return b.createWith(platform.Encode(prototype))
}

// createWith creates the bulk operation with the given prototype, to which it adds the expiry.
func (b *bulkCommand) createWith(prototype json.RawMessage) error {
	fields, err := platform.ParseFragments(prototype)
	if err != nil {
		return err
	}
	expiry, err := b.expires.fragments(cmp.Or(b.body.Start, time.Now()))
	if err != nil {
		return err
	}
	b.body.Prototype = fields.Merge(expiry).Append(nil)
	return b.create()
}

func (b *bulkCommand) retry(id int64) error {
	b.body.FailedParent = id
	if b.expires.text == nil {
		return b.create()
	}
	earlier, err := b.api.client().BulkOperation(context.Background(), id)
	if err != nil {
		return b.api.explain(err)
	}
	return b.createWith(earlier.Prototype)
}

// create sends the request that creates the bulk operation, and prints the new ID. With --wait, it also
// waits for the result.
func (b *bulkCommand) create() error {
	if b.wait == 0 {
		b.warnUnused("without --wait", "json")
	}
	if b.body.FailedParent == 0 {
		operation, _ := platform.ParsePrototype(b.body.Prototype) // the node rejects an invalid prototype
		if err := b.announce(operation.Text, pendingForSelection, http.MethodPost, platform.BulkOperationsPath, b.body); err != nil {
			return err
		}
	}
	var made platform.BulkOperation
	if err := b.ask(http.MethodPost, platform.BulkOperationsPath, b.body, &made); err != nil {
		return err
	}
	fmt.Fprintln(b.Out, made.ID)
	b.printWarnings(made.Warnings)
	if sentence := describePace(&made); sentence != "" {
		_ = b.say("%s", sentence)
	}
	switch {
	case made.Details.Selecting && b.wait == 0:
		return b.say("The server is still looking up the devices. To see the progress, run: %s", b.hint("bulk show", made.ID))
	case !made.Details.Selecting && made.Progress.All == 0:
		return fmt.Errorf("no devices match the selection of bulk operation %d", made.ID)
	case b.wait > 0:
		return b.show(made.ID)
	}
	return b.say("Devices: %d. To see the progress, run: %s", made.Progress.All, b.hint("bulk show", made.ID))
}

// describePace says when a slow bulk operation reaches its last device, because --every can be mistaken for a repetition.
func describePace(made *platform.BulkOperation) string {
	seconds := made.Ramp * float64(max(made.Progress.All-1, 0))
	if max(seconds, made.Ramp) < time.Minute.Seconds() {
		return ""
	}
	pace := fmt.Sprintf("Each device gets the operation once, and the next device follows after %v.", time.Duration(made.Ramp*float64(time.Second)))
	if made.Details.Selecting {
		return pace
	}
	last := time.Unix(timing.Max(made.Start.Time, made.Created.Time).Unix()+int64(seconds), 0)
	if expiry := made.ExpiresAt(); !expiry.IsZero() && last.After(expiry) {
		return pace // the server's warning says that the last devices are not reached
	}
	return pace + " The last device is reached at about " + last.UTC().Format(time.RFC3339) + "."
}

func (b *bulkCommand) cancel(id int64) error {
	if err := b.ask(http.MethodDelete, platform.BulkOperationAddress(id), nil, nil); err != nil {
		return err
	}
	return b.show(id)
}

// await polls a bulk operation until it has finished or the --wait duration has elapsed. It keeps
// polling after a response with status 503.
func (b *bulkCommand) await(id int64) (op platform.BulkOperation, err error) {
	for end := time.Now().Add(b.wait); ; time.Sleep(min(time.Second, time.Until(end))) {
		err = b.ask(http.MethodGet, platform.BulkOperationAddress(id), nil, &op)
		failed := err != nil && statusOf(err) != http.StatusServiceUnavailable
		if failed || op.Details.Finished || !time.Now().Before(end) {
			return op, err
		}
	}
}

// show prints the progress of a bulk operation. With --wait, it first waits for the end, and the
// returned error sets the exit status according to the result.
func (b *bulkCommand) show(id int64) error {
	op, err := b.await(id)
	if err == nil {
		err = b.print(&op)
		b.printWarnings(op.Warnings)
	}
	switch {
	case err != nil || b.wait == 0 || op.GeneralStatus == platform.BulkSuccessful:
		return err
	case op.Details.Finished || op.Progress.Failed > 0:
		return ending(Failed)
	}
	return ending(Waits)
}

func (b *bulkCommand) print(op *platform.BulkOperation) error {
	if b.json {
		return json.NewEncoder(b.Out).Encode(op)
	}
	p := &op.Progress
	d := &op.Details
	fmt.Fprintf(b.Out, "%s: %s\n", op.GeneralStatus, shown(op.Summary()))
	fmt.Fprintf(b.Out, "%d in all: %d successful, %d failed, %d executing, %d pending\n", p.All, p.Successful, p.Failed, p.Executing, p.Pending)
	if op.Note != "" {
		fmt.Fprintf(b.Out, "note: %s\n", printable(op.Note))
	}
	if at := op.ExpiresAt(); !at.IsZero() {
		fmt.Fprintf(b.Out, "expiry: %s\n", at.UTC().Format(time.RFC3339))
	}
	if d.Skipped+d.Removed > 0 {
		fmt.Fprintf(b.Out, "left out: %d skipped, %d removed\n", d.Skipped, d.Removed)
	}
	if d.Failure != "" {
		fmt.Fprintln(b.Out, shown(d.Failure))
	}
	for _, reason := range slices.Sorted(maps.Keys(d.Reasons)) {
		fmt.Fprintf(b.Out, "%d failed: %s\n", d.Reasons[reason], printable(reason))
	}
	return nil
}

func (b *bulkCommand) list() error {
	const head = "ID\tSTART\tSTATUS\tALL\tSUCCESSFUL\tFAILED\tOPERATION\tNOTE"
	query := url.Values{"withDeleted": {"true"}, "revert": {"true"}}
	return filteredTable(b.invocation, platform.BulkOperationsPath, query, platform.BulkOperationsList, head, all, func(op platform.BulkOperation) []string {
		n := &op.Progress
		return []string{
			fmt.Sprint(op.ID), op.Start.Format(time.RFC3339), op.GeneralStatus, fmt.Sprint(n.All), fmt.Sprint(n.Successful), fmt.Sprint(n.Failed),
			shown(op.Summary()), orNone(printable(op.Note)),
		}
	})
}

func (b *bulkCommand) listDevices(id int64) error {
	path := platform.BulkOperationAddress(id) + "/devices"
	query := url.Values{"status": b.arguments[1:]}
	return filteredTable(b.invocation, path, query, "devices", "DEVICE\tNAME\tSTATUS\tRESULT", all, func(d platform.BulkDevice) []string {
		return []string{d.ID, shown(d.Name), d.Status, shown(cmp.Or(d.Failure, d.Waiting, d.Result))}
	})
}
