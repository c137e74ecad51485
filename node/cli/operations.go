package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode/utf8"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
)

// operationsCommand holds the flags of `dormouse operations`.
type operationsCommand struct {
	dataFilter
	status string
}

func init() { register(declareOperations) }

func declareOperations(inv *invocation) command {
	o := &operationsCommand{dataFilter: dataFilter{invocation: inv}}
	const since = "select only operations created since this `TIME`: 2026-01-31T12:00:00Z, 2026-01-31 (in UTC), or a relative time " +
		"such as 2h or 7d"
	return command{
		Use: "operations", Short: "list, show and cancel the commands sent to devices", Topic: cmdtree.Operations,
		Long: `An operation consists of one or more commands for a device; dormouse ask creates one, for example. Its status is pending
until the device can be reached, then executing, and finally successful or failed. DEVICE is the endpoint name or the ID of a device.`,
		Verbs: []command{
			{Use: "list [DEVICE]", Short: "list operations, newest first", Run: o.list, Flags: func(f *flagSet) {
				o.selected.flags(f)
				f.StringVar(&o.status, "status", "", "list only operations with this `STATUS`: pending, executing, successful or failed")
				f.StringVar(&o.since, "since", "", since)
				f.IntVar(&o.last, "last", 50, "list only the newest `N` operations")
				f.BoolVar(&o.json, "json", false, "print each operation as a line of JSON")
			}},
			{Use: "show ID", Short: "show an operation and its result", Run: o.show, Flags: func(f *flagSet) {
				f.BoolVar(&o.json, "json", false, "print the operation as JSON")
			}},
			{Use: "cancel [ID...]", Short: "cancel pending operations, selected by ID or by their devices", Run: o.cancel,
				Long: "A cancelled operation gets the status failed, and is not sent to the device any more. " +
					"If the device has already received the request without responding, it may still carry it out.", Flags: func(f *flagSet) {
					o.selected.flags(f)
					o.selected.unknownFlag(f)
					f.StringVar(&o.since, "since", "", "with --device, --group or --filter, "+since)
				}},
		},
	}
}

// query converts the command's flags into the query parameters of the API's operation list.
func (o *operationsCommand) query() (url.Values, error) {
	// The API honours revert only together with a range of time.
	q := url.Values{"revert": {"true"}, "dateFrom": {"1970-01-01T00:00:00.000Z"}}
	if o.status != "" {
		status, err := platform.ParseStatus(strings.ToUpper(o.status))
		if err != nil {
			return nil, wrong("--status %q is not valid: it must be pending, executing, successful or failed", o.status)
		}
		q.Set("status", string(status))
	}
	if o.since != "" {
		from, err := parseSince(o.since, time.Now())
		if err != nil {
			return nil, err
		}
		q.Set("dateFrom", string(platform.AppendTime(nil, from)))
	}
	found, err := o.selected.lookUp(o.invocation)
	found.addTo(q, "deviceId")
	return q, err
}

// parseSince parses a time, a date, or an age such as 2h or 7d. A time without a zone is interpreted as
// UTC.
func parseSince(text string, now time.Time) (time.Time, error) {
	return parseTimeOrAge(text, now, time.UTC)
}

// parseTimeOrAge parses a time, a date, or an age such as 2h or 7d, which is subtracted from now. A
// time without a zone is interpreted in the given zone.
func parseTimeOrAge(text string, now time.Time, zone *time.Location) (time.Time, error) {
	if t, err := platform.ParseTimeIn(text, zone); err == nil {
		return t, nil
	}
	age, err := human.ParseDuration(text)
	if err != nil || age <= 0 {
		return time.Time{}, wrong("%q is not a valid time: specify a timestamp such as 2026-01-31T12:00:00Z, a date, or a relative "+
			"time such as 2h or 7d", text)
	}
	return now.Add(-age), nil
}

// listedOperation is a parsed operation with its original JSON.
type listedOperation struct {
	platform.Operation
	raw json.RawMessage
}

// UnmarshalJSON parses an operation, and keeps a copy of the JSON.
func (l *listedOperation) UnmarshalJSON(text []byte) (err error) {
	l.raw = append(json.RawMessage(nil), text...)
	l.Operation, err = platform.ParseOperation(text)
	return err
}

// list prints the newest operations that the flags select.
func (o *operationsCommand) list() error {
	if err := o.deviceFromArgument(); err != nil {
		return err
	}
	if o.last < 1 {
		return wrong("--last must be 1 or more")
	}
	query, err := o.query()
	if err != nil {
		return err
	}
	out := columns{out: o.Out}
	if !o.json {
		err = out.row("ID", "STATUS", "DEVICE", "CREATED", "COMMAND", "RESULT")
	}
	operations, wasCut := newest[listedOperation](o.api, platform.OperationsPath, query, platform.Operations, o.last)
	for op, listErr := range operations {
		if err = errors.Join(err, listErr); err != nil {
			break
		}
		if o.json {
			_, err = fmt.Fprintf(o.Out, "%s\n", op.raw)
			continue
		}
		outcome := op.Failure
		if op.Status != platform.Failed {
			outcome = op.Result
		}
		err = out.row(op.ID.String(), strings.ToLower(string(op.Status)), shown(op.DeviceName), op.Created.UTC().Format(time.RFC3339),
			orNone(abbreviate(op.Text)), orNone(abbreviate(outcome)))
	}
	err = out.end(err)
	if err == nil && wasCut() {
		return o.say("Only the newest %d operations are shown. To see more, increase --last.", o.last)
	}
	return err
}

