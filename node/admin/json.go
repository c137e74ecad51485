package admin

import (
	"bytes"
	"encoding/json"
	"net/http"

	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
)

// jsonAnswer returns a response with status 200 and v encoded as JSON. If err is not nil, it returns
// err instead. The parameter media is the name of the Cumulocity media type of v.
func jsonAnswer(media string, v any, err error) (answer, error) {
	if err != nil {
		return answer{}, err
	}
	body, err := json.Marshal(v)
	return answer{status: http.StatusOK, media: media, body: body}, err
}

// appendJSON appends the JSON encoding of v to dst, and panics if encoding/json cannot encode v. The unused
// string parameter lets it serve as the item encoder of pageOf, which builds paginated responses.
func appendJSON[T any](dst []byte, v *T, _ string) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic("admin: " + err.Error())
	}
	return append(dst, text...)
}

// parseBody reads the request body and returns the result of calling parse on it.
func parseBody[T any](w http.ResponseWriter, r *http.Request, parse func([]byte) (T, error)) (parsed T, err error) {
	body, err := readBody(w, r)
	if err != nil {
		return parsed, err
	}
	return parse(body)
}

// readJSON decodes the request body, which must be a JSON object, into a struct, and also returns the
// object's raw fields. It ignores unknown fields.
func readJSON(w http.ResponseWriter, r *http.Request, to any) (platform.Fragments, error) {
	members, err := parseBody(w, r, platform.ParseFragments)
	if err != nil {
		return nil, err
	}
	return members, refuseJSON(jsonobject.DecodeKnown(members.Append(nil), to))
}

// readStrictJSON decodes the JSON request body into a struct, and rejects unknown fields.
func readStrictJSON(w http.ResponseWriter, r *http.Request, into any) error {
	body, err := readBody(w, r)
	if err != nil {
		return err
	}
	return decodeStrictJSON(body, into)
}

// onlyFields rejects a request body that has another field than the named ones. It is for a handler that explains a
// malformed body itself.
func onlyFields(body []byte, names ...string) error {
	fields, _ := platform.ParseFragments(body)
	return fields.Only(names...)
}

// decodeStrictJSON is readStrictJSON for a body that has been read.
func decodeStrictJSON(body []byte, into any) error {
	err := refuseJSON(jsonobject.Decode(body, into))
	if err == nil && len(body) <= platform.MaxBody && bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) {
		_, err = platform.ParseFragments(body) // rejects a repeated field, trailing text and deep nesting
	}
	return err
}

// appendPlain is like appendJSON, but does not escape the characters <, > and &.
func appendPlain[T any](dst []byte, v *T, _ string) []byte { return append(dst, platform.Encode(v)...) }

// refuseJSON turns a fault of package jsonobject into a response with status 422. It returns nil for nil.
func refuseJSON(fault error) error {
	if fault == nil {
		return nil
	}
	return api.Refuse(api.ErrUnprocessable, "%v", fault)
}

// withBody returns a handler that reads the request's body before it calls h.
func withBody(h func(http.ResponseWriter, *http.Request, []byte) (answer, error)) handler {
	return withParsedBody(func(body []byte) ([]byte, error) { return body, nil }, h)
}

// withJSON returns a handler that decodes the request's body, as readStrictJSON does, before it calls h.
func withJSON[T any](h func(http.ResponseWriter, *http.Request, T) (answer, error)) handler {
	decode := func(body []byte) (decoded T, err error) {
		err = decodeStrictJSON(body, &decoded)
		return decoded, err
	}
	return withParsedBody(decode, h)
}

// withParsedBody returns a handler that reads and parses the request's body before it calls h.
func withParsedBody[T any](parse func([]byte) (T, error), h func(http.ResponseWriter, *http.Request, T) (answer, error)) handler {
	return func(w http.ResponseWriter, r *http.Request) (answer, error) {
		parsed, err := parseBody(w, r, parse)
		if err != nil {
			return answer{}, err
		}
		return h(w, r, parsed)
	}
}
