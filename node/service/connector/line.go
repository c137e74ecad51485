package connector

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"dormouse/actors/connector"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/credentials"
	"dormouse/node/service/fleet"
)

const (
	// patience is how long a line is tried while nodes are busy, or one is lost; then it
	// is at fault, and may be sent again.
	patience  = 2 * time.Minute
	firstWait = 20 * time.Millisecond
	lastWait  = 2 * time.Second
)

// unconfirmedReasons explains, for the code of each effect, why a line was not applied.
var unconfirmedReasons = map[string]string{
	credentials.ReinstateKey: "would get back a key that has been replaced and may have leaked, so the line was not applied; " +
		"use a list with the current keys or without keys",
	credentials.KeepBootstrapKey: "would keep the replaced key as its bootstrap key, which could fetch the new key, so the line was not applied; " +
		"give the device a new bootstrap key as well",
}

func isFile(err error) bool { return errors.Is(err, provision.ErrSecurityStore) }

// patiently tries again what may fare better later.
func patiently(ctx context.Context, try func() error) error {
	end := time.Now().Add(patience)
	for pause := firstWait; ; pause = min(2*pause, lastWait) {
		err := try()
		passing := errors.Is(err, api.ErrBusy) || errors.Is(err, api.ErrUnknown) || errors.Is(err, api.ErrFull) || errors.Is(err, context.DeadlineExceeded)
		if !passing || ctx.Err() != nil || time.Now().After(end) {
			return err
		}
		if !timing.Sleep(ctx, pause) {
			return err
		}
	}
}

// outcome turns an error into what is told of a line. The zero Outcome says that the work
// ended before anything is known.
func (w *worker) outcome(ctx context.Context, line *provision.Line, good connector.Result, err error) connector.Outcome {
	o := connector.Outcome{Line: line.Number, Name: line.Device.Endpoint, Result: good}
	unconfirmed := api.UnconfirmedEffects(err)
	switch {
	case err == nil:
		return o
	case ctx.Err() != nil:
		return connector.Outcome{}
	case len(unconfirmed) > 0:
		o.Result = connector.Fault
		o.Column = provision.Fields()[0].Column
		o.Reason = unconfirmedReasons[unconfirmed[0].Code] + ", or repeat the import with the confirmation " + unconfirmed[0].Code
		return o
	case errors.Is(err, api.ErrConflict):
		o.Result = connector.Duplicate
	default:
		o.Result = connector.Fault
	}
	kind, text := api.Describe(err)
	if kind == "" { // whose text is for the log
		w.o.Logger.Error("processing a line of an uploaded device file failed", "operation", w.id.String(), "line", line.Number, "error", err)
	}
	o.Column, o.Reason = named(cmp.Or(api.DetailsOf(err).Subject, platform.FieldError{Reason: strings.TrimSuffix(text, ".")}))
	return o
}

// named returns the column of the file for a rejected field, and the reason. The reason does not repeat the
// value, because a key may stand in its place.
func named(subject platform.FieldError) (column, reason string) {
	name := subject.Field
	for _, f := range provision.Fields() {
		if f.Name == name {
			name = f.Column
		}
	}
	return name, subject.Reason
}

// register registers a device and puts it into the group of its path. Each step may be
// taken again.
func (w *worker) register(ctx context.Context, line *provision.Line) connector.Outcome {
	call := w.callOf(line.Number)
	err := patiently(ctx, func() error {
		if err := w.rejectBeforeNewGroup(ctx, line, call); err != nil {
			return err
		}
		group, err := w.groups.at(ctx, w.devices, line.Device.Path)
		if err != nil {
			return err
		}
		id, err := w.devices.RegisterAs(ctx, line.Device, line.Details, call, w.consent...)
		if err == nil && line.Suspended {
			err = w.devices.Suspend(ctx, id, true) // it was exported as suspended or replaced
		}
		if err != nil || group == 0 {
			return err
		}
		return w.devices.AssignNewDevice(ctx, group, id)
	})
	return w.outcome(ctx, line, connector.Created, err)
}

