package admin

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"dormouse/actors/connector"
	"dormouse/codec/provision"
	"dormouse/codec/securitystore"
	"dormouse/node/backend"
)

// checkedLines is how many lines of a file a dry run looks at.
const checkedLines = 20

// checkedFile is what the first lines of a file are taken for.
type checkedFile struct {
	Columns []string      `json:"columns,omitempty"`
	Unknown []string      `json:"unknownColumns,omitempty"`
	Lines   int           `json:"lines"`
	Faults  []faultOfLine `json:"faults"`
}

type faultOfLine struct {
	Line     int    `json:"line"`
	Endpoint string `json:"endpointId,omitempty"`
	Column   string `json:"column,omitempty"`
	Reason   string `json:"reason"`
}

// checkFile reads the beginning of a file and registers nothing. Which names are taken it does
// not say.
func (s *site) checkFile(r *http.Request, u backend.BulkFile, file io.Reader) (answer, error) {
	form, rules := u.Form, s.in(r).Rules()
	var lines interface {
		Next() (provision.Line, error)
	}
	csv, err := (*provision.Reader)(nil), error(nil)
	if form == connector.CSV {
		csv, err = provision.NewReader(file, provision.Options{Rules: rules, Partial: u.Update})
		lines = csv
	} else {
		var whole []byte
		if whole, err = io.ReadAll(file); err == nil && form == connector.Leshan {
			lines, err = securitystore.Leshan(whole, rules)
		} else if err == nil {
			lines, err = securitystore.Wakaama(whole, rules)
		}
	}
	c := checkedFile{Faults: []faultOfLine{}}
	for err == nil && c.Lines < checkedLines {
		var line provision.Line
		if line, err = lines.Next(); err != nil {
			break
		}
		c.Lines++
		for _, f := range line.Faults {
			column := f.Column
			if column == "" {
				column = f.Name
			}
			c.Faults = append(c.Faults, faultOfLine{line.Number, line.Device.Endpoint, column, f.Reason})
		}
	}
	if err != nil && err != io.EOF {
		return answer{}, refuseFile(err)
	}
	if csv != nil {
		c.Columns, c.Unknown = csv.Columns(), csv.Unknown()
	}
	body, err := json.Marshal(c)
	return answer{status: http.StatusOK, media: mediaRegistration, body: body, signed: true}, err
}

// refuseFile says what is wrong with a file as a whole.
func refuseFile(err error) error {
	if !errors.Is(err, provision.ErrHeader) && !errors.Is(err, provision.ErrTooLarge) && !errors.Is(err, securitystore.ErrFile) {
		return err
	}
	_, text, _ := strings.Cut(err.Error(), ": ")
	return backend.Refuse(backend.ErrUnprocessable, "%s.", strings.ToUpper(text[:1])+text[1:])
}
