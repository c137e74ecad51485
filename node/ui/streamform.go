package ui

import (
	"bytes"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"time"

	"dormouse/codec/platform"
)

const (
	// maxStreamedFields bounds the fields before a file, maxStreamedField the bytes of each.
	maxStreamedFields = 16
	maxStreamedField  = 8 << 10
	// uploadPause is how long a browser may take for the next bytes.
	uploadPause = 30 * time.Second
	// maxDrained is how much of a refused file is read. A browser shows no answer before it has
	// sent all.
	maxDrained = 1 << 30
)

// streamForm reads a form whose last field is a file of any size. It fills v.PostForm, checks
// the proof, and gives take the file as it comes, or nil where none was chosen.
func (v *visit) streamForm(w http.ResponseWriter, take func(file *multipart.Part) error) error {
	body := &movingDeadline{v.Body, http.NewResponseController(w)}
	v.Body, v.PostForm = body, url.Values{}
	file, err := v.readFields()
	switch {
	case err != nil:
		return &fault{Status: http.StatusBadRequest, Message: "The form cannot be read: " + err.Error() + "."}
	case !provesItself(v):
		err = &fault{Status: http.StatusForbidden, Message: "The form is of another session. Try again."}
	default:
		err = take(file)
	}
	_, _ = io.CopyN(io.Discard, body, maxDrained) // the answer is the same whatever follows
	return err
}

func (v *visit) readFields() (file *multipart.Part, err error) {
	parts, err := v.MultipartReader()
	if err != nil {
		return nil, err
	}
	for range maxStreamedFields {
		part, err := parts.NextPart()
		switch {
		case err == io.EOF:
			return nil, nil
		case err != nil || part.FileName() != "":
			return part, err
		}
		value, err := io.ReadAll(http.MaxBytesReader(nil, part, maxStreamedField))
		if err != nil {
			return nil, err
		}
		v.PostForm.Add(part.FormName(), string(value))
	}
	return nil, multipart.ErrMessageTooLarge
}

// movingDeadline keeps a request alive as long as its body moves.
type movingDeadline struct {
	io.ReadCloser
	control *http.ResponseController
}

func (m *movingDeadline) Read(p []byte) (int, error) {
	_ = m.control.SetReadDeadline(time.Now().Add(uploadPause)) // where they can be set
	_ = m.control.SetWriteDeadline(time.Now().Add(sending))
	n, err := m.ReadCloser.Read(p)
	if err == io.EOF {
		_ = m.control.SetReadDeadline(time.Time{})
	}
	return n, err
}

// uploadBinary streams a file into the inventory, and reads the answer.
func (v *visit) uploadBinary(name string, content io.Reader, into any) error {
	var frame bytes.Buffer
	form := multipart.NewWriter(&frame)
	if _, err := form.CreateFormFile(platform.FilePart, name); err != nil {
		return err
	}
	head := int64(frame.Len())
	if err := form.Close(); err != nil {
		return err
	}
	return v.post(platform.BinariesPath, form.FormDataContentType(), io.MultiReader(io.LimitReader(&frame, head), content, &frame), into)
}
