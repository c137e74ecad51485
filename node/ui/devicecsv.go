package ui

import (
	"net/http"
	"strconv"
	"time"

	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/table"
)

func init() {
	pages["devices.csv"] = page{send: sendDevicesCSV}
}

const (
	// csvPageSize is how many devices are read at a time for the file.
	csvPageSize = 1000
	// csvPageTimeout limits how long the browser may take to receive them.
	csvPageTimeout = time.Minute
)

// sendDevicesCSV streams the devices that match the filter as a CSV file. After an error it aborts
// the connection, so that the browser does not save an incomplete file.
func sendDevicesCSV(v *visit, w http.ResponseWriter) error {
	typed := v.URL.Query().Get("q")
	if _, err := filter.Parse(typed); err != nil {
		return &pageError{Status: http.StatusBadRequest, Message: "The filter has too many words."}
	}
	part, err := v.findDevices(typed, "", csvPageSize)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	w.Header().Set("Content-Disposition", `attachment; filename="devices.csv"`)
	out, control := table.Download(w), http.NewResponseController(w)
	err = out.Row(table.Text("name"), table.Text("endpoint"), table.Text("id"), table.Text("state"), table.Text("since"), table.Text("last heard"), table.Text("next"),
		table.Text("waiting"), table.Text("signal dBm"), table.Text("battery %"), table.Text("firmware"), table.Text("hardware"), table.Text("cell"), table.Text("serial"), table.Text("type"))
	for err == nil {
		_ = control.SetWriteDeadline(time.Now().Add(csvPageTimeout)) // not every writer supports deadlines
		for i := 0; i < len(part.Devices) && err == nil; i++ {
			err = out.Row(deviceCells(&part.Devices[i])...)
		}
		if err != nil || part.Cursor == "" {
			break
		}
		part, err = v.findDevices(typed, part.Cursor, csvPageSize)
	}
	if err == nil {
		err = out.Close()
	}
	if err != nil { // abort, so that the browser does not take a part for the whole file
		v.site.Logger.Warn("a list of devices was not sent to its end", "err", err)
		panic(http.ErrAbortHandler)
	}
	return nil
}

// deviceCells returns the CSV row of a device.
func deviceCells(d *backend.FoundDevice) []table.Cell {
	at := func(t time.Time) table.Cell {
		if t.IsZero() {
			return table.Text("")
		}
		return table.Text(t.UTC().Format(time.RFC3339))
	}
	number := func(n *int64) table.Cell {
		if n == nil {
			return table.Text("")
		}
		return table.Number(strconv.FormatInt(*n, 10))
	}
	return []table.Cell{
		table.Text(d.Name), table.Text(d.Endpoint), table.Text(d.ID), table.Text(d.State), at(d.Since), at(d.LastContact), at(d.Next),
		number(&d.Waiting), number(d.Signal), number(d.Battery), table.Text(d.Firmware), table.Text(d.Hardware), table.Text(d.Cell), table.Text(d.Serial), table.Text(d.Type),
	}
}
