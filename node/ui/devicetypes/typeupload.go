package devicetypes

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"strings"

	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// uploadPreview shows what storing definition files would change. The compressed files travel in
// hidden fields until the user confirms, so that no node has to keep them.
type uploadPreview struct {
	Files   []filePreview
	LeftOut string // names the files that have errors, unless all files do
	Other   bool   // an ID already belongs to a different object, so the user must confirm replacing it
	Button  string // "" if nothing would change
}

// filePreview shows what storing one file would change.
type filePreview struct {
	Name, Packed string
	Sentence     string
	Faults       []platform.Remark // if there are any, the file is left out
	Remarks      []platform.Remark
	Objects      []objectPreview

	created, changed int
}

// objectPreview shows what an upload would do to one object.
type objectPreview struct {
	Name, About string // About is like "Object 3303, version 1.1"
	Result      string
	Other       string
	Changes     []string
	More        int // number of changes that are not listed
}

// postedFiles returns the files in the hidden fields of the form, with only their names and bytes.
func postedFiles(v *web.Visit) (files []filePreview) {
	packed := v.PostForm["packed"]
	names := v.PostForm["name"]
	for i := range min(len(packed), len(names), maxUploadFiles) {
		files = append(files, filePreview{Name: names[i], Packed: packed[i]})
	}
	return files
}

// uploadResponse is the API's response to an upload or a dry run, whether it was accepted or rejected.
type uploadResponse struct {
	api.UploadedProtocolsJSON
	Faults []platform.Remark `json:"faults"` // see platform.Fault
}

// sendFile posts a definition file to the API.
func sendFile(v *web.Visit, f *filePreview, query string) (answer uploadResponse, err error) {
	b, err := unpackFile(f.Packed)
	if err == nil {
		err = web.IgnoreWrongTypes(v.Post(api.ProtocolsPath+query, "application/xml", bytes.NewReader(b), &answer))
	}
	return answer, err
}

// createTypes stores each previewed file with a separate request. If the files define exactly one object in
// total, it redirects to the page of that device type.
func createTypes(v *web.Visit) (string, error) {
	var stored []devicetype.UploadJSON
	var refusal *web.Error
	var refused []string
	files := postedFiles(v)
	for _, f := range files {
		answer, err := sendFile(v, &f, "?replace="+strconv.FormatBool(v.PostFormValue("replace") != ""))
		if err != nil {
			refusal = web.AsError(err)
			refused = append(refused, f.Name+": "+refusal.Message)
		}
		stored = append(stored, answer.Protocols...)
	}
	switch others := len(files) - len(refused); {
	case refusal != nil && others > 0:
		refused = append(refused, "Stored successfully: "+words.Count(int64(others), "other file")+".")
		fallthrough
	case refusal != nil:
		return "", web.NewError(refusal.Status, strings.Join(refused, " "))
	case len(stored) == 1:
		return web.DeviceTypeURL(int(stored[0].Object), stored[0].Version), nil
	}
	return web.Root + "types", nil
}

// previewUpload sends each file in the form to the API as a dry run, and describes the results.
func previewUpload(v *web.Visit) (*uploadPreview, error) {
	preview := &uploadPreview{Files: postedFiles(v)}
	definedIn := map[string]string{} // name of the file that defines each object version
	var faulty []string
	created := 0
	changed := 0
	for i := range preview.Files {
		f := &preview.Files[i]
		answer, err := sendFile(v, f, "?dryRun=true")
		if err != nil {
			refusal := web.AsError(err)
			if refusal.Status >= http.StatusInternalServerError || refusal.Status == http.StatusForbidden {
				return nil, err
			}
			if json.Unmarshal([]byte(refusal.Body), &answer) != nil || len(answer.Faults) == 0 {
				answer.Faults = []platform.Remark{{Text: refusal.Message}}
			}
		}
		for _, o := range answer.Protocols {
			if other := definedIn[web.DeviceTypeURL(int(o.Object), o.Version)]; other != "" {
				answer.Faults = append(answer.Faults, platform.Remark{
					Object: strconv.Itoa(int(o.Object)), Text: other + " also defines version " + o.Version + ".",
				})
			}
		}
		f.describe(&answer)
		if len(f.Faults) > 0 {
			faulty = append(faulty, f.Name)
			continue
		}
		for i, o := range answer.Protocols {
			definedIn[web.DeviceTypeURL(int(o.Object), o.Version)] = f.Name
			preview.Other = preview.Other || f.Objects[i].Other != ""
		}
		created += f.created
		changed += f.changed
	}
	if created+changed > 0 {
		preview.Button = uploadButtonLabel(created, changed)
	}
	if others := len(preview.Files) - len(faulty); len(faulty) > 0 && others > 0 {
		preview.LeftOut = "Skipped because of errors: " + strings.Join(faulty, ", ") + ". This does not affect the " +
			words.Count(int64(others), "other file") + "."
	}
	return preview, nil
}

// describe fills in the faults, objects and heading of a file from the result of its dry run.
func (f *filePreview) describe(answer *uploadResponse) {
	f.Faults = answer.Faults
	f.Remarks = answer.Remarks
	if len(f.Faults) > 0 {
		f.Sentence = words.Count(int64(len(f.Faults)), "error") + " in " + f.Name + ", so the file cannot be stored"
		return
	}
	for _, o := range answer.Protocols {
		f.Objects = append(f.Objects, newObjectPreview(&o))
		switch o.Result {
		case "CREATED":
			f.created++
		case "CHANGED":
			f.changed++
		}
	}
	f.Sentence = f.Name + " contains " + words.Count(int64(len(f.Objects)), "device type") + ". Nothing is stored yet"
	if f.created+f.changed == 0 {
		f.Sentence = f.Name + " changes nothing, because its device types are already stored"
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
func newObjectPreview(p *devicetype.UploadJSON) objectPreview {
	o := objectPreview{
		Name: p.Name, About: "Object " + strconv.Itoa(int(p.Object)) + ", version " + p.Version, Other: p.Other,
		Result: map[string]string{
			"CREATED": "New", "CHANGED": "Changes", "UNCHANGED": "Already known, unchanged",
		}[p.Result],
	}
	for _, c := range p.Changes {
		if len(o.Changes) == maxShownChanges {
			o.More++
			continue
		}
		o.Changes = append(o.Changes, view.DescribeDefinitionChange(c))
	}
	if n := len(p.Unused); n > 0 {
		o.Changes = append(o.Changes, "The mappings of "+words.Count(int64(n), "resource")+
			" missing from the file are kept, but have no effect until a definition includes those resources again")
	}
	return o
}

// packFile compresses a file and encodes it in base64, for a hidden form field.
func packFile(b []byte) string {
	var z bytes.Buffer
	w := gzip.NewWriter(&z)
	w.Write(b) // writing to memory cannot fail
	w.Close()
	return base64.StdEncoding.EncodeToString(z.Bytes())
}

// unpackFile reverses packFile. It reads up to one byte more than the size limit of a definition, so that the
// API rejects a file that is too large.
func unpackFile(s string) ([]byte, error) {
	unreadable := web.NewError(http.StatusBadRequest, "The uploaded data is corrupted. Choose the files again.")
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
