package decoders

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"dormouse/internal/util/usertext"
	"dormouse/internal/util/yamlfile"
)

// ReadScript converts the content of a decoder script file to UTF-8 with LF line endings.
func ReadScript(data []byte) (string, error) { return readText(data, scriptComments) }

// ReadOutput parses a decoder's output settings, an object written in JSON or YAML, and returns them as
// JSON.
func ReadOutput(data []byte) (json.RawMessage, error) {
	text, err := readText(data, yamlComments)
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

// These patterns match a comment in their first group. They also match string literals, so that comment
// markers inside a string are skipped.
var (
	scriptComments = regexp.MustCompile(`(//.*|/\*(?s:.*?)\*/)|\\.|` + quoted + "|`(?:[^`\\\\]|\\\\(?s:.))*`")
	yamlComments   = regexp.MustCompile(`((?:^|\s)#.*)|` + quoted)
)

const quoted = `"(?:[^"\\\n]|\\(?s:.))*"|'(?:[^'\\\n]|\\(?s:.))*'`

// lineEnds converts line endings to LF. It also fixes CR CR LF, which results from converting a file to
// Windows format twice.
var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

// readText converts a file's content to UTF-8 with LF line endings, and rejects an empty file. The pattern in
// the argument comments finds the file's source code comments, in which Latin-1 characters are accepted and
// converted.
func readText(data []byte, comments *regexp.Regexp) (string, error) {
	data, err := io.ReadAll(usertext.Decode(bytes.NewReader(data)))
	if err != nil {
		return "", err
	}
	text := lineEnds.Replace(strings.TrimLeft(string(data), "\ufeff"))
	switch {
	case strings.TrimSpace(text) == "":
		return "", errors.New("the file is empty")
	case utf8.ValidString(text):
		return text, nil
	}
	return convertLatin1(text, comments.FindAllStringSubmatchIndex(text, -1))
}

// convertLatin1 repairs text that is not valid UTF-8, by reading the invalid bytes as Latin-1. It does so
// only for unit symbols and inside comments, whose positions are in the argument matches. An invalid byte
// anywhere else is an error: the file's real code page is unknown, and a wrong guess would put a wrong letter
// into stored data.
func convertLatin1(text string, matches [][]int) (string, error) {
	var out strings.Builder
	for at, r := range text {
		for len(matches) > 0 && matches[0][3] <= at { // the index is -1 if the match is a string literal
			matches = matches[1:]
		}
		if r == utf8.RuneError && !strings.HasPrefix(text[at:], "\ufffd") {
			if inComment := len(matches) > 0 && matches[0][2] <= at; !inComment && !isUnitSign(text, at) {
				return "", yamlfile.ErrorAt(1+strings.Count(text[:at], "\n"), " is not valid UTF-8; save the file as UTF-8")
			}
			if text[at] >= 0xa0 { // lower bytes are control characters, and one of them ends a line in YAML
				r = rune(text[at])
			}
		}
		out.WriteRune(r)
	}
	return out.String(), nil
}

// unitSign matches a unit symbol together with the characters before and after it, as in °C, µg, m³ and
// m/s².
var unitSign = regexp.MustCompile(`^(?:[ -~]°[CFK"' )\n]|["' (/]µ[A-Za-z]|[ms][²³]["' )/,}\n])$`)

func isUnitSign(text string, at int) bool {
	if at == 0 {
		return false
	}
	next := '\n'
	if at+1 < len(text) {
		next = rune(text[at+1])
	}
	return unitSign.MatchString(string([]rune{rune(text[at-1]), rune(text[at]), next}))
}