// abbreviate shortens a text to the start of its first line, for a table cell.
func abbreviate(text string) string {
	const most = 48
	line, rest, _ := strings.Cut(strings.TrimSpace(text), "\n")
	line = printable(strings.TrimSuffix(line, "\r"))
	if utf8.RuneCountInString(line) > most {
		return human.Clip(line, most)
	}
	if n := strings.Count(rest, "\n") + 1; rest != "" {
		return fmt.Sprintf("%s … and %d more", line, n)
	}
	return line
}

func (o *operationsCommand) fetchOperation(text string) (op listedOperation, err error) {
	if _, err := ids.ParseOperation(text); err != nil {
		return op, wrong("%q is not a valid operation ID; to see the IDs, run: %s", text, o.hint("operations list"))
	}
	err = o.ask(http.MethodGet, platform.OperationsPath+"/"+text, nil, &op)
	return op, err
}

// show prints an operation and its results. For a pending operation, it also explains why the device
// cannot be reached.
func (o *operationsCommand) show() error {
	op, err := o.fetchOperation(o.arguments[0])
	if err != nil {
		return err
	}
	if o.json {
		return o.printJSON(op.raw, nil)
	}
	device := op.Device.String()
	if d, err := o.fetchObject(op.Device); err == nil {
		device = shown(cmp.Or(d.Endpoint, d.Name))
		if op.Status == platform.Pending {
			away := o.explainAbsence(op.Device, &d)
			if away != "" {
				device += ", which " + away
			}
		}
	}
	out := columns{out: o.Out}
	_ = out.row("operation:", op.ID.String())
	_ = out.row("device:", device)
	_ = out.row("status:", strings.ToLower(string(op.Status)))
	if sentence := describeWake(&op.Operation); sentence != "" {
		_ = out.row("waking:", sentence)
	}
	_ = out.row("created:", op.Created.UTC().Format(time.RFC3339))
	_ = out.row("by:", orNone(shown(op.Creator)))
	_ = out.row("changed:", op.Updated.UTC().Format(time.RFC3339))
	for line := range strings.Lines(op.Text) {
		_ = out.row("command:", printable(strings.TrimRight(line, "\r\n")))
	}
	if err := out.flush(); err != nil {
		return err
	}
	resultPrinter{invocation: o.invocation, device: op.Device}.print(&op.Operation)
	return nil
}

// cancel cancels the operations with the given IDs, or all pending operations of the selected devices. After a
// failure, it continues with the remaining operations.
func (o *operationsCommand) cancel() error {
	list := o.arguments
	for _, id := range list {
		if _, err := ids.ParseOperation(id); err != nil {
			return wrong("%q is not a valid operation ID; to see the IDs, run: %s", id, o.hint("operations list"))
		}
	}
	switch {
	case len(list) == 0 && !o.selected.isSet():
		return wrong("specify the IDs of the operations to cancel, or use --device, --group or --filter to cancel all pending operations of devices")
	case len(list) > 0 && o.selected.isSet():
		return wrong("operation IDs cannot be combined with --device, --group or --filter")
	case o.since != "" && !o.selected.isSet():
		return wrong("when cancelling operations, --since can be used only with --device, --group or --filter")
	case o.selected.isSet():
		o.status = string(platform.Pending)
		query, err := o.query()
		if err == nil {
			err = o.selected.confirm(o.invocation, query)
		}
		if err != nil {
			return err
		}
		for op, err := range listed[listedOperation](o.api, platform.OperationsPath, query, platform.Operations, all) {
			if err != nil {
				return err
			}
			list = append(list, op.ID.String())
		}
	}
	var failed error
	cancelled := 0
	change := platform.Encode(platform.OperationChangeJSON{Status: platform.Failed, FailureReason: "cancelled"})
	for _, id := range list {
		op, err := o.fetchOperation(id)
		if err == nil && hasEnded(op.Status) {
			err = fmt.Errorf("the operation has already finished with the status %s", strings.ToLower(string(op.Status))) // the API would report success
		}
		if err == nil {
			_, err = o.api.do(http.MethodPut, platform.OperationsPath+"/"+id, change)
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", id, err))
			continue
		}
		cancelled++
	}
	if cancelled > 0 || failed == nil {
		_ = o.say("%d cancelled.", cancelled)
	}
	return failed
}
