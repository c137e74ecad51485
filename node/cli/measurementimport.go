package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/internal/util/localpath"
	"dormouse/node/api"
	"dormouse/node/client"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/historyimport/source"
	"dormouse/node/view"
)

// measurementImport holds the state of `dormouse measurements import`.
type measurementImport struct {
	*invocation
	dryRun, json bool
	problemsPath string

	progress *byteProgress
	causes   historyimport.CauseTally
	problems view.ImportProblemFile
}

func declareMeasurementImport(inv *invocation) command {
	m := &measurementImport{invocation: inv}
	var once []string
	for _, f := range source.Fields {
		if !f.IsList {
			once = append(once, f.Flag)
		}
	}
	return command{
		Use: "import FILE", Short: "import past readings from an export, or from another system's CSV, xlsx or Parquet file",
		Run: m.run, Flags: m.declareFlags, Once: strings.Join(once, " "),
		Long: `dormouse's own exports need no flags. Another table has one value in each row, or one series in each column.
Name a column by its header or by its number. A FILE of - is standard input. Begin with --dry-run.

Importing a file again stores each reading once. A row that is not imported makes the exit status 1.
Each cause is printed once, with its first rows, and --problems lists all rows in a file.

  dormouse measurements import january.parquet
  dormouse measurements import old.csv --device-column Meter --time-column Date --zone Europe/Berlin \
    --value-column Reading --series water.volume --unit m3 --dry-run
  dormouse measurements import old.xlsx --device-column Meter --time-column Date --zone Europe/Warsaw \
    --series 'Reading=water.volume [m3]' --series 'Battery=battery.level [%]'`,
	}
}

func (m *measurementImport) declareFlags(f *flagSet) {
	for _, field := range source.Fields {
		switch {
		case field.IsList:
			f.StringArray(field.Flag, nil, field.Help)
		case field.Choices != nil:
			f.String(field.Flag, "", field.Help+" ("+human.Or(field.Choices)+")")
		default:
			f.String(field.Flag, "", field.Help)
		}
	}
	for _, field := range view.ImportSwitches {
		f.Bool(field.Flag, false, field.Help)
	}
	f.BoolVar(&m.dryRun, "dry-run", false, "show how the file is understood and what would be imported, and store nothing")
	declareProblemsFlag(f, &m.problemsPath)
	f.BoolVar(&m.json, "json", false, "print the report as JSON")
}

// query converts the flags into the parameters of the request.
func (m *measurementImport) query() (url.Values, error) {
	q := url.Values{}
	for _, field := range slices.Concat(source.Fields, view.ImportSwitches) {
		switch {
		case !m.flags.Changed(field.Flag):
		case field.IsList:
			q[field.Name], _ = m.flags.GetStringArray(field.Flag) // declareFlags has given it this type
		default:
			q.Set(field.Name, m.flags.Lookup(field.Flag).Value.String())
		}
	}
	if m.dryRun {
		q.Set(historyimport.ParamDryRun, "true")
	}
	_, err := source.ParseOptions(q)
	if err != nil {
		_, message := api.Judge(err)
		return nil, wrong("%s", withImportFlags(message))
	}
	return q, nil
}

// withImportFlags names the flags in a message that names options.
func withImportFlags(message string) string {
	return source.RenameOptions(message, func(f source.Field) string { return "--" + f.Flag }, view.ImportSwitches...)
}

func (m *measurementImport) run() error {
	query, err := m.query()
	if err != nil {
		return err
	}
	file := m.In
	if name := m.arguments[0]; name != "-" {
		opened, err := openImportFile(name)
		if err != nil {
			return err
		}
		defer opened.Close()
		file = opened
	}
	ctx, stop, err := m.untilSignal()
	if err != nil {
		return err
	}
	defer stop()
	list, err := createProblemsFile(m.problemsPath, m.arguments[0])
	if err != nil {
		return err
	}
	m.problems = view.NewImportProblemFile(list)
	m.progress = m.showProgress("Sending the file")
	report, err := m.send(ctx, query, file)
	err = cmp.Or(err, m.problems.Close(), list.Close())
	m.printCauses()
	switch {
	case err != nil && ctx.Err() != nil:
		_ = m.say("The import was interrupted. Repeat the command to complete it.")
		return ending(Interrupted)
	case err != nil:
		return errors.New(withImportFlags(err.Error()))
	}
	err = m.printReport(report)
	if err == nil && report.Problems > 0 {
		return ending(Failed)
	}
	return err
}

