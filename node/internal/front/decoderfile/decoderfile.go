// Package decoderfile reads the script and the output of a decoder as people save or paste them.
// It settles their encoding and line ends. The node judges what they say.
package decoderfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"dormouse/codec/provision"
	"dormouse/node/internal/front/yamlfile"
)

// Script returns a script as UTF-8 with LF.
func Script(data []byte) (string, error) { return readText(data, scriptComments) }

// Output returns the JSON of an object that is written as JSON or YAML.
func Output(data []byte) (json.RawMessage, error) {
	text, err := readText(data, yamlComments)
	if err != nil {
		return nil, err
	}
	object, err := yamlfile.ReadObject([]byte(text), "type", "time", "series", "unit", "text", "lat", "lng")
	switch {
	case err != nil:
		return nil, err
	case json.Valid([]byte(text)): // its members keep their order
		return json.RawMessage(text), nil
	}
	return json.Marshal(object)
}

// The first group of these is a comment. They match strings too, because no comment begins in one.
var (
	scriptComments = regexp.MustCompile(`(//.*|/\*(?s:.*?)\*/)|\\.|` + quoted + "|`(?:[^`\\\\]|\\\\(?s:.))*`")
	yamlComments   = regexp.MustCompile(`((?:^|\s)#.*)|` + quoted)
)

const quoted = `"(?:[^"\\\n]|\\(?s:.))*"|'(?:[^'\\\n]|\\(?s:.))*'`

// lineEnds also mends CR CR LF, which is left when a file is converted for Windows twice.
var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

func readText(data []byte, comments *regexp.Regexp) (string, error) {
	data, err := io.ReadAll(provision.Decode(bytes.NewReader(data)))
	if err != nil {
		return "", err
	}
	text := lineEnds.Replace(strings.TrimLeft(string(data), "\ufeff"))
	switch {
	case strings.TrimSpace(text) == "":
		return "", errors.New("it is empty")
	case utf8.ValidString(text):
		return text, nil
	}
	return convertLatin1(text, comments.FindAllStringSubmatchIndex(text, -1))
}

// convertLatin1 reads the bytes that are not UTF-8 as Latin-1, in comments and in the signs of units.
// It refuses others: the same byte is another letter in each code page, and would end up in stored data.
func convertLatin1(text string, matches [][]int) (string, error) {
	var out strings.Builder
	for at, r := range text {
		for len(matches) > 0 && matches[0][3] <= at { // -1 for a string
			matches = matches[1:]
		}
		if r == utf8.RuneError && !strings.HasPrefix(text[at:], "\ufffd") {
			if inComment := len(matches) > 0 && matches[0][2] <= at; !inComment && !isUnitSign(text, at) {
				return "", fmt.Errorf("line %d is not UTF-8: save the file as UTF-8", 1+strings.Count(text[:at], "\n"))
			}
			if text[at] >= 0xa0 { // below are control characters, and one of them ends a line of YAML
				r = rune(text[at])
			}
		}
		out.WriteRune(r)
	}
	return out.String(), nil
}

// unitSign matches a sign with its two neighbours, as in °C, µg, m³ and m/s².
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
