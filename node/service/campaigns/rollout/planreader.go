package rollout

import (
	"errors"

	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
)

// invalid returns a api.ErrUnprocessable error that says why the JSON field named member is
// invalid.
func invalid(member, format string, args ...any) error {
	return api.Refuse(api.ErrUnprocessable, "%v", jsonobject.Invalid(member, format, args...))
}

// readBody parses a request body as a JSON object and passes its fields to read. It returns
// api.ErrBadRequest for malformed JSON, and api.ErrUnprocessable for invalid fields.
func readBody(body []byte, read func(*jsonobject.Reader)) error {
	members, err := platform.ParseFragments(body)
	switch {
	case errors.Is(err, platform.ErrSyntax):
		return api.Refuse(api.ErrBadRequest, "%s", api.SentenceOf(err))
	case err != nil:
		return invalid("The request body", "%s", api.SentenceOf(err))
	}
	if err := jsonobject.Read(members, read); err != nil {
		return api.Refuse(api.ErrUnprocessable, "%v", err)
	}
	return nil
}
