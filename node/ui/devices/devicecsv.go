package devices

import (
	"net/http"
	"time"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/table"
	"dormouse/node/ui/web"
	"dormouse/node/view"
)

// csvWriteTimeout limits how long the browser may take to receive the next rows.
const csvWriteTimeout = time.Minute

// defaultCSVColumns are exported if the URL names no columns. Users' scripts rely on this list.
var defaultCSVColumns = mustParseColumns("state,seen,next,waiting,signal,battery,fw,hw,cell,serial,type")

// sendDevicesCSV streams the devices that match the filter as a CSV file. After an error in the middle
// it aborts the connection, so that the browser does not save an incomplete file.
func sendDevicesCSV(v *web.Visit, w http.ResponseWriter) error {
	search, err := search.Parse(v.URL.Query().Get("q"))
	if err != nil {
		return web.NewError(http.StatusBadRequest, "The search filter has too many terms.")
	}
	columns, _, err := columnsInAddress(v)
	switch {
	case err != nil:
		return err
	case v.URL.Query().Get("columns") == "":
		columns = defaultCSVColumns
	case len(search.Unknown) > 0:
		return web.InvalidInput("Correct the filter first. %s", search.Unknown[0].Text)
	}
	file := deviceFile{response: w, columns: columns.WithSearch(&search)}
	for d, readErr := range file.columns.All(v.Context(), v.Get, search) {
		err = readErr
		if err == nil {
			err = file.writeRow(d)
		}
		if err != nil {
			break
		}
	}
	if err != nil && file.out == nil {
		return err
	}
	if err == nil {
		err = file.close()
	}
	if err != nil {
		v.Site.Logger.Warn("the CSV export of the device list was interrupted", "err", err)
		panic(http.ErrAbortHandler)
	}
	return nil
}

// deviceFile writes the CSV export. It sends nothing before the first row, so that an earlier error can still be
// shown as an error page.
type deviceFile struct {
	response http.ResponseWriter
	columns  view.Columns
	out      table.Writer // nil until the header is written
}

func (f *deviceFile) writeHeaderOnce() error {
	if f.out != nil {
		return nil
	}
	f.response.Header().Set("Content-Type", "text/csv; charset=utf-8")
	f.response.Header().Set("Content-Disposition", `attachment; filename="devices.csv"`)
	f.out = table.Download(f.response)
	var cells []table.Cell
	for _, field := range f.columns.Fields(&api.FoundDevice{}) {
		cells = append(cells, table.Text(field.Header))
	}
	return f.out.Row(cells...)
}

func (f *deviceFile) writeRow(d *api.FoundDevice) error {
	// The error is ignored, because not every writer supports deadlines.
	_ = http.NewResponseController(f.response).SetWriteDeadline(time.Now().Add(csvWriteTimeout))
	if err := f.writeHeaderOnce(); err != nil {
		return err
	}
	var cells []table.Cell
	for _, field := range f.columns.Fields(d) {
		if field.Number {
			cells = append(cells, table.Number(field.Text))
		} else {
			cells = append(cells, table.Text(field.Text))
		}
	}
	return f.out.Row(cells...)
}

func (f *deviceFile) close() error {
	if err := f.writeHeaderOnce(); err != nil {
		return err
	}
	return f.out.Close()
}
