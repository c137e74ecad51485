package registration

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
)

// importPage is the form that uploads a file of devices.
type importPage struct {
	Format   string
	Encoding string // "" for Unicode
	Update   bool
	Preview  *api.FileCheck // nil unless the user has checked a readable file
	Wrong    string         // why the file cannot be read at all
}

// Encodings lists the options of the field that names the encoding of a file.
func (importPage) Encodings() []web.Encoding { return web.Encodings }

func showImport(v *web.Visit) (web.View, error) {
	if !v.Can(access.DeviceAdmin) {
		return web.View{}, web.NewError(http.StatusForbidden, "You do not have permission to add devices. Ask a device admin.")
	}
	p := importPage{Format: v.PostFormValue("format"), Encoding: v.PostFormValue("encoding"), Update: v.PostFormValue("update") != ""}
	if v.PostFormValue("do") == "check" && v.FormError == nil {
		p.Preview = &api.FileCheck{}
		if err := sendImportFile(v, "dryRun=true&", p.Preview); err != nil {
			p.Preview = nil
			p.Wrong = web.AsError(err).Message
		}
	}
	return web.View{Template: "import", Title: "Add devices from a file", Section: "devices", Data: p}, nil
}

// importFile starts the import, and redirects to the page that shows its progress.
func importFile(v *web.Visit) (string, error) {
	var op platform.Source
	if err := sendImportFile(v, "", &op); err != nil {
		return "", err
	}
	return web.Root + "devices/import/" + op.ID, nil
}

// sendImportFile streams the uploaded file to the API, and decodes the response into result. The
// argument parameters holds additional query parameters, and must be empty or end with "&".
func sendImportFile(v *web.Visit, parameters string, result any) error {
	file, head, err := v.FormFile("file")
	if errors.Is(err, http.ErrMissingFile) || errors.Is(err, http.ErrNotMultipart) {
		return web.InvalidInput("Choose a file first.")
	}
	if err != nil {
		return fmt.Errorf("cannot read the uploaded file: %w", err)
	}
	defer file.Close()
	if v.PostFormValue("update") != "" {
		parameters += "update=true&"
	}
	if encoding := v.PostFormValue("encoding"); encoding != "" {
		parameters += "encoding=" + url.QueryEscape(encoding) + "&"
	}
	return v.PostFile(api.BulkPath+"?"+parameters+url.Values{"format": {v.PostFormValue("format")}}.Encode(),
		filepath.Base(head.Filename), file, result)
}
