package admin

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"

	"dormouse/codec/platform"
	"dormouse/node/backend"
)

// jsonAnswer encodes v as an answer with status 200, unless err is set. media is the name of the
// platform's media type for it.
func jsonAnswer(media string, v any, err error) (answer, error) {
	if err != nil {
		return answer{}, err
	}
	body, err := json.Marshal(v)
	return answer{status: http.StatusOK, media: media, body: body}, err
}

// appendJSON appends an item of a page, for pageOf. encoding/json must be able to encode any T.
func appendJSON[T any](dst []byte, v *T, _ string) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic("admin: " + err.Error())
	}
	return append(dst, text...)
}

// parseBody reads the body of a request, and returns what parse makes of it.
func parseBody[T any](w http.ResponseWriter, r *http.Request, parse func([]byte) (T, error)) (parsed T, err error) {
	body, err := readBody(w, r)
	if err != nil {
		return parsed, err
	}
	return parse(body)
}

// readJSON decodes a body that is a JSON object into a struct, and also returns its members. It
// ignores unknown members.
func readJSON(w http.ResponseWriter, r *http.Request, to any) (platform.Fragments, error) {
	members, err := parseBody(w, r, platform.ParseFragments)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(members.Append(nil), to); err != nil {
		if _, ok := err.(*json.UnmarshalTypeError); ok {
			return nil, backend.Refuse(backend.ErrUnprocessable, "%s.", explainJSONError(err))
		}
		return nil, fmt.Errorf("%w: %s", platform.ErrShape, explainJSONError(err))
	}
	return members, nil
}

// readStrictJSON decodes a JSON body into a struct, and refuses unknown members. The refusal shows
// the example.
func readStrictJSON(w http.ResponseWriter, r *http.Request, example string, into any) error {
	body, err := readBody(w, r)
	if err != nil {
		return err
	}
	if err := unmarshalStrict(body, into); err != nil {
		return backend.Refuse(backend.ErrUnprocessable, "The body is not like %s: %s.", example, explainJSONError(err))
	}
	return nil
}

// unmarshalStrict decodes the first JSON value of a text, and fails for unknown members.
func unmarshalStrict(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}
