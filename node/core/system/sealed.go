package system

import (
	"encoding/binary"
	"encoding/json"
	"regexp"
	"strings"

	"dormouse/actors/nodeenv"
	"dormouse/codec/model"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
)

// A definition can have secrets in its strings, such as a token in a URL. It is then stored with these strings redacted,
// and with their originals in encrypted form. Only this package sees the redacted strings.

// Sealing configures the kind so that each string which redact changes is stored encrypted, and is redacted in the audit
// log. The function gets and returns a JSON string with its quotes. Sealing returns k.
func (k *Kind[T]) Sealing(redact func(quoted string) string) *Kind[T] {
	k.redact = redact
	return k
}

var (
	jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	httpPath   = regexp.MustCompile(`(?i)^("https?://[^/?#]+)[/?#].+"$`)
)

// RedactHTTPPath is an argument for [Kind.Sealing]. It redacts the path and the query of an HTTP URL, because many
// receivers use them as a secret.
func RedactHTTPPath(quoted string) string {
	return httpPath.ReplaceAllString(quoted, "${1}/"+model.Blanked+`"`)
}

// redaction is a JSON string as it is stored, and its original.
type redaction [2]string

// redacted returns a record without its secrets, and the redactions in the order of their strings.
func (k *kindRules) redacted(record json.RawMessage) (_ json.RawMessage, list []redaction) {
	if k.redact == nil || record == nil {
		return record, nil
	}
	text := jsonString.ReplaceAllStringFunc(string(record), func(original string) string {
		stored := k.redact(original)
		if strings.Contains(stored, model.Blanked) { // also if it is unchanged, so that it is not mistaken for a later one
			list = append(list, redaction{stored, original})
		}
		return stored
	})
	return json.RawMessage(text), list
}

func definitionPlace(key []byte) []byte { return nodeenv.SealPlace(wire.ClassDefinition, key) }

func appendDefinition(dst []byte, revision uint64, record []byte) []byte {
	return append(binary.AppendUvarint(append(dst, definitionVersion), revision), record...)
}

// seal returns the value to store for a definition.
func (g *Group) seal(k *kindRules, key []byte, revision uint64, record json.RawMessage) []byte {
	redacted, list := k.redacted(record)
	if list == nil || g.o.Door.Env.Seal == nil {
		return appendDefinition(nil, revision, record)
	}
	plain, _ := json.Marshal(list) // strings can always be encoded
	head := sealedrecord.AppendHead(nil, g.o.Door.Env.Seal.Seal(nil, plain, definitionPlace(key)))
	return appendDefinition(head, revision, redacted)
}

// open returns the value of a stored definition with its secrets. If they cannot be decrypted, it returns the redacted
// value and an error. A reader ignores that error, so that the definition can still be listed, corrected and removed.
func (g *Group) open(key, stored []byte) ([]byte, error) {
	sealed, value := sealedrecord.Cut(stored)
	if sealed == nil {
		return value, nil
	}
	var list []redaction
	plain, err := g.o.Door.Env.Seal.Open(nil, sealed, definitionPlace(key))
	if err == nil {
		err = json.Unmarshal(plain, &list)
	}
	if err != nil {
		return value, err
	}
	revision, record := cutRevision(value)
	text := jsonString.ReplaceAllStringFunc(string(record), func(s string) string {
		if len(list) > 0 && list[0][0] == s {
			s = list[0][1]
			list = list[1:]
		}
		return s
	})
	return appendDefinition(nil, revision, []byte(text)), nil
}

// cutRevision splits the value of a definition into its revision and its record, whose secrets may be redacted.
func cutRevision(stored []byte) (revision uint64, record json.RawMessage) {
	_, value := sealedrecord.Cut(stored)
	f := wire.NewFields(value)
	f.Byte()
	revision = f.Uvarint()
	return revision, f.Rest()
}
