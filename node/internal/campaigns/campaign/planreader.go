package campaign

import (
	"errors"

	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/backend"
)

// invalid returns a backend.ErrUnprocessable error that says why the JSON field named member is
// invalid.
func invalid(member, format string, args ...any) error {
	return backend.Refuse(backend.ErrUnprocessable, "%v", jsonobject.Invalid(member, format, args...))
}

// readBody parses a request body as a JSON object and passes its fields to read. It returns
// backend.ErrBadRequest for malformed JSON, and backend.ErrUnprocessable for invalid fields.
func readBody(body []byte, read func(*jsonobject.Reader)) error {
	members, err := platform.ParseFragments(body)
	switch {
	case errors.Is(err, platform.ErrSyntax):
		return backend.Refuse(backend.ErrBadRequest, "%s", backend.SentenceOf(err))
	case err != nil:
		return invalid("The request body", "%s", backend.SentenceOf(err))
	}
	if err := jsonobject.Read(members, read); err != nil {
		return backend.Refuse(backend.ErrUnprocessable, "%v", err)
	}
	return nil
}
