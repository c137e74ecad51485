package operations

import (
	"cmp"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/core/table"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	// maxSearchedResults limits the devices that one page searches or sorts, because the API lists them only by ID.
	maxSearchedResults = 20_000
	// resultsPerRequest is the number of devices that one request to the API reads.
	resultsPerRequest = 1000
	// resultsWriteTimeout limits how long the browser may take to receive a row of the export.
	resultsWriteTimeout = time.Minute
)

// bulkResults is one page of the devices of a bulk operation.
type bulkResults struct {
	Search, Status, Sort string // the parameters of the page
	Columns              []resultHeading
	Rows                 []bulkDeviceRow
	Pager                web.Pager
	CSV                  string // link to the export
	Searched             string // the number of devices that were searched or sorted, if there are more
}

type resultHeading struct {
	Title, Address string
	Sort           string // the value of aria-sort
}

type bulkDeviceRow struct {
	Device          web.Link
	State           web.Look
	Says, Operation string
}

// resultColumn is a column of the table. Its key is the value of the parameter sort.
type resultColumn struct {
	key, title string
	text       func(*bulkDeviceRow) string
}

var resultColumns = []resultColumn{
	{"name", "Device", func(r *bulkDeviceRow) string { return r.Device.Name }},
	{"state", "State", func(r *bulkDeviceRow) string { return r.State.Word }},
	{"response", "Response or reason", func(r *bulkDeviceRow) string { return r.Says }},
}

func newBulkDeviceRow(d *platform.BulkDevice) bulkDeviceRow {
	row := bulkDeviceRow{
		Device: web.Link{Name: "Deleted device"}, State: bulkState(d.Status), Operation: d.Operation,
		Says: cmp.Or(d.Failure, d.Waiting, strings.ReplaceAll(d.Result, "\n", " · "), bulkStates[d.Status].Means),
	}
	if d.Name != "" {
		row.Device = web.Link{Name: d.Name, Address: web.DeviceURL(d.ID, "")}
	}
	return row
}

// matches reports whether each word of a search occurs in the row, ignoring case.
func (r *bulkDeviceRow) matches(search string) bool {
	text := strings.ToLower(r.Device.Name + " " + r.State.Word + " " + r.Says)
	return !slices.ContainsFunc(strings.Fields(strings.ToLower(search)), func(word string) bool { return !strings.Contains(text, word) })
}

// statusQuery returns the API's query for the devices in the page's tab.
func statusQuery(v *web.Visit) url.Values { return url.Values{"status": {v.URL.Query().Get("status")}} }

// allBulkDevices reads the devices in the page's tab.
func allBulkDevices(v *web.Visit) iter.Seq2[*platform.BulkDevice, error] {
	return func(yield func(*platform.BulkDevice, error) bool) {
		query := statusQuery(v)
		query.Set("pageSize", strconv.Itoa(resultsPerRequest))
		for {
			devices, cursor, err := web.GetListPage[platform.BulkDevice](v, bulkPath(v)+"/devices", "devices", query)
			if err != nil {
				yield(nil, err)
				return
			}
			for i := range devices {
				if !yield(&devices[i], nil) {
					return
				}
			}
			if cursor == "" {
				return
			}
			query.Set("cursor", cursor)
		}
	}
}

func loadBulkResults(v *web.Visit, id int64) (*bulkResults, error) {
	q := v.URL.Query()
	r := &bulkResults{Search: strings.TrimSpace(q.Get("q")), Status: q.Get("status"), Sort: q.Get("sort")}
	r.CSV = web.WithQuery(web.BulkURL(id)+"/results.csv", url.Values{"status": q["status"], "q": q["q"]})
	for _, c := range resultColumns {
		order := c.key
		if r.Sort == c.key {
			order = "-" + c.key
		}
		r.Columns = append(r.Columns, resultHeading{
			Title: c.title, Address: v.AddressWith("sort", order, "after", "", "skip", ""),
			Sort: map[string]string{c.key: "ascending", "-" + c.key: "descending"}[r.Sort],
		})
	}
	if r.Search != "" || r.Sort != "" {
		return r, r.searchAndSort(v)
	}
	devices, pager, err := web.LoadPagedList[platform.BulkDevice](v, bulkPath(v)+"/devices", statusQuery(v), "devices")
	r.Pager = pager
	for i := range devices {
		r.Rows = append(r.Rows, newBulkDeviceRow(&devices[i]))
	}
	return r, err
}

