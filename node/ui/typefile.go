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

// lookedAt is what would become of a definition file. The file itself goes to the browser and
// back, packed, until somebody says that it shall be stored: no node need remember it.
type lookedAt struct {
	Name, Packed string
	Sentence     string
	Faults       []noteRow // then nothing can be stored
	Remarks      []noteRow
	Objects      []lookedObject
	Other        bool   // an object is known as another one: it must be said that this is meant
	Button       string // "" where nothing would change
}

// noteRow is a fault or a remark with its place.
type noteRow struct {
	Line             int
	Object, Resource string
	Text             string
}

// lookedObject is what would become of one object of the file.
type lookedObject struct {
	Name, About string // object 3303, version 1.1
	Result      string
	Other       string
	Changes     []string
	More        int // further changes
}

// plannedObject is how the API tells of one.
type plannedObject struct {
	ObjectID                           int
	Version, Name, Result, OtherObject string
	Changes                            []plannedChange
	UnusedMappings                     []int
}

type plannedChange struct{ Resource, Member, Old, New string }

// lookAtFile keeps the file for the page, which asks what would become of it.
func lookAtFile(v *visit) (string, error) {
	f, head, err := v.FormFile("file")
	if errors.Is(err, http.ErrMissingFile) {
		return "", &fault{Status: http.StatusUnprocessableEntity, Message: "Choose a file first: the XML definition of an object."}
	}
	if err != nil {
		return "", &fault{Status: http.StatusBadRequest, Message: "The file cannot be read: " + err.Error() + "."}
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, model.MaxDDFBytes+1))
	if err != nil {
		return "", &fault{Status: http.StatusBadRequest, Message: "The file cannot be read: " + err.Error() + "."}
	}
	v.PostForm.Set("packed", packed(b))
	v.PostForm.Set("name", head.Filename)
	return "", errStay
}

// createTypes stores the file that was looked at.
func createTypes(v *visit) (string, error) {
	b, err := unpacked(v.PostFormValue("packed"))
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

// lookedAt asks the API what it would do with the file.
func (v *visit) lookedAt() (*lookedAt, error) {
	b, err := unpacked(v.PostFormValue("packed"))
	if err != nil {
		return nil, err
	}
	file := &lookedAt{Name: v.PostFormValue("name"), Packed: v.PostFormValue("packed")}
	var said struct {
		DeviceProtocols []plannedObject
		Remarks, Faults []noteRow
	}
	err = v.post(backend.ProtocolsPath+"?dryRun=true", "application/xml", bytes.NewReader(b), &said)
	if err != nil && (json.Unmarshal([]byte(faultOf(err).Body), &said) != nil || len(said.Faults) == 0) {
		return nil, err
	}
	file.Faults, file.Remarks = said.Faults, said.Remarks
	file.plan(said.DeviceProtocols)
	return file, nil
}

// plan puts what the API would do into words.
func (l *lookedAt) plan(list []plannedObject) {
	created, changed := 0, 0
	for i := range list {
		o := lookedObjectOf(&list[i])
		l.Objects, l.Other = append(l.Objects, o), l.Other || o.Other != ""
		switch list[i].Result {
		case "CREATED":
			created++
		case "CHANGED":
			changed++
		}
	}
	switch {
	case len(l.Faults) > 0:
		l.Sentence = words.Count(int64(len(l.Faults)), "fault") + " in " + l.Name + ": nothing can be stored"
	case created+changed == 0:
		l.Sentence = l.Name + " says what is known already"
	default:
		l.Sentence = l.Name + " has " + words.Count(int64(len(list)), "device type") + ". Nothing is stored yet"
		l.Button = buttonFor(created, changed)
	}
}

// buttonFor says what pressing it does.
func buttonFor(created, changed int) string {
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

// mostChanges is how many changes of an object are shown.
const mostChanges = 30

func lookedObjectOf(p *plannedObject) lookedObject {
	o := lookedObject{
		Name: p.Name, About: "Object " + strconv.Itoa(p.ObjectID) + ", version " + p.Version, Other: p.OtherObject,
		Result: map[string]string{"CREATED": "New", "CHANGED": "Changes", "UNCHANGED": "Is known as it stands"}[p.Result],
	}
	for _, c := range p.Changes {
		if len(o.Changes) == mostChanges {
			o.More++
			continue
		}
		o.Changes = append(o.Changes, changeInWords(c))
	}
	if n := len(p.UnusedMappings); n > 0 {
		o.Changes = append(o.Changes, "What is set for "+words.Count(int64(n), "resource")+" that it lacks rests until a definition has them again")
	}
	return o
}

func changeInWords(c plannedChange) string {
	of := c.Resource
	if of == "" {
		of = "The object"
	}
	switch {
	case c.Member == "" && c.Old == "":
		return of + " is new"
	case c.Member == "":
		return of + " goes"
	case c.Old == "":
		return of + ": " + c.Member + " “" + c.New + "” is new"
	case c.New == "":
		return of + ": " + c.Member + " “" + c.Old + "” goes"
	}
	return of + ": " + c.Member + " “" + c.Old + "” becomes “" + c.New + "”"
}

// packed is a file as a field of a form has it.
func packed(b []byte) string {
	var z bytes.Buffer
	w := gzip.NewWriter(&z)
	w.Write(b) // to memory
	w.Close()
	return base64.StdEncoding.EncodeToString(z.Bytes())
}

func unpacked(s string) ([]byte, error) {
	unreadable := &fault{Status: http.StatusBadRequest, Message: "The file did not come back as it was. Choose it again."}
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
