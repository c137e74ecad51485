package cli

import (
	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
)

func init() { register(declareEvents) }

// typesHelp is the help text of the --type flag of the events and alarms commands.
const typesHelp = "select only entries with these comma-separated `TYPES`"

func declareEvents(inv *invocation) command {
	d := &dataFilter{invocation: inv}
	return command{
		Use: "events", Short: "list the events of devices", Topic: cmdtree.Devices, Once: dataFilterOnce,
		Long: "An event records that something happened to a device. Registrations and bootstraps are also recorded as " +
			"events.\n\n" + dataFilterHelp,
		Verbs: []command{{Use: "list [DEVICE]", Short: "list events, newest first", Run: d.listEvents, Flags: func(f *flagSet) {
			d.filterFlags(f, typesHelp)
			d.listFlags(f)
		}}},
	}
}

func (d *dataFilter) listEvents() error {
	if err := d.deviceFromArgument(); err != nil {
		return err
	}
	query, err := d.query()
	if err != nil {
		return err
	}
	return dataList[platform.EventJSON]{
		path: platform.EventsPath, member: platform.EventsList, empty: "No events match the filter.",
		header: []string{"ID", "TIME", "DEVICE", "TYPE", "TEXT"},
		rows: func(e *platform.EventJSON) [][]string {
			return [][]string{{e.ID, d.formatTime(e.Time), sourceName(e.Source), shown(e.Type), orNone(e.Text)}}
		},
	}.print(d, query)
}
