package ui

import (
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
	"dormouse/node/backend"
)

func init() {
	pages["devices/import"] = page{show: showImport, upload: provision.MaxFile + maxForm, acts: map[string]act{
		"import": importFile,
		// check changes nothing: the page says what the first lines are taken for.
		"check": func(*visit) (string, error) { return "", errStay },
	}}
	searchItems.add(menuItem{order: 20, name: "Register a file of devices", address: "devices/import", needs: access.DeviceAdmin, keywords: "import upload csv"})
}

// importPage is the form for a file of devices.
type importPage struct {
	Format string
	Update bool
	Looks  *firstLines // of the file that was chosen; nil: nothing is known of it
	Wrong  string      // why it cannot be read at all
}

// firstLines is what the beginning of a file is taken for.
type firstLines struct {
	Columns []string
	Unknown []string `json:"unknownColumns"`
	Lines   int
	Faults  []badLine
}

type badLine struct {
	Line       int
	EndpointID string
	Column     string
	Reason     string
}

// Says is the reason as a sentence.
func (f badLine) Says() string {
	if f.Reason == "" {
		return ""
	}
	return strings.ToUpper(f.Reason[:1]) + f.Reason[1:]
}

func showImport(v *visit) (view, error) {
	if !v.can(access.DeviceAdmin) {
		return view{}, &fault{Status: http.StatusForbidden, Message: "You may look at devices, not register them."}
	}
	p := importPage{Format: v.PostFormValue("format"), Update: v.PostFormValue("update") != ""}
	if v.PostFormValue("do") == "check" && v.fault == nil {
		p.Looks = &firstLines{}
		if err := v.sendFile("dryRun=true&", p.Looks); err != nil {
			p.Looks, p.Wrong = nil, faultOf(err).Message
		}
	}
	return view{template: "import", title: "Register a file of devices", section: "devices", data: p}, nil
}

// importFile leads to the page that tells how far the file is.
func importFile(v *visit) (string, error) {
	var op struct{ ID string }
	if err := v.sendFile("", &op); err != nil {
		return "", err
	}
	return Root + "devices/import/" + op.ID, nil
}

// sendFile passes the file of the form on to the API.
func (v *visit) sendFile(parameters string, into any) error {
	file, head, err := v.FormFile("file")
	if errors.Is(err, http.ErrMissingFile) {
		return &fault{Status: http.StatusUnprocessableEntity, Message: "Choose a file first."}
	}
	if err != nil {
		return fmt.Errorf("ui: the file of a form: %w", err)
	}
	defer file.Close()
	read, write := io.Pipe()
	defer read.Close()
	form := multipart.NewWriter(write)
	go func() {
		part, err := form.CreateFormFile(platform.FilePart, filepath.Base(head.Filename))
		if err == nil {
			_, err = io.Copy(part, file)
		}
		if err == nil {
			err = form.Close()
		}
		write.CloseWithError(err)
	}()
	if v.PostFormValue("update") != "" {
		parameters += "update=true&"
	}
	return v.post(backend.BulkPath+"?"+parameters+url.Values{"format": {v.PostFormValue("format")}}.Encode(), form.FormDataContentType(), read, into)
}
