package connector

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/connector"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/fleet"
)

// shell carries out the commands of an operation, from the first one that is not done.
func (w *worker) shell(ctx context.Context) error {
	j, found, err := w.read(w.o.Env.State, w.id)
	if err != nil || !found || j.State != connector.Waiting {
		return err
	}
	commands, err := connector.Parse(j.op.Text)
	if err != nil { // it was read before it was stored
		return err
	}
	if err := w.keepShell(j.Job, nil, func(op *operations.Operation) { op.Status = operations.Executing }); err != nil {
		return err
	}
	for int(j.Command) < len(commands) {
		c := &commands[j.Command]
		text, err := w.command(ctx, j.Job, c)
		if interrupted(ctx, err) {
			return err
		}
		j.Command++
		if err := w.keepShell(j.Job, nil, func(op *operations.Operation) { add(op, c, text, err) }); err != nil {
			return err
		}
	}
	return w.change(w.at, w.id, w.by, func(now time.Time, j stored, _ *endpoint.Effects) error {
		if j.State != connector.Waiting {
			return errOver
		}
		j.State, j.op.Status, j.op.Updated = connector.Ended, operations.Successful, now
		if j.op.Faults {
			j.op.Status = operations.Failed
		}
		return nil
	})
}

// interrupted says that nothing is known of a command yet: it is carried out again.
func interrupted(ctx context.Context, err error) bool {
	return ctx.Err() != nil || errors.Is(err, errOver) || errors.Is(err, errAgain)
}

// errAgain marks the error of a write of the job itself, in the middle of a command.
var errAgain = errors.New("the command will be resumed later")

// add puts the result of a command into the operation, as those of devices have it.
func add(op *operations.Operation, c *connector.Command, text string, err error) {
	result := fmt.Appendf(nil, `{"line":%d`, c.Line)
	reason := ""
	if err != nil {
		_, reason = api.Describe(err)
		text = strings.TrimPrefix(text+"\n"+reason, "\n")
		result = jsontext.AppendString(jsontext.AppendMember(result, "error"), reason)
	}
	op.Add(append(result, '}'), text, reason, err == nil)
}

// keepShell writes the job, rows of results, and a change of its operation.
func (w *worker) keepShell(j *connector.Job, rows []byte, f func(*operations.Operation)) error {
	return w.storeProgress(j, rows, func(now time.Time, at stored) {
		at.op.Updated = now
		if f != nil {
			f(at.op)
		}
	})
}

func (w *worker) command(ctx context.Context, j *connector.Job, c *connector.Command) (text string, err error) {
	switch c.Verb {
	case connector.Help:
		return connector.HelpText(), nil
	case connector.Migrate:
		return w.migrate(ctx, j, c)
	case connector.Cleanup:
		err = patiently(ctx, func() error { return w.devices.Release(ctx, c.Endpoint) })
		text = "The endpoint name can be used again: its credentials, session and registration were removed."
		if errors.Is(err, api.ErrNotFound) {
			return "There is nothing to clean up, because the tenant has no device and no credentials with that name.", nil
		}
	case connector.Invalidate:
		var e platform.ExternalID
		err = patiently(ctx, func() (err error) {
			if e, err = w.devices.ExternalID(ctx, platform.Serial, c.Endpoint); err == nil {
				err = w.devices.Invalidate(ctx, e.Object)
			}
			return err
		})
		text = "The registration was ended, so the device must register again."
	case connector.InvalidateByID:
		err = patiently(ctx, func() error { return w.invalidate(ctx, c.Registration) })
		text = "The registration was ended, so the device must register again."
	}
	if err != nil {
		text = ""
	}
	return text, err
}

// invalidate ends a registration if it is still the one of that ID.
func (w *worker) invalidate(ctx context.Context, l ids.Location) error {
	m, err := w.devices.Object(ctx, l.Endpoint.Object())
	registration, _ := platform.ParseFragments(m.Fragments.Get("c8y_LwM2MRegistration")) // there may be none
	if location, _ := registration.Text("location"); errors.Is(err, api.ErrNotFound) || err == nil && location != "/rd/"+l.String() {
		return api.Refuse(api.ErrNotFound, "There is no registration with the ID %s.", l)
	}
	if err != nil {
		return err
	}
	return w.devices.Invalidate(ctx, m.ID)
}

// migrate goes through the devices that are named, or through all shards. Where it is
// keeps Cursor: the number of those that are done, or the shard and where in it.
func (w *worker) migrate(ctx context.Context, j *connector.Job, c *connector.Command) (string, error) {
	steps := int(w.o.Env.Shards)
	if len(c.Devices) > 0 {
		steps = len(c.Devices)
	}
	if j.Cursor == nil { // else it goes on
		j.ResetCounts()
	}
	step, after := cursor(j.Cursor)
	for step < steps {
		m := fleet.Migration{In: ids.Shard(step), After: after, SkipRegistrations: c.SkipRegistrations}
		if len(c.Devices) > 0 {
			m = fleet.Migration{One: true, Object: c.Devices[step], SkipRegistrations: c.SkipRegistrations}
		}
		var done fleet.Migrated
		err := patiently(ctx, func() (err error) { done, err = w.devices.Migrate(ctx, m); return err })
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		if err != nil && !m.One {
			return "", err
		}
		var rows []byte
		for _, o := range done.Objects {
			if err != nil {
				_, o.Fault = api.Describe(err)
			}
			rows = j.Add(migrated(c.Line, o), rows)
		}
		if after = done.Next; after == nil {
			step++
		}
		j.Cursor = append(strconv.AppendInt(nil, int64(step), 10), ':')
		j.Cursor = append(j.Cursor, after...)
		if len(rows) > 0 || after == nil {
			if err := w.keepShell(j, rows, nil); err != nil {
				return "", fmt.Errorf("%w: %w", errAgain, err)
			}
		}
	}
	j.Cursor = nil
	return w.tellMigrated(j)
}

func cursor(b []byte) (step int, after []byte) {
	number, rest, _ := strings.Cut(string(b), ":")
	step, _ = strconv.Atoi(number)
	if rest != "" {
		after = []byte(rest)
	}
	return step, after
}

func migrated(line int, o fleet.MigratedObject) connector.Outcome {
	out := connector.Outcome{Line: line, Name: o.Name, Result: connector.Current}
	if out.Name == "" {
		out.Name = o.ID.String()
	}
	switch {
	case o.Fault != "":
		out.Result, out.Reason = connector.Fault, o.Fault
	case o.Written > 0:
		out.Result = connector.Migrated
	}
	return out
}

// tellMigrated is the result for people; the file of results has each device.
func (w *worker) tellMigrated(j *connector.Job) (string, error) {
	text := j.Summary()
	if j.Lines() > 0 {
		text += "; results per device: " + api.ResultsAddress(w.id)
	}
	if len(j.Faults) > 0 {
		first := j.Faults[0]
		return text, api.Refuse(api.ErrConflict, "%d devices were not migrated. The first of them is %s: %s", j.Counts[connector.Fault], first.Name, first.Reason)
	}
	return text, nil
}
