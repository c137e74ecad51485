package cli

import (
	"encoding/json"
	"fmt"
	"net/url"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/core/table"
)

// auditCommand holds the flags of `dormouse audit export`.
type auditCommand struct {
	*invocation
	from, to, format string
}

func auditExport(inv *invocation) command {
	a := &auditCommand{invocation: inv}
	return command{
		Use: "export", Short: "print a tenant's audit entries, newest first", Run: a.export, Once: "from to format",
		Flags: func(f *flagSet) {
			f.StringVar(&a.from, "from", "", "begin at this `TIME`: a date in UTC, a timestamp, or an age such as 7d")
			f.StringVar(&a.to, "to", "", "end before this `TIME`; a date stands for the beginning of that day")
			f.StringVar(&a.format, "format", "csv", "write CSV or JSON Lines: `csv|jsonl`")
		},
	}
}

func (a *auditCommand) query() (url.Values, error) {
	query := url.Values{}
	var previous time.Time
	for _, end := range []struct{ flag, parameter, text string }{{"from", "dateFrom", a.from}, {"to", "dateTo", a.to}} {
		if end.text == "" {
			continue
		}
		at, err := parseTimeOrAge(end.text, time.Now(), time.UTC)
		if err != nil {
			return nil, wrong("--%s: %v", end.flag, err)
		}
		if !at.After(previous) {
			return nil, wrong("--to must be later than --from")
		}
		previous = at
		query.Set(end.parameter, string(platform.AppendTime(nil, at)))
	}
	return query, nil
}

func (a *auditCommand) export() error {
	query, err := a.query()
	if err != nil {
		return err
	}
	if a.json && a.flags.Changed("format") {
		return wrong("--json cannot be combined with --format")
	}
	if a.json {
		return printJSONArray(a.Out, listed[json.RawMessage](a.api, platform.AuditPath, query, platform.AuditRecordsList, all))
	}
	switch a.format {
	case "csv":
		return a.exportTable(query)
	case "jsonl":
		lines := json.NewEncoder(a.Out)
		return eachAuditEntry(a.api, query, func(entry json.RawMessage) error { return lines.Encode(entry) })
	}
	return wrong("--format must be csv or jsonl")
}

func (a *auditCommand) exportTable(query url.Values) error {
	file := table.CSVLines(a.tableOutput())
	write := func(texts ...string) error {
		var cells []table.Cell
		for _, text := range texts {
			cells = append(cells, table.Text(text))
		}
		return file.Row(cells...)
	}
	err := write("time", "user", "activity", "subject", "query", "address", "token", "changes", "id")
	if err != nil {
		return err
	}
	err = eachAuditEntry(a.api, query, func(r platform.AuditRecord) error {
		d := r.Details
		at := string(platform.AppendTime(nil, r.Time.Time))
		return write(at, r.User, r.Activity, d.Subject, d.Query, d.Address, d.TokenID, string(platform.Encode(r.Changes)), r.ID)
	})
	if err != nil {
		return err
	}
	return file.Close()
}

func eachAuditEntry[T any](a *nodeAPI, query url.Values, write func(T) error) error {
	for entry, err := range listed[T](a, platform.AuditPath, query, platform.AuditRecordsList, all) {
		if err == nil {
			err = write(entry)
		}
		if err != nil {
			return fmt.Errorf("the export is incomplete: %w", err)
		}
	}
	return nil
}