// rejectBeforeNewGroup registers the device of a line before its group is created, if the registration is expected to
// fail. A rejected line then leaves no empty group. Other lines begin with the group, so that a rejected group leaves no device.
func (w *worker) rejectBeforeNewGroup(ctx context.Context, line *provision.Line, call fleet.Call) error {
	if line.Device.Path == "" || w.groups.known(line.Device.Path) != 0 {
		return nil
	}
	isDoomed, err := w.devices.ForeseesRejection(&line.Device)
	if err != nil || !isDoomed {
		return err
	}
	_, err = w.devices.RegisterAs(ctx, line.Device, line.Details, call, w.consent...)
	return err
}

// maxGroups bounds the groups that are remembered of a file.
const maxGroups = 10_000

// groups remembers the groups that the devices of a file go to, so that only the first line with a path looks for its group.
type groups struct {
	paths owner.KeyLocks[string] // held while the group at a path is looked for

	mu sync.Mutex // guards of
	of map[string]ids.Object
}

// at is the group at a path, 0 for none.
func (g *groups) at(ctx context.Context, devices Devices, path string) (ids.Object, error) {
	if id := g.known(path); id != 0 || path == "" {
		return id, nil
	}
	_, unlock, err := g.paths.Lock(ctx, path)
	if err != nil {
		return 0, err
	}
	defer unlock()
	if id := g.known(path); id != 0 {
		return id, nil
	}
	id, err := devices.EnsureGroup(ctx, path)
	if err != nil {
		return 0, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.of == nil || len(g.of) == maxGroups {
		g.of = map[string]ids.Object{}
	}
	g.of[path] = id
	return id, nil
}

// known returns the remembered group at a path, or 0.
func (g *groups) known(path string) ids.Object {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.of[path]
}

// remove deletes a device or, where an endpoint has nothing but credentials, those.
func (w *worker) remove(ctx context.Context, line *provision.Line) connector.Outcome {
	name := line.Device.Endpoint
	mayBeDeleted := false // an earlier attempt may have succeeded although it returned an error
	err := patiently(ctx, func() error {
		e, err := w.devices.ExternalID(ctx, platform.Serial, name)
		if errors.Is(err, api.ErrNotFound) {
			return w.devices.Credentials().Remove(ctx, name)
		}
		if err == nil {
			err = w.watch.Remove(ctx, e.Object, func() error { return w.deleteAsPlanned(ctx, e.Object) })
			mayBeDeleted = mayBeDeleted || !errors.Is(err, api.ErrNotFound)
		}
		return err
	})
	if errors.Is(err, api.ErrNotFound) && mayBeDeleted {
		err = nil
	}
	if errors.Is(err, api.ErrNotFound) {
		return connector.Outcome{Line: line.Number, Name: name, Result: connector.Missing}
	}
	return w.outcome(ctx, line, connector.Deleted, err)
}

// deleteAsPlanned deletes a device with those end devices that existed when the file was uploaded. These are the ones that
// the plan of the upload has listed, so a newer end device keeps its gateway from being deleted.
func (w *worker) deleteAsPlanned(ctx context.Context, id ids.Object) error {
	c := api.Cascade{Planned: map[ids.Object]bool{id: true}}
	err := w.devices.DeleteObject(ctx, id, c) // this is enough for any device but a gateway
	if !errors.Is(err, api.ErrConflict) {
		return err
	}
	affected, err := w.devices.PlanDeletion(ctx, []ids.Object{id}, api.Cascade{})
	if err != nil {
		return err
	}
	for _, o := range affected {
		m, err := w.devices.Object(ctx, o.ID)
		if err != nil && !errors.Is(err, api.ErrNotFound) {
			return err
		}
		if !m.Created.After(w.id.Time()) {
			c.Planned[o.ID] = true
		}
	}
	return w.devices.DeleteObject(ctx, id, c)
}
