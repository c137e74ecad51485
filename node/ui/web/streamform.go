package web

import (
	"bytes"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/core/claims"
)

const (
	// maxStreamedFields limits the fields before the file of a streamed form. Together, they can have MaxFormBytes.
	maxStreamedFields = 4096
	// uploadIdleTimeout limits how long the server waits for the next bytes of an upload.
	uploadIdleTimeout = 30 * time.Second
	// maxDrainedBytes limits how much of a rejected file is read and discarded. Reading it is necessary
	// because a browser does not show the response until it has sent the whole file.
	maxDrainedBytes = 1 << 30
)

// StreamForm reads a form whose last field is a file of any size. It fills v.PostForm, checks the
// XSRF token, and calls handleFile while the file arrives. The file is nil if the user chose none.
// If the request repeats a submission, StreamForm sends the response itself, and the caller's output is discarded.
func (v *Visit) StreamForm(w http.ResponseWriter, handleFile func(file *multipart.Part) error) error {
	body := &deadlineExtender{v.Body, http.NewResponseController(w)}
	v.Body = body
	v.PostForm = url.Values{}
	reply := replyOf(v.Request)
	var earlier claims.Earlier
	file, err := v.readFields()
	switch {
	case err != nil:
		return NewError(http.StatusBadRequest, "The form cannot be read: "+err.Error()+".")
	case !hasValidXSRFToken(v):
		err = NewError(http.StatusForbidden, "The form was opened in an earlier session and has expired. Try again.")
	default:
		reply.isStreamed = true
		earlier = reply.begin(v.Request, v.User.Actor(), fileNameOf(file))
		if !earlier.Found {
			err = handleFile(file)
		}
	}
	_, _ = io.CopyN(io.Discard, body, maxDrainedBytes) // an error here does not change the response
	reply.repeat(v.Request, earlier)
	return err
}

func fileNameOf(file *multipart.Part) string {
	if file == nil {
		return ""
	}
	return file.FileName()
}

// readFields reads the text fields of a multipart form into v.PostForm. It stops at the first file
// and returns it, or returns nil if there is none.
func (v *Visit) readFields() (file *multipart.Part, err error) {
	parts, err := v.MultipartReader()
	if err != nil {
		return nil, err
	}
	room := int64(MaxFormBytes)
	for range maxStreamedFields {
		part, err := parts.NextPart()
		switch {
		case err == io.EOF:
			return nil, nil
		case err != nil || part.FileName() != "":
			return part, err
		}
		value, err := io.ReadAll(http.MaxBytesReader(nil, part, room))
		if err != nil {
			return nil, err
		}
		room -= int64(len(part.FormName()) + len(value))
		if room < 0 {
			break
		}
		v.PostForm.Add(part.FormName(), string(value))
	}
	return nil, multipart.ErrMessageTooLarge
}

// deadlineExtender extends the connection's deadlines on each read, so that a slow upload does not time out
// as long as it makes progress.
type deadlineExtender struct {
	io.ReadCloser
	control *http.ResponseController
}

func (m *deadlineExtender) Read(p []byte) (int, error) {
	_ = m.control.SetReadDeadline(time.Now().Add(uploadIdleTimeout)) // not every writer supports deadlines
	_ = m.control.SetWriteDeadline(time.Now().Add(uploadTimeout))
	n, err := m.ReadCloser.Read(p)
	if err == io.EOF {
		_ = m.control.SetReadDeadline(time.Time{})
	}
	return n, err
}

// PostFile streams a file to the API as a multipart form, and decodes the response.
func (v *Visit) PostFile(path, name string, content io.Reader, result any) error {
	// Write a form with an empty file, and then send the content between its head and its end.
	var emptyForm bytes.Buffer
	form := multipart.NewWriter(&emptyForm)
	if _, err := form.CreateFormFile(platform.FilePart, name); err != nil {
		return err
	}
	headLength := int64(emptyForm.Len())
	if err := form.Close(); err != nil {
		return err
	}
	return v.Post(path, form.FormDataContentType(),
		io.MultiReader(io.LimitReader(&emptyForm, headLength), content, &emptyForm), result)
}
