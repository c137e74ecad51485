package cli

import (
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
	"dormouse/node/internal/cmdtree"
)

// operationsCommand is what `dormouse operations` was asked to do.
type operationsCommand struct {
	*people
	of, status, since string
	last              int
	json              bool
}

func init() { register(declareOperations) }

func declareOperations(p *people) command {
	o := &operationsCommand{people: p}
	const since = "only those created since this `TIME`: 2026-01-31T12:00:00Z, 2026-01-31, or an age such as 2h or 7d"
	return command{
		Use: "operations", Short: "list, show and cancel the commands sent to devices", Topic: cmdtree.Operations,
		Long: `dormouse ask creates an operation. It is pending until its device can be reached, then executing, and ends as
successful or failed. DEVICE is an endpoint name or an ID.`,
		Verbs: []command{
			{Use: "list [DEVICE]", Short: "list operations, newest first", Run: o.list, Flags: func(f *flagSet) {
				f.StringVar(&o.of, "device", "", "only those of this `DEVICE`")
				f.StringVar(&o.status, "status", "", "only those with this `STATUS`: pending, executing, successful or failed")
				f.StringVar(&o.since, "since", "", since)
				f.IntVar(&o.last, "last", 50, "at most `N` operations")
				f.BoolVar(&o.json, "json", false, "print each operation as a line of JSON")
			}},
			{Use: "show ID", Short: "show an operation and its result", Run: o.show, Ignores: "device status since last", Flags: func(f *flagSet) {
				f.BoolVar(&o.json, "json", false, "print the operation as JSON")
			}},
			{Use: "cancel [ID...]", Short: "cancel pending operations", Run: o.cancel, Ignores: "status=pending json",
				Long: "They end as failed, and the device never gets them.", Flags: func(f *flagSet) {
					f.StringVar(&o.of, "device", "", "cancel all pending operations of this `DEVICE`, instead of IDs")
					f.StringVar(&o.since, "since", "", "with --device, "+since)
				}},
		},
	}
}

// query is what the flags select.
func (o *operationsCommand) query() (url.Values, error) {
	// The order is turned by a range of time alone.
	q := url.Values{"revert": {"true"}, "dateFrom": {"1970-01-01T00:00:00.000Z"}}
	if o.status != "" {
		status, err := platform.ParseStatus(strings.ToUpper(o.status))
		if err != nil {
			return nil, wrong("--status %q is none of pending, executing, successful and failed", o.status)
		}
		q.Set("status", string(status))
	}
	if o.since != "" {
		from, err := sinceWhen(o.since, time.Now())
		if err != nil {
			return nil, err
		}
		q.Set("dateFrom", string(platform.AppendTime(nil, from)))
	}
	if o.of != "" {
		t, err := o.device(o.of)
		if err != nil {
			return nil, err
		}
		q.Set("deviceId", t.id.String())
	}
	return q, nil
}

// sinceWhen reads a time, a date, or how long ago that was.
func sinceWhen(text string, now time.Time) (time.Time, error) {
	if t, err := platform.ParseTime(text); err == nil {
		return t, nil
	}
	if t, err := time.ParseInLocation(time.DateOnly, text, time.Local); err == nil {
		return t, nil
	}
	ago, days := strings.CutSuffix(text, "d")
	if days {
		ago += "h"
	}
	d, err := time.ParseDuration(ago)
	if days {
		d *= 24
	}
	if err != nil || d <= 0 {
		return time.Time{}, wrong("%q is no time such as 2026-01-31T12:00:00Z, no date, and nothing such as 2h or 7d", text)
	}
	return now.Add(-d), nil
}

// listedOperation has its text beside what is read of it.
type listedOperation struct {
	platform.Operation
	raw json.RawMessage
}

// UnmarshalJSON reads an operation as the API tells it.
func (l *listedOperation) UnmarshalJSON(text []byte) (err error) {
	l.raw = append(json.RawMessage(nil), text...)
	l.Operation, err = platform.ParseOperation(text)
	return err
}

