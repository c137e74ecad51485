package devicepast

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/actors/lifecycle"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/diary"
	"dormouse/internal/domain/waking"
	"dormouse/internal/util/human"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

const (
	// maxPerKind is the number of operations, alarms or changes that one read of a store returns.
	maxPerKind = 500
	// maxOperationBytes limits the operations that are read, because their results can be large.
	maxOperationBytes = 8 << 20
	// maxDetail is the length to which the text of a command, a failure or an alarm is shortened.
	maxDetail = 200
)

// addCutGap adds a gap for the span in which a list lacks its older entries.
func (b *builder) addCutGap(s span, entries string) {
	b.addGap(s, platform.GapTooMany, "There are too many "+entries+" to show them all. Choose an earlier end of the range to see the older ones.")
}

// addOperations adds the device's commands and firmware updates. An operation lasts from its creation to its end, so those
// that were created up to diary.Retention before the range are read too.
func (b *builder) addOperations(ctx context.Context, store api.Control, originName func(int64) string) error {
	filter := api.OperationFilter{Device: b.Device, HasDevice: true, From: b.From.Add(-diary.Retention), To: b.To, Revert: true}
	list, err := store.Operations(ctx, filter, api.Page{Size: maxPerKind, MaxBytes: maxOperationBytes})
	for i := range list.Items {
		op := &list.Items[i]
		s := span{op.Created, op.Updated}
		if op.Status == platform.Pending || op.Status == platform.Executing {
			s.end = timing.Max(b.now, op.Created)
		}
		b.add(s, operationEntry(op, originName))
	}
	if n := len(list.Items); n > 0 && list.Cursor != "" {
		b.addCutGap(span{filter.From, list.Items[n-1].Created}, "commands")
	}
	return err
}

var outcomes = map[platform.Status]string{
	platform.Pending: "is waiting", platform.Executing: "is running", platform.Successful: "succeeded", platform.Failed: "failed",
}

// describeSender returns the words that say who has sent an operation, with a leading space, or "" if that is not known.
func describeSender(op *platform.Operation, originName func(int64) string) string {
	bulk, isBulk, err := op.Fragments.Int("bulkOperationId")
	var senders []string
	if isBulk && err == nil {
		senders = append(senders, originName(bulk))
	}
	if op.Creator != "" {
		senders = append(senders, op.Creator)
	}
	if len(senders) == 0 {
		return ""
	}
	return " from " + strings.Join(senders, " of ")
}

func operationEntry(op *platform.Operation, originName func(int64) string) platform.TimelineEntry {
	e := platform.TimelineEntry{Kind: platform.TimelineCommand, ID: op.ID.String(), User: op.Creator}
	subject := "An operation"
	if op.Text != "" {
		subject = fmt.Sprintf("The command %q", human.Clip(op.Text, maxDetail))
	}
	status, hasStatus := op.Fragments.FirmwareStatus()
	if hasStatus || op.Fragments.Get("c8y_Firmware") != nil {
		e.Kind = platform.TimelineFirmware
		subject = "A firmware update"
	}
	detail := op.Failure
	if detail == "" {
		detail = status.Text
	}
	e.Text = withDetail(subject+describeSender(op, originName)+" "+outcomes[op.Status], strings.TrimSuffix(human.Clip(detail, maxDetail), "."))
	if call := waking.StatusOf(op); call != nil {
		e.Text += " " + call.Describe(operations.FormatTime)
	}
	return e
}

// readLifecycle returns the device's lifecycle events on the days of the range, oldest first.
func (b *builder) readLifecycle(ctx context.Context, store api.Telemetry) (events []lifecycle.Event, err error) {
	const day = 24 * time.Hour
	types := map[string]lifecycle.Type{}
	for _, t := range lifecycle.Types() {
		types[t.String()] = t
	}
	days := api.Span{From: b.From.Truncate(day), To: b.To.Truncate(day).Add(day)}
	filter := api.ReportFilter{Sources: []ids.Object{b.Device}, Types: slices.Sorted(maps.Keys(types)), At: days}
	list, err := store.Reported(ctx, filter, api.Page{Size: maxPerKind})
	for _, e := range slices.Backward(list.Items) {
		events = append(events, lifecycle.Event{Type: types[e.Type], At: e.Time, Text: e.Text})
	}
	return events, err
}

// addAlarms adds the device's alarms, each of which lasts from its first occurrence until it is cleared. The store lists an
// alarm at its last occurrence, so those that were raised again after the range need a second read.
func (b *builder) addAlarms(ctx context.Context, store api.Telemetry) error {
	sources := []ids.Object{b.Device}
	for _, filter := range []api.ReportFilter{
		{Sources: sources, At: api.Span{From: b.From.Add(-diary.Retention), To: b.To}},
		{Sources: sources, At: api.Span{From: b.To}, Created: api.Span{To: b.To}},
	} {
		list, err := store.Alarms(ctx, api.AlarmFilter{ReportFilter: filter}, api.Page{Size: maxPerKind})
		if err != nil {
			return err
		}
		for i := range list.Items {
			b.addAlarm(&list.Items[i])
		}
		if n := len(list.Items); n > 0 && list.Cursor != "" {
			b.addCutGap(span{b.From.Add(-diary.Retention), list.Items[n-1].Time}, "alarms")
		}
	}
	return nil
}

func (b *builder) addAlarm(a *platform.Alarm) {
	s := span{cmp.Or(a.First, a.Time), b.now}
	state := "is not cleared"
	if a.Status == series.Cleared {
		s.end = a.Updated
		state = "was cleared"
	}
	beforeType := "The " + strings.ToLower(a.Severity.String()) + " alarm "
	statement := beforeType + a.Type + " was raised, and " + state
	text := withDetail(statement, strings.TrimSuffix(human.Clip(a.Text, maxDetail), "."))
	b.add(s, platform.TimelineEntry{Kind: platform.TimelineAlarm, Text: text, Count: a.Count, ID: a.ID, Type: a.Type, Offset: len(beforeType)})
}
