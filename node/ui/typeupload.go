package ui

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"

	"dormouse/codec/model"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// uploadPreview shows what storing a definition file would change. The compressed file travels in a
// hidden field until the user confirms, so that no node has to keep it.
type uploadPreview struct {
	Name, Packed string
	Sentence     string
	Faults       []noteRow // if there are any, nothing can be stored
	Remarks      []noteRow
	Objects      []objectPreview
	Other        bool   // an ID already belongs to a different object, so the user must confirm replacing it
	Button       string // "" if nothing would change
}

// noteRow is an error or a remark about a place in a definition file.
type noteRow struct {
	Line             int
	Object, Resource string
	Text             string
}

// objectPreview shows what an upload would do to one object.
type objectPreview struct {
	Name, About string // About is like "Object 3303, version 1.1"
	Result      string
	Other       string
	Changes     []string
	More        int // number of changes that are not listed
}

// plannedObject is one object in the API's answer to an upload or its dry run.
type plannedObject struct {
	ObjectID                           int
	Version, Name, Result, OtherObject string
	Changes                            []plannedChange
	UnusedMappings                     []int
}

type plannedChange struct{ Resource, Member, Old, New string }

// previewTypeFile moves the uploaded file into a form field, from which showTypes builds the
// preview.
func previewTypeFile(v *visit) (string, error) {
	f, head, err := v.FormFile("file")
	if errors.Is(err, http.ErrMissingFile) {
		return "", &pageError{Status: http.StatusUnprocessableEntity, Message: "Choose a file first: the XML definition of an object."}
	}
	if err != nil {
		return "", &pageError{Status: http.StatusBadRequest, Message: "The file cannot be read: " + err.Error() + "."}
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, model.MaxDDFBytes+1))
	if err != nil {
		return "", &pageError{Status: http.StatusBadRequest, Message: "The file cannot be read: " + err.Error() + "."}
	}
	v.PostForm.Set("packed", packFile(b))
	v.PostForm.Set("name", head.Filename)
	return "", errShowFormAgain
}

// createTypes stores the previewed file. If it has exactly one object, it redirects to that type.
func createTypes(v *visit) (string, error) {
	b, err := unpackFile(v.PostFormValue("packed"))
	if err != nil {
		return "", err
	}
	path := backend.ProtocolsPath
	if v.PostFormValue("replace") != "" {
		path += "?replace=true"
	}
	var stored struct{ DeviceProtocols []plannedObject }
	if err := ignoreWrongTypes(v.post(path, "application/xml", bytes.NewReader(b), &stored)); err != nil {
		return "", err
	}
	if len(stored.DeviceProtocols) == 1 {
		o := stored.DeviceProtocols[0]
		return typeAddress(o.ObjectID, o.Version), nil
	}
	return Root + "types", nil
}

// previewUpload sends the file in the form to the API as a dry run, and describes the result.
func (v *visit) previewUpload() (*uploadPreview, error) {
	b, err := unpackFile(v.PostFormValue("packed"))
	if err != nil {
		return nil, err
	}
	file := &uploadPreview{Name: v.PostFormValue("name"), Packed: v.PostFormValue("packed")}
	var answer struct {
		DeviceProtocols []plannedObject
		Remarks, Faults []noteRow
	}
	err = v.post(backend.ProtocolsPath+"?dryRun=true", "application/xml", bytes.NewReader(b), &answer)
	if err != nil {
		// A refusal that lists the faults of the file is a result to show.
		listsFaults := json.Unmarshal([]byte(asPageError(err).Body), &answer) == nil && len(answer.Faults) > 0
		if !listsFaults {
			return nil, err
		}
	}
	file.Faults, file.Remarks = answer.Faults, answer.Remarks
	file.describe(answer.DeviceProtocols)
	return file, nil
}

// describe fills in the objects, the heading and the button from the result of the dry run.
func (preview *uploadPreview) describe(list []plannedObject) {
	created, changed := 0, 0
	for i := range list {
		o := newObjectPreview(&list[i])
		preview.Objects, preview.Other = append(preview.Objects, o), preview.Other || o.Other != ""
		switch list[i].Result {
		case "CREATED":
			created++
		case "CHANGED":
			changed++
		}
	}
	switch {
	case len(preview.Faults) > 0:
		preview.Sentence = words.Count(int64(len(preview.Faults)), "fault") + " in " + preview.Name + ": nothing can be stored"
	case created+changed == 0:
		preview.Sentence = preview.Name + " says what is known already"
	default:
		preview.Sentence = preview.Name + " has " + words.Count(int64(len(list)), "device type") + ". Nothing is stored yet"
		preview.Button = uploadButtonLabel(created, changed)
	}
}

// uploadButtonLabel returns a label that says how many types the button creates and changes.
func uploadButtonLabel(created, changed int) string {
	count := func(n int) string {
		if n == 1 {
			return "it"
		}
		return words.Number(int64(n))
	}
	switch {
	case changed == 0:
		return "Create " + count(created)
	case created == 0:
		return "Change " + count(changed)
	}
	return "Create " + words.Number(int64(created)) + ", change " + words.Number(int64(changed))
}

// maxShownChanges limits the changes that the preview lists for one object.
const maxShownChanges = 30

// newObjectPreview describes the changes to one object, and warns of mappings that would lose their
// resource.
func newObjectPreview(p *plannedObject) objectPreview {
	o := objectPreview{
		Name: p.Name, About: "Object " + strconv.Itoa(p.ObjectID) + ", version " + p.Version, Other: p.OtherObject,
		Result: map[string]string{"CREATED": "New", "CHANGED": "Changes", "UNCHANGED": "Is known as it stands"}[p.Result],
	}
	for _, c := range p.Changes {
		if len(o.Changes) == maxShownChanges {
			o.More++
			continue
		}
		o.Changes = append(o.Changes, describeChange(c))
	}
	if n := len(p.UnusedMappings); n > 0 {
		o.Changes = append(o.Changes, "What is set for "+words.Count(int64(n), "resource")+" that it lacks rests until a definition has them again")
	}
	return o
}

// describeChange describes one difference between the stored and the uploaded definition.
func describeChange(c plannedChange) string {
	subject := c.Resource
	if subject == "" {
		subject = "The object"
	}
	switch {
	case c.Member == "" && c.Old == "":
		return subject + " is new"
	case c.Member == "":
		return subject + " goes"
	case c.Old == "":
		return subject + ": " + c.Member + " “" + c.New + "” is new"
	case c.New == "":
		return subject + ": " + c.Member + " “" + c.Old + "” goes"
	}
	return subject + ": " + c.Member + " “" + c.Old + "” becomes “" + c.New + "”"
}

// packFile compresses a file and encodes it in base64, for a hidden form field.
func packFile(b []byte) string {
	var z bytes.Buffer
	w := gzip.NewWriter(&z)
	w.Write(b) // writing to memory cannot fail
	w.Close()
	return base64.StdEncoding.EncodeToString(z.Bytes())
}

// unpackFile reverses packFile. It reads one byte more than a definition may have, so that the API
// refuses a file that is too large.
func unpackFile(s string) ([]byte, error) {
	unreadable := &pageError{Status: http.StatusBadRequest, Message: "The file did not come back as it was. Choose it again."}
	z, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(s)))
	if err != nil {
		return nil, unreadable
	}
	b, err := io.ReadAll(io.LimitReader(z, model.MaxDDFBytes+1))
	if err != nil {
		return nil, unreadable
	}
	return b, nil
}
