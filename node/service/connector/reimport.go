package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"dormouse/actors/connector"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
)

// pathColumn is the column of an import file that names the device's group.
const pathColumn = "PATH"

// importLine creates the device that one line of an import file describes. If the device already exists, the
// result lists the columns in which the line differs from the stored configuration. If update is true, the
// stored configuration is also changed to match the line.
func (w *worker) importLine(ctx context.Context, line *provision.Line, update bool) connector.Outcome {
	var asNew connector.Outcome
	if len(line.Incomplete) > 0 {
		asNew = atFault(&provision.Line{Number: line.Number, Device: line.Device, Faults: line.Incomplete})
	} else {
		asNew = w.register(ctx, line)
		if asNew.Result != connector.Duplicate {
			return asNew
		}
	}
	var columns []string
	var details provision.DetailsChange
	err := patiently(ctx, func() (err error) {
		if !setsNoConfiguration(line) {
			columns, err = w.devices.Differences(&line.Device)
		}
		if err == nil || errors.Is(err, api.ErrNotFound) && hasOnlyDetails(line) {
			details, err = w.compareDetails(line)
		}
		return err
	})
	configurationDiffers := len(columns) > 0
	columns = append(columns, details.Columns...)
	switch {
	case errors.Is(err, api.ErrNotFound):
		asNew.Result = connector.Fault // the device does not exist, but its identity or its name belongs to another device
		return asNew
	case err != nil:
		return w.outcome(ctx, line, connector.Fault, err)
	case update && len(details.Faults) > 0:
		return atFault(&provision.Line{Number: line.Number, Device: line.Device, Faults: details.Faults})
	case update && len(columns) > 0:
		return w.update(ctx, line, columns, configurationDiffers)
	}
	o := w.outcome(ctx, line, connector.Duplicate, nil)
	o.Column = provision.Fields()[0].Column
	o.Reason = "is already registered"
	if len(columns) > 0 {
		addRemark(&o, msgcode.Differs, strings.Join(columns, ", "))
		o.Differs = true
	}
	return o
}

// update changes the configuration of an existing device to match a line of an import file. The argument
// columns lists the columns that differ, and is reported in the result. If configurationDiffers is false,
// only attributes or the position differ.
func (w *worker) update(ctx context.Context, line *provision.Line, columns []string, configurationDiffers bool) connector.Outcome {
	err := w.editPatiently(ctx, line.Device.Endpoint, func() error {
		if !configurationDiffers {
			return w.mergeDetails(ctx, line)
		}
		path := line.Device.Path
		if !slices.Contains(columns, pathColumn) {
			path = "" // the device stays where it is, so no group needs to be created
		}
		group, err := w.groups.at(ctx, w.devices, path)
		if err == nil {
			err = w.devices.UpdateFrom(ctx, line.Device, group, line.Details.Attributes, w.consent...)
		}
		if err != nil {
			return err
		}
		return w.mergeDetails(ctx, line)
	})
	o := w.outcome(ctx, line, connector.Updated, err)
	switch o.Result {
	case connector.Updated:
		o.Reason = "changed: " + strings.Join(columns, ", ")
		if slices.Contains(columns, pathColumn) {
			w.noteOtherGroups(&o, line)
		}
	case connector.Duplicate: // the device's new identity is already taken
		o.Result = connector.Fault
	}
	return o
}

// editPatiently is like patiently for a function that edits a device, and lets the worker's watch see the edit.
func (w *worker) editPatiently(ctx context.Context, endpoint string, try func() error) error {
	device := w.o.Env.Key.Endpoint(endpoint).Object()
	return patiently(ctx, func() error { return w.watch.Edit(ctx, device, try) })
}

// warnOfLostDevices adds the results of the watch to the warnings of the file.
func (w *worker) warnOfLostDevices(ctx context.Context, wasResumed bool) {
	for _, warning := range w.watch.Warnings(ctx) {
		w.warned = append(w.warned, strings.TrimSuffix(warning, "."))
	}
	if w.watch != nil && wasResumed {
		w.warned = append(w.warned, "the work was interrupted, so only the last part of the file was checked for devices that leave rules and reports")
	}
}

// noteOtherGroups adds a remark to the result of a line if its device is still in other groups than the one that
// the line names, because the user may have expected a move.
func (w *worker) noteOtherGroups(o *connector.Outcome, line *provision.Line) {
	count, err := w.devices.CountGroupsOf(line.Device.Endpoint)
	switch {
	case err != nil || count < 2: // the line has been applied, so an error only loses the remark
	case count == 2:
		addRemark(o, msgcode.InOtherGroups, "1 other group")
	default:
		addRemark(o, msgcode.InOtherGroups, fmt.Sprintf("%d other groups", count-1))
	}
}

// addRemark gives the result of a line a code, and appends the code's text and the detail to its reason.
func addRemark(o *connector.Outcome, code msgcode.Code, detail string) {
	o.Code = code
	o.Reason += code.Text() + detail
}