func (o *operationsCommand) list() error {
	switch {
	case len(o.arguments) == 1 && o.of != "" && o.of != o.arguments[0]:
		return wrong("a device is named twice")
	case len(o.arguments) == 1:
		o.of = o.arguments[0]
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
	for op, failed := range listed[listedOperation](o.api, platform.OperationsPath, query, platform.Operations, o.last) {
		if err = errors.Join(err, failed); err != nil {
			break
		}
		if o.json {
			_, err = fmt.Fprintf(o.Out, "%s\n", op.raw)
			continue
		}
		came := op.Failure
		if op.Status != platform.Failed {
			came = op.Result
		}
		err = out.row(op.ID.String(), strings.ToLower(string(op.Status)), shown(op.DeviceName), op.Created.UTC().Format(time.RFC3339),
			orNone(glance(op.Text)), orNone(glance(came)))
	}
	return out.end(err)
}

// glance is the beginning of a text, on one line.
func glance(text string) string {
	const most = 48
	line, rest, _ := strings.Cut(strings.TrimSpace(text), "\n")
	line = printable(strings.TrimSuffix(line, "\r"))
	if utf8.RuneCountInString(line) > most {
		return string([]rune(line)[:most]) + "…"
	}
	if n := strings.Count(rest, "\n") + 1; rest != "" {
		return fmt.Sprintf("%s … and %d more", line, n)
	}
	return line
}

func (o *operationsCommand) operation(text string) (op listedOperation, err error) {
	if _, err := ids.ParseOperation(text); err != nil {
		return op, wrong("%q is no ID of an operation; dormouse operations list has them", text)
	}
	err = o.ask(http.MethodGet, platform.OperationsPath+"/"+text, nil, &op)
	return op, err
}

func (o *operationsCommand) show() error {
	op, err := o.operation(o.arguments[0])
	if err != nil {
		return err
	}
	if o.json {
		_, err := fmt.Fprintf(o.Out, "%s\n", op.raw)
		return err
	}
	device := op.Device.String()
	if d, err := o.object(op.Device); err == nil {
		device = shown(first(d.Endpoint, d.Name))
		if op.Status == platform.Pending {
			if away := d.absence(time.Now()); away != "" {
				device += ", which " + away
			}
		}
	}
	out := columns{out: o.Out}
	_ = out.row("operation:", op.ID.String())
	_ = out.row("device:", device)
	_ = out.row("status:", strings.ToLower(string(op.Status)))
	_ = out.row("created:", op.Created.UTC().Format(time.RFC3339))
	_ = out.row("by:", orNone(shown(op.Creator)))
	_ = out.row("changed:", op.Updated.UTC().Format(time.RFC3339))
	for line := range strings.Lines(op.Text) {
		_ = out.row("command:", printable(strings.TrimRight(line, "\r\n")))
	}
	if err := out.flush(); err != nil {
		return err
	}
	answers{people: o.people, device: op.Device}.print(&op.Operation)
	return nil
}

// cancel ends operations that are pending: those that are named, or all of a device.
func (o *operationsCommand) cancel() error {
	list := o.arguments
	switch {
	case len(list) == 0 && o.of == "":
		return wrong("cancel wants IDs of operations, or --device for all that a device has not been given yet")
	case len(list) > 0 && o.of != "":
		return wrong("cancel wants IDs or --device, not both")
	case o.since != "" && o.of == "":
		return wrong("cancel takes --since only with --device")
	case o.of != "":
		o.status = string(platform.Pending)
		query, err := o.query()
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
	change := platform.OperationChange{Status: platform.Failed, Reason: "cancelled"}.Append(nil)
	for _, id := range list {
		if _, err := ids.ParseOperation(id); err != nil {
			return wrong("%q is no ID of an operation; dormouse operations list has them", id)
		}
		op, err := o.operation(id)
		if err == nil && (op.Status == platform.Failed || op.Status == platform.Successful) {
			err = fmt.Errorf("it has ended already, %s", strings.ToLower(string(op.Status))) // which the API takes for done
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
