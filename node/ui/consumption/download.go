package consumption

import (
	"net/http"

	"dormouse/node/service/consumption"
	"dormouse/node/ui/web"
)

// sendExport returns the handler of a download. It shows a rejection as a page rather than as JSON.
func sendExport(format string) func(*web.Visit, http.ResponseWriter) error {
	return func(v *web.Visit, w http.ResponseWriter) error {
		s, err := parseSettings(v.URL.Query(), v.Clock)
		if err != nil {
			return err
		}
		query := s.tableQuery()
		query.Set("format", format)
		return v.SendExport(w, consumption.ExportPath, query)
	}
}
