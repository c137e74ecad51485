package admin

import (
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// binaryRoutes are those of managed objects with bytes.
func (s *site) binaryRoutes() []route {
	return inArea("inventory", []route{
		{id: "listBinaries", method: "GET", path: platform.BinariesPath, serve: need(access.BinaryRead, s.listBinaries), scope: denied,
			summary: "List the managed objects that represent stored files", query: pagingParams + "type owner text ids onlyRoots childAssetId childDeviceId childAdditionId",
			answer: pageSchema("managedObjects", shared("ManagedObject")), anyAccept: true, limit: fileTransfer},
		{id: "createBinary", method: "POST", path: platform.BinariesPath, serve: need(access.BinaryWrite, s.createBinary), scope: denied,
			summary: "Store a file", form: tree{"multipart/form-data": uploadForm}, status: http.StatusCreated, answer: shared("ManagedObject"),
			audit: "binary.created", limit: fileTransfer},
		{id: "getBinary", method: "GET", path: platform.BinariesPath + "/{id}", serve: need(access.BinaryRead, onObject(s.getBinary)), scope: denied,
			summary: "Download a file, or a byte range of the file", text: "*/*", anyAccept: true, limit: fileTransfer},
		{id: "replaceBinary", method: "PUT", path: platform.BinariesPath + "/{id}", serve: need(access.BinaryWrite, onObject(s.replaceBinary)), scope: denied,
			summary: "Replace a file", form: tree{"*/*": tree{}}, status: http.StatusCreated, answer: shared("ManagedObject"),
			audit: "binary.changed", before: onObject(s.getObject), limit: fileTransfer},
		{id: "deleteBinary", method: "DELETE", path: platform.BinariesPath + "/{id}", serve: need(access.BinaryWrite, onObject(s.deleteBinary)), scope: denied, plans: true,
			summary: "Delete a file and its managed object", audit: "binary.removed", before: onObject(s.getObject), limit: fileTransfer},
	})
}

// uploadForm is the schema of a form with a file.
var uploadForm = tree{"type": "object", "required": []string{"file"}, "properties": tree{
	"file":   tree{"type": "string", "contentMediaType": "application/octet-stream", "description": "The content of the file. This part may precede the other parts of the form."},
	"object": tree{"type": "string", "contentMediaType": "application/json", "description": "The managed object that describes the file: its name, type and fragments."},
}}

// listBinaries is a list of managed objects, of which the fragment is given.
func (s *site) listBinaries(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	q.refuse("fragmentType", "query", "q")
	q.values.Set("fragmentType", platform.IsBinary)
	selection, g := q.selection(false), q.paging(platform.DefaultPageSize)
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := s.in(r).Objects(r.Context(), selection, g.page())
	return pageOf(r, platform.ManagedObjects, platform.MediaObjects, g, list, platform.AppendBinary, err)
}

func binaryAnswer(r *http.Request, m *platform.ManagedObject) answer {
	return answer{status: http.StatusCreated, media: platform.MediaObject, body: platform.AppendBinary(nil, m, baseOf(r)),
		location: baseOf(r) + platform.BinaryAddress(m.ID)}
}

// createBinary takes the parts in the order in which they come: the platform's client
// sends the file first, and says then what it is.
func (s *site) createBinary(_ http.ResponseWriter, r *http.Request) (answer, error) {
	parts, err := r.MultipartReader()
	if err != nil {
		return answer{}, api.Refuse(api.ErrMediaType, "The file must be uploaded as multipart/form-data with the parts %s and %s.", platform.FilePart, platform.ObjectPart)
	}
	u, err := s.in(r).NewBinary(r.Context())
	if err != nil {
		return answer{}, err
	}
	defer u.Drop()
	change, err := readForm(parts, u)
	if err != nil {
		return answer{}, err
	}
	m, err := u.Finish(r.Context(), change)
	if err != nil {
		return answer{}, err
	}
	return binaryAnswer(r, &m), nil
}

// maxParts bounds the parts of an upload, of which two count.
const maxParts = 16

// readForm takes the bytes out of a form, and says what the object is to be.
func readForm(parts *multipart.Reader, to io.Writer) (c platform.ObjectChange, err error) {
	var object []byte
	var file *platform.BinaryInfo
	var name string
	for range maxParts {
		part, err := parts.NextPart()
		if err == io.EOF {
			if file == nil {
				return c, api.Refuse(api.ErrUnprocessable, "The multipart form must have a part named %s.", platform.FilePart)
			}
			return platform.ParseNewBinary(object, name, *file)
		}
		if err != nil {
			return c, brokeOff(err)
		}
		switch part.FormName() {
		case platform.ObjectPart:
			if object, err = io.ReadAll(io.LimitReader(part, platform.MaxBody+1)); err == nil && len(object) > platform.MaxBody {
				err = api.Refuse(api.ErrTooLarge, "The form part named %s must not be larger than %d bytes.", platform.ObjectPart, platform.MaxBody)
			}
		case platform.FilePart:
			if file != nil {
				return c, api.Refuse(api.ErrUnprocessable, "The multipart form must have only one part named %s.", platform.FilePart)
			}
			var n int64
			n, err = copyFile(to, part)
			info := platform.BinaryInfoOf(part.Header.Get("Content-Type"), n)
			file, name = &info, part.FileName()
		}
		if err != nil {
			return c, brokeOff(err)
		}
	}
	return c, api.Refuse(api.ErrUnprocessable, "The multipart form must not have more than %d parts.", maxParts)
}

// unwritten is the error of an upload, in which the client has no part.
type unwritten struct{ error }

func (e unwritten) Unwrap() error { return e.error }

// taking marks the errors of writing.
type taking struct{ io.Writer }

func (t taking) Write(b []byte) (int, error) {
	n, err := t.Writer.Write(b)
	if err != nil {
		err = unwritten{err}
	}
	return n, err
}

func copyFile(to io.Writer, from io.Reader) (int64, error) { return io.Copy(taking{to}, from) }

// brokeOff is the refusal of a body that ends too early or is no form, unless the error
// is the backend's or a refusal already.
func brokeOff(err error) error {
	var ours unwritten
	if errors.As(err, &ours) || api.Refused(err) {
		return err
	}
	return fmt.Errorf("%w (%v)", api.Refuse(api.ErrBadRequest, "The request body is incomplete or is not a valid multipart form."), err)
}

func (s *site) getBinary(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	b, err := s.in(r).Binary(r.Context(), id)
	return answer{file: &b}, err
}

// replaceBinary takes the body as the bytes, and its type as theirs.
func (s *site) replaceBinary(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	u, err := s.in(r).ReplaceBinary(r.Context(), id)
	if err != nil {
		return answer{}, err
	}
	defer u.Drop()
	n, err := copyFile(u, r.Body)
	if err != nil {
		return answer{}, brokeOff(err)
	}
	change := platform.ObjectChange{Fragments: platform.BinaryInfoOf(r.Header.Get("Content-Type"), n).Fragments()}
	m, err := u.Finish(r.Context(), change)
	if err != nil {
		return answer{}, err
	}
	return binaryAnswer(r, &m), nil
}

func (s *site) deleteBinary(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	if _, err := s.in(r).Binary(r.Context(), id); err != nil {
		return answer{}, err
	}
	return s.deleteOne(r, &platform.ManagedObject{ID: id}, api.Cascade{})
}
