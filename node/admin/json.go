package admin

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"

	"dormouse/codec/platform"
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
	if err := json.Unmarshal(members.Append(nil), to); err != nil {
		if _, ok := err.(*json.UnmarshalTypeError); ok {
			return nil, api.Refuse(api.ErrUnprocessable, "%s.", explainJSONError(err))
		}
		return nil, fmt.Errorf("%w: %s", platform.ErrShape, explainJSONError(err))
	}
	return members, nil
}

// readStrictJSON decodes the JSON request body into a struct, and rejects unknown fields. The error
// message includes the given example of a valid body.
func readStrictJSON(w http.ResponseWriter, r *http.Request, example string, into any) error {
	body, err := readBody(w, r)
	if err != nil {
		return err
	}
	return decodeStrictJSON(body, example, into)
}

// decodeStrictJSON is readStrictJSON for a body that has been read.
func decodeStrictJSON(body []byte, example string, into any) (err error) {
	if err := unmarshalStrict(body, into); err != nil {
		return api.Refuse(api.ErrUnprocessable, "The request body must be JSON in the form %s: %s.", example, explainJSONError(err))
	}
	if len(body) <= platform.MaxBody && bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) {
		_, err = platform.ParseFragments(body) // rejects a repeated field, trailing text and deep nesting
	}
	return err
}

// unmarshalStrict decodes the first JSON value in text, and returns an error for unknown fields.
func unmarshalStrict(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

// appendPlain is like appendJSON, but does not escape the characters <, > and &.
func appendPlain[T any](dst []byte, v *T, _ string) []byte { return append(dst, platform.Encode(v)...) }
