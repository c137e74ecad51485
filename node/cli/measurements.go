package cli

import (
	"cmp"
	"net/url"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/api"
	"dormouse/node/client"
)

// measurementsCommand holds the flags of `dormouse measurements`.
type measurementsCommand struct {
	dataFilter
	series, output string
	format, every  string
}

func init() { register(declareMeasurements) }

func declareMeasurements(inv *invocation) command {
	m := &measurementsCommand{dataFilter: dataFilter{invocation: inv}}
	filterFlags := func(f *flagSet) {
		m.filterFlags(f, "select only measurements of this `TYPE`")
		f.StringVar(&m.series, "series", "", "select only this `SERIES`, such as c8y_Temperature.T, or all series of a fragment, such "+
			"as c8y_Temperature")
	}
	return command{
		Use: "measurements", Short: "list, export and import the measurements of devices", Topic: cmdtree.Devices, Once: dataFilterOnce,
		Long: dataFilterHelp + `

With --json, each matching measurement is printed with all of its series, even if you select one series with --series.

  dormouse measurements list meter-1 --series c8y_Temperature.T --since 2h
  dormouse measurements export --since 2026-01-01 --until 2026-02-01 --output january.csv
  dormouse measurements export --group North --every day --zone Europe/Berlin --output days.parquet`,
		Verbs: []command{
			{Use: "list [DEVICE]", Short: "list measurements, newest first, with a row for each value", Run: m.list, Flags: func(f *flagSet) {
				filterFlags(f)
				m.listFlags(f)
			}},
			{Use: "export [DEVICE]", Short: "export all matching measurements or their summaries as CSV or Parquet, oldest first",
				Run: m.export, Once: "format every",
				Long: `In CSV, text that a spreadsheet would interpret as a formula is prefixed with an apostrophe.
In Parquet, times are always in UTC. --zone still applies to --since, --until and the periods of --every.
If you select several devices, the measurements of one device follow those of another.
If the export fails, the exit status is 1, and the last line of the output states that the export is incomplete.`,
				Flags: func(f *flagSet) {
					filterFlags(f)
					f.StringVar(&m.output, "output", "", "write to this `FILE` instead of standard output; a CSV file gets a form that Excel can "+
						"open, and the file is created or replaced only if the export completes")
					f.StringVar(&m.format, "format", "", "write this `FORMAT`: csv or parquet; the default is parquet for a file whose name "+
						"ends in .parquet, and otherwise csv")
					f.StringVar(&m.every, "every", "", "instead of the values, export their count, minimum, maximum, mean and last value "+
						"for each device, series and `PERIOD`: hour, day or month")
					f.BoolVar(&m.json, "json", false, "print each measurement as a line of JSON")
				}},
			declareMeasurementImport(inv),
		},
	}
}

// checkArguments takes the DEVICE argument, and checks the form of --series.
func (m *measurementsCommand) checkArguments() error {
	if err := m.deviceFromArgument(); err != nil {
		return err
	}
	if name := strings.TrimSpace(m.series); strings.HasPrefix(name, ".") || strings.HasSuffix(name, ".") {
		return wrong("--series %q is not valid: specify a series name such as c8y_Temperature.T", m.series)
	}
	return nil
}

// withSeries translates the --series flag, which has the form FRAGMENT.SERIES, into parameters of the
// measurement query q. Both names may contain dots themselves, so it tries each dot as the separator until
// the server finds a measurement. If no split matches, the whole value is used as the fragment name.
func (m *measurementsCommand) withSeries(q url.Values) (url.Values, error) {
	if m.series == "" {
		return q, nil
	}
	for i, c := range m.series {
		if c != '.' {
			continue
		}
		q.Set("valueFragmentType", m.series[:i])
		q.Set("valueFragmentSeries", m.series[i+1:])
		for _, err := range listed[struct{}](m.api, platform.MeasurementsPath, q, platform.MeasurementsList, 1) {
			return q, err
		}
	}
	q.Set("valueFragmentType", m.series)
	q.Del("valueFragmentSeries")
	return q, nil
}

// wantsSeries reports whether the named series matches the --series flag. The client has to filter,
// because the API returns each matching measurement with all of its series.
func (m *measurementsCommand) wantsSeries(name string) bool {
	return api.SelectsSeries(m.series, name)
}

func (m *measurementsCommand) list() error {
	err := m.checkArguments()
	if err != nil {
		return err
	}
	query, err := m.query()
	if err == nil {
		query, err = m.withSeries(query)
	}
	if err != nil {
		return err
	}
	query.Set("revert", "true")
	if !query.Has("dateFrom") { // the API reverses the order only within a range of time
		query.Set("dateFrom", "1970-01-01T00:00:00.000Z")
	}
	names := map[string]string{}
	return dataList[client.Measurement]{
		path: platform.MeasurementsPath, member: platform.MeasurementsList, empty: "No measurements match the filter.",
		header: []string{"TIME", "DEVICE", "SERIES", "VALUE", "UNIT"},
		rows: func(one *client.Measurement) (rows [][]string) {
			if names[one.DeviceID] == "" {
				names[one.DeviceID] = shown(m.objectName(one.DeviceID))
			}
			for _, v := range one.Values {
				if name := v.Fragment + "." + v.Series; m.wantsSeries(name) {
					rows = append(rows, []string{m.formatTime(one.Time), names[one.DeviceID], shown(name), v.Number.String(), orNone(v.Unit)})
				}
			}
			return rows
		},
	}.print(&m.dataFilter, query)
}

// objectName returns the name of a managed object, or its ID if the name cannot be read.
func (inv *invocation) objectName(id string) string {
	if parsed, err := ids.ParseObject(id); err == nil {
		if object, err := inv.fetchObject(parsed); err == nil {
			return cmp.Or(object.Name, id)
		}
	}
	return id
}