// searchAndSort reads up to maxSearchedResults devices, and keeps the page that the parameter skip selects.
func (r *bulkResults) searchAndSort(v *web.Visit) error {
	var found []bulkDeviceRow
	var read int64
	for d, err := range allBulkDevices(v) {
		if err != nil {
			return err
		}
		if read == maxSearchedResults {
			r.Searched = words.Number(read)
			break
		}
		read++
		row := newBulkDeviceRow(d)
		if row.matches(r.Search) {
			found = append(found, row)
		}
	}
	const costOfAResult = 10 // compared with a device in a search, because each result needs its operation
	v.PaceByDevices(costOfAResult * read)
	sortResults(found, r.Sort)
	first := min(max(web.AtoiOrZero(v.URL.Query().Get("skip")), 0), len(found))
	end := min(first+web.PageSize, len(found))
	r.Rows = found[first:end]
	if first > 0 {
		r.Pager.First = v.AddressWith("skip", "")
	}
	if end < len(found) {
		r.Pager.Next = v.AddressWith("skip", strconv.Itoa(end))
	}
	return nil
}

// sortResults sorts by the column with the given key, or in descending order if a minus precedes the key.
func sortResults(rows []bulkDeviceRow, order string) {
	key, isDescending := strings.CutPrefix(order, "-")
	at := slices.IndexFunc(resultColumns, func(c resultColumn) bool { return c.key == key })
	if at < 0 {
		return
	}
	text := resultColumns[at].text
	sortKeys := map[string]string{}
	for i := range rows {
		sortKeys[text(&rows[i])] = words.NaturalSortKey(strings.ToLower(text(&rows[i])))
	}
	slices.SortStableFunc(rows, func(a, b bulkDeviceRow) int { return cmp.Compare(sortKeys[text(&a)], sortKeys[text(&b)]) })
	if isDescending {
		slices.Reverse(rows)
	}
}

// sendBulkResults streams all devices that match the page's tab and search as a CSV file. After an error in the middle,
// it aborts the connection, so that the browser does not save an incomplete file.
func sendBulkResults(v *web.Visit, w http.ResponseWriter) error {
	query := statusQuery(v)
	query.Set("pageSize", "1")
	_, _, err := web.GetListPage[platform.BulkDevice](v, bulkPath(v)+"/devices", "devices", query) // a rejection still gets its page
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	w.Header().Set("Content-Disposition", `attachment; filename="results.csv"`)
	err = writeBulkResults(v, w)
	if err != nil {
		v.Site.Logger.Warn("the export of a bulk operation's results was interrupted", "err", err)
		panic(http.ErrAbortHandler)
	}
	return nil
}

func writeBulkResults(v *web.Visit, w http.ResponseWriter) error {
	file := table.Download(w)
	write := func(texts ...string) error {
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(resultsWriteTimeout)) // not every writer supports it
		var cells []table.Cell
		for _, text := range texts {
			cells = append(cells, table.Text(text))
		}
		return file.Row(cells...)
	}
	search := v.URL.Query().Get("q")
	err := write("deviceId", "deviceName", "status", "result", "reason", "operationId")
	if err != nil {
		return err
	}
	for d, err := range allBulkDevices(v) {
		if err != nil {
			return err
		}
		row := newBulkDeviceRow(d)
		if row.matches(search) {
			err = write(d.ID, d.Name, d.Status, d.Result, cmp.Or(d.Failure, d.Waiting), d.Operation)
		}
		if err != nil {
			return err
		}
	}
	return file.Close()
}
