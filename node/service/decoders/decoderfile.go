package decoders

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"

	"dormouse/codec/textfile"
	"dormouse/internal/util/yamlfile"
)

// ReadOutput parses a decoder's output settings, an object written in JSON or YAML, and returns them as
// JSON.
func ReadOutput(data []byte) (json.RawMessage, error) {
	text, err := ReadScript(data)
	if err != nil {
		return nil, err
	}
	object, err := yamlfile.ReadObject([]byte(text), "type", "time", "series", "unit", "text", "lat", "lng")
	switch {
	case err != nil:
		return nil, err
	case json.Valid([]byte(text)): // return the original text to preserve the order of its fields
		return json.RawMessage(text), nil
	}
	return json.Marshal(object)
}

// lineEnds converts line endings to LF. It also fixes CR CR LF, which results from converting a file to
// Windows format twice.
var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

// ReadScript converts the content of a decoder's file to UTF-8 with LF line endings, and rejects an empty file.
func ReadScript(data []byte) (string, error) {
	text, err := textfile.Decode(data)
	if err != nil {
		return "", err
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return "", errors.New("the file is empty")
	}
	return lineEnds.Replace(string(text)), nil
}