func openImportFile(name string) (*os.File, error) {
	err := localpath.Check(name)
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(name)
	if err == nil && info.IsDir() {
		return nil, wrong("%s is a directory: import its files one after another", name)
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("cannot read the input file: %w", err)
	}
	return file, nil
}

// send posts the file, and follows the events of the response up to the report.
func (m *measurementImport) send(ctx context.Context, query url.Values, file io.Reader) (*historyimport.Report, error) {
	node := m.api.withoutTimeout()
	node.media = "application/octet-stream"
	node.accept = historyimport.MediaEvents
	if m.api.askUser != nil {
		node.askUser = func(plan *platform.Plan) bool {
			m.progress.end()
			return m.api.askUser(plan)
		}
	}
	c, _ := client.New(client.Config{URL: node.base, Transport: upload{node, file, m.progress}}) // newAPI has checked the URL
	response, err := c.Send(ctx, http.MethodPost, historyimport.Path+"?"+query.Encode(), nil, nil)
	if err != nil {
		return nil, node.explain(err)
	}
	defer response.Body.Close()
	events := json.NewDecoder(response.Body)
	for {
		var e historyimport.Event
		err = events.Decode(&e)
		switch {
		case err != nil:
			return nil, fmt.Errorf("the response broke off (%w): repeat the command to complete the import", err)
		case e.Error != nil:
			return nil, errors.New(e.Error.Message)
		case e.Report != nil:
			return e.Report, nil
		case e.Progress != nil:
			m.progress.updateText(view.DescribeImportProgress(e.Progress))
		case e.Problem != nil:
			err = m.noteProblem(*e.Problem)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot write the list of problems: %w", err)
		}
	}
}

func (m *measurementImport) noteProblem(p source.Problem) error {
	m.causes.Add(p)
	if m.problemsPath == "" {
		return nil
	}
	p.Cause = withImportFlags(p.Cause)
	return m.problems.Add(p)
}

// printCauses prints the first problem of each cause, and says how many others have it.
func (m *measurementImport) printCauses() {
	m.progress.end()
	isShortened := false
	for _, c := range m.causes.Causes() {
		fmt.Fprintln(m.Err, withImportFlags(c.First.String()))
		if c.Count > 1 {
			fmt.Fprintln(m.Err, "  "+view.DescribeImportCause(c))
			isShortened = true
		}
	}
	if isShortened && m.problemsPath == "" {
		_ = m.say(hintOfProblemsFlag)
	}
}

func (m *measurementImport) printReport(report *historyimport.Report) error {
	if m.json {
		return m.printJSON(json.Marshal(report))
	}
	fmt.Fprintln(m.Out, strings.Join(view.DescribeImportFile(&report.File), "\n"))
	columns := [][]string{{"COLUMN", "USE"}}
	for _, c := range report.File.Columns {
		if m.dryRun || c.Use == source.NotImported && !report.File.IsExport {
			columns = append(columns, []string{printable(c.Name), printable(c.Use)})
		}
	}
	examples := [][]string{{"ROW", "DEVICE", "TIME", "TYPE", "SERIES", "VALUE", "UNIT"}}
	for _, e := range report.File.Examples {
		if m.dryRun {
			examples = append(examples, []string{strconv.Itoa(e.Row), shown(e.Device), e.Time, shown(e.Type), shown(e.Series), e.Value, orNone(e.Unit)})
		}
	}
	columnsErr := m.printSection(columns)
	examplesErr := m.printSection(examples)
	_, err := fmt.Fprintf(m.Out, "\n%s\n", view.SummarizeImport(report))
	return cmp.Or(columnsErr, examplesErr, err)
}
