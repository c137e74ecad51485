package cli

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/client"
)

func init() { register(declareTail) }

// defaultTailKinds lists the kinds of changes that `dormouse tail` shows by default. It omits
// check-ins, which are frequent and carry little information.
var defaultTailKinds = (changelog.AllKinds &^ changelog.CheckIns).Names()

type tailFlags struct {
	kinds, devices []string
	filter         string
	asJSON         bool
	forward        forwardFlags
}

func declareTail(inv *invocation) command {
	var o tailFlags
	return command{
		Use: "tail", Short: "print changes as they happen", Topic: cmdtree.Devices, Run: func() error { return inv.tail(&o) },
		Long: `Changes include new measurements, events and alarms. Each line shows the time, the type of change, the device ID and the data.
If the connection is interrupted, the command reconnects and continues where it left off. A line with the type gap means that some
changes were lost. Press Ctrl-C to stop.`,
		Flags: func(f *flagSet) {
			f.StringSliceVar(&o.kinds, "kinds", defaultTailKinds, "the comma-separated `KINDS` of changes to print; besides the defaults, you can "+
				"specify checkins (the registration updates of devices)")
			f.Lookup("kinds").DefValue = strings.Join(defaultTailKinds, ", ") // so that the manual page can break the line
			f.StringArrayVar(&o.devices, "device", nil, "print only the changes of this `DEVICE`, specified by endpoint name or ID; "+
				"may be repeated")
			f.StringVar(&o.filter, "filter", "", "print only the changes that meet this `CONDITION`, such as \"severity eq 'MAJOR'\"")
			o.forward.declare(f)
			f.BoolVar(&o.asJSON, "json", false, "print each change as a CloudEvent")
		},
	}
}

// tail prints the tenant's changes as they happen, until Ctrl-C is pressed or the stream fails
// permanently.
func (inv *invocation) tail(o *tailFlags) error {
	want := client.StreamOptions{Kinds: o.kinds, Filter: o.filter, OnState: inv.newStreamReporter()}
	if _, err := changelog.ParseKinds(want.Kinds...); err != nil {
		return wrong("--kinds: %v", err)
	}
	if len(o.kinds) == 0 || slices.Contains(o.devices, "") {
		return wrong("--kinds and --device must not be empty")
	}
	var err error
	want.IncludeUnknown = o.forward.includeUnknown
	want.Attributes = o.forward.attributes
	if want.Selection, err = o.forward.selection(inv, nil); err != nil {
		return err
	}
	if want.Devices, err = inv.findDeviceIDs(o.devices); err != nil {
		return err
	}
	ctx, stop, err := inv.untilSignal()
	if err != nil {
		return err
	}
	defer stop()
	for change, err := range inv.api.withoutTimeout().client().Stream(ctx, want) {
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			return inv.api.explain(err)
		}
		if _, err := fmt.Fprintln(inv.Out, formatChange(&change, o.asJSON)); err != nil {
			return err
		}
	}
	return nil
}

// newStreamReporter returns a callback for StreamOptions.OnState that tells the user when the stream
// connects, is interrupted and reconnects.
func (inv *invocation) newStreamReporter() func(error) {
	began := false
	broken := false
	return func(err error) {
		switch {
		case err == nil && !began:
			_ = inv.say("Waiting for changes. Press Ctrl-C to stop.")
		case err == nil:
			_ = inv.say("Reconnected.")
		case !broken:
			_ = inv.say("dormouse: %s; reconnecting", inv.api.explain(err))
		}
		began = true
		broken = err != nil
	}
}

// formatChange formats one entry of the change stream as a line of text, or as JSON if asJSON is true. The
// result is safe to print: data from a device appears only inside JSON strings, and the command's output
// writer escapes any control characters that remain in them.
func formatChange(c *client.Change, asJSON bool) string {
	if asJSON {
		return string(c.JSON)
	}
	return fmt.Sprintf("%s  %-22s  %s  %s", c.Time.Format("2006-01-02T15:04:05.000Z07:00"), strings.TrimPrefix(c.Type, "dormouse."), orNone(c.Subject), c.Data)
}
