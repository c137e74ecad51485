package admin

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"dormouse/actors/connector"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// maxCheckedLines is the number of lines that a dry run of a device import reads from the file.
const maxCheckedLines = 20

// checkFile performs a dry run of a device import. It lists the errors in the first maxCheckedLines
// lines of the file, and adds no devices. It does not check whether names are already in use.
func (s *site) checkFile(r *http.Request, u api.BulkFile, file []byte) (answer, error) {
	rules := s.in(r).Rules()
	var lines interface {
		Next() (provision.Line, error)
	}
	var csv *provision.Reader
	var err error
	switch u.Form {
	case connector.CSV:
		csv, err = provision.NewReader(bytes.NewReader(file), provision.Options{Rules: rules, Partial: u.Update})
		if err == nil {
			err = csv.CheckUpdate()
		}
		lines = csv
	case connector.Leshan:
		lines, err = provision.Leshan(file, rules)
	default:
		lines, err = provision.Wakaama(file, rules)
	}
	c := api.FileCheck{Faults: []api.FileFault{}}
	for err == nil && c.Lines < maxCheckedLines {
		var line provision.Line
		if line, err = lines.Next(); err != nil {
			break
		}
		c.Lines++
		for _, f := range line.Faults {
			column := cmp.Or(f.Column, f.Name)
			c.Faults = append(c.Faults, api.FileFault{Line: line.Number, Endpoint: line.Device.Endpoint, Column: column, Reason: f.Reason})
		}
	}
	if err != nil && err != io.EOF {
		return answer{}, refuseFile(err)
	}
	if csv != nil {
		c.Columns = csv.Columns()
		c.Unknown = csv.Unknown()
		c.Warnings = csv.Warnings()
	}
	body, err := json.Marshal(c)
	return answer{status: http.StatusOK, media: mediaRegistration, body: body, signed: true}, err
}

// refuseFile converts an error that concerns an import file as a whole, such as a bad header, into
// ErrUnprocessable. It returns other errors unchanged.
func refuseFile(err error) error {
	ofFile := []error{provision.ErrNotText, provision.ErrHeader, provision.ErrTooLarge, provision.ErrSecurityStore}
	if !slices.ContainsFunc(ofFile, func(kind error) bool { return errors.Is(err, kind) }) {
		return err
	}
	text := err.Error()
	return api.Refuse(api.ErrUnprocessable, "%s.", strings.ToUpper(text[:1])+text[1:])
}
