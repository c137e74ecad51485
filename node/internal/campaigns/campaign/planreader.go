package campaign

import (
	"errors"

	"dormouse/codec/platform"
	"dormouse/internal/jsonobject"
	"dormouse/node/backend"
)

// invalid refuses a member.
func invalid(member, format string, args ...any) error {
	return backend.Refuse(backend.ErrUnprocessable, "%v", jsonobject.Invalid(member, format, args...))
}

// readBody has read take the members of a request's body.
func readBody(body []byte, read func(*jsonobject.Reader)) error {
	members, err := platform.ParseFragments(body)
	switch {
	case errors.Is(err, platform.ErrSyntax):
		return backend.Refuse(backend.ErrBadRequest, "%s", backend.SentenceOf(err))
	case err != nil:
		return invalid("The body", "%s", backend.SentenceOf(err))
	}
	if err := jsonobject.Read(members, read); err != nil {
		return backend.Refuse(backend.ErrUnprocessable, "%v", err)
	}
	return nil
}
