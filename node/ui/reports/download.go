package reports

import (
	"net/http"
	"net/url"

	"dormouse/codec/platform"
	"dormouse/node/service/consumption"
	"dormouse/node/ui/web"
)

// showDownload starts the download of a report. The API sends a browser here if it follows the link in an email
// without a session. Redirecting straight back to the file would leave the sign-in form on the screen.
func showDownload(v *web.Visit) (web.View, error) {
	file := exportAddress(v.URL.Query().Get("file"))
	if file == "" {
		return web.View{}, web.NewError(http.StatusNotFound, "This link does not lead to a report.")
	}
	v.ResponseHeader.Set("Refresh", "0; url="+file)
	return web.View{Template: "download-report", Title: "Download a report", Data: file}, nil
}

// exportAddress returns the address on this server of the export that link names, or "" if link is not an export.
func exportAddress(link string) string {
	u, err := url.Parse(link)
	if err != nil || u.Path != consumption.ExportPath && u.Path != platform.AlarmsPath {
		return ""
	}
	return u.Path + "?" + u.Query().Encode()
}
