package audit

import (
	"net/http"
	"strings"
	"time"

	"dormouse/node/core/table"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web"
)

const (
	downloadPage = "people/audit.csv"
	// downloadBatch is the number of entries that the download holds at once.
	downloadBatch = 500
	// writeTimeout limits how long the browser may take to receive one batch.
	writeTimeout = time.Minute
)

// sendAudit returns the handler that downloads the rows of all pages with the current filters.
func sendAudit(vocabulary auditlog.Vocabulary) func(*web.Visit, http.ResponseWriter) error {
	return func(v *web.Visit, w http.ResponseWriter) error {
		v, err := v.InShownTenant()
		if err != nil {
			return err
		}
		selected, err := newSelection(v, vocabulary)
		if err != nil {
			return err
		}
		records, next, err := selected.read(v, "", downloadBatch)
		if err != nil {
			return err
		}
		w.Header().Set("Content-Type", "text/csv; charset=utf-8")
		w.Header().Set("Content-Disposition", `attachment; filename="audit.csv"`)
		file := table.Download(w)
		err = file.Row(table.Text("time"), table.Text("user"), table.Text("action"), table.Text("details"), table.Text("from"),
			table.Text("entry"))
		for err == nil && len(records) > 0 {
			lines := auditlog.Sentences(v, vocabulary, records)
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout)) // not every writer supports it
			err = writeLines(file, lines, web.ZoneOf(v.Clock))
			records = nil
			if err == nil && next != "" {
				records, next, err = selected.read(v, next, downloadBatch)
			}
		}
		if err == nil {
			err = file.Close()
		}
		if err != nil {
			v.Site.Logger.Warn("the download of the audit log was interrupted", "err", err)
			panic(http.ErrAbortHandler) // the browser must not keep a part of the log as a complete file
		}
		return nil
	}
}

func writeLines(file table.Writer, lines []auditlog.Line, zone *time.Location) error {
	for _, line := range lines {
		var entry []string
		for _, c := range line.Changes {
			entry = append(entry, c.Field+": "+c.Value)
		}
		err := file.Row(table.Text(line.At.In(zone).Format(time.RFC3339)), table.Text(line.Who),
			table.Text(strings.TrimSpace(line.Did+" "+line.What)), table.Text(line.Detail), table.Text(line.From),
			table.Text(strings.Join(entry, "; ")))
		if err != nil {
			return err
		}
	}
	return nil
}
