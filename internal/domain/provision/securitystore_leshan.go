package provision

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"strings"
)

// Leshan reads a security store of Eclipse Leshan: the JSON that GET
// /api/security/clients of its demo server answers, in the form of any release, the JSON
// records of its Redis store one behind the other, or the file data/security.data. A
// line's number is that of the device in the file, from 1.
func Leshan(file []byte, rules Rules) (*SecurityStore, error) {
	s := &SecurityStore{judge: NewJudge(rules)}
	if bytes.HasPrefix(file, javaMagic) {
		f, err := openJava(file)
		s.entry = f.next
		return s, err
	}
	text, err := decodeText(file, "")
	if err != nil {
		return nil, err
	}
	f, err := openJSON(text)
	s.entry = f.next
	return s, err
}

// leshanJSON is a sequence of objects, or an array of them.
type leshanJSON struct {
	file    []byte
	decoder *json.Decoder
	array   bool
	number  int
}

func openJSON(file []byte) (*leshanJSON, error) {
	file = bytes.TrimLeft(file, " \t\r\n")
	f := &leshanJSON{file: file, decoder: json.NewDecoder(bytes.NewReader(file))}
	switch {
	case len(file) == 0:
		return f, malformed("is empty")
	case file[0] == '[':
		f.array = true
		_, _ = f.decoder.Token() // which it is
	case file[0] != '{':
		return f, malformed("is not a Leshan security store: it is neither JSON nor a Java serialization stream")
	}
	return f, nil
}

// leshanEntry has the members of all forms: {"endpoint","tls":{"mode","details"}},
// {"endpoint","psk":{"identity","key"}} and {"ep","id","psk"}.
type leshanEntry struct {
	Endpoint string          `json:"endpoint"`
	Ep       string          `json:"ep"`
	ID       string          `json:"id"`
	PSK      json.RawMessage `json:"psk"`
	RPK      json.RawMessage `json:"rpk"`
	X509     json.RawMessage `json:"x509"`
	OSCORE   json.RawMessage `json:"oscore"`
	TLS      *struct {
		Mode    string   `json:"mode"`
		Details identity `json:"details"`
	} `json:"tls"`
}

type identity struct {
	Identity string `json:"identity"`
	Key      string `json:"key"`
}

func (f *leshanJSON) next() (entry, error) {
	isAtEnd := len(bytes.TrimSpace(f.file[f.decoder.InputOffset():])) == 0 // where More reports true if the list is open
	if f.array && (isAtEnd || !f.decoder.More()) {
		if _, err := f.decoder.Token(); err != nil {
			return entry{}, malformed("ends in the middle of a list")
		}
		return entry{}, io.EOF
	}
	f.number++
	var e leshanEntry
	err := f.decoder.Decode(&e)
	var shape *json.UnmarshalTypeError
	switch {
	case errors.As(err, &shape): // the decoder stands behind the value
		return entry{number: f.number, faults: []Fault{{Reason: "has a field of the wrong type: " + shape.Field}}}, nil
	case err == io.EOF && !f.array:
		return entry{}, io.EOF
	case err != nil: // whose text may quote the file
		return entry{}, malformed("contains invalid JSON after byte %d, in device %d", f.decoder.InputOffset(), f.number)
	}
	return e.entry(f.number), nil
}

func (e *leshanEntry) entry(number int) entry {
	name := e.Endpoint
	name = cmp.Or(name, e.Ep)
	out := entry{number: number, device: []Text{{Name: "endpointId", Value: name}}}
	refuse := func(what string) entry {
		out.device = append(out.device, Text{Name: "securityMode", Value: "NO_SEC"}) // so that this is the only fault
		out.faults = append(out.faults, notYet(what))
		return out
	}
	switch {
	case e.TLS != nil && e.TLS.Mode == "psk":
		out.device = psk(name, e.TLS.Details.Identity, e.TLS.Details.Key)
	case e.TLS != nil && e.TLS.Mode == "rpk":
		out.device = rpk(name, e.TLS.Details.Key)
	case given(e.RPK):
		out.device = rpk(name, leshanKey(e.RPK))
	case e.TLS != nil && e.TLS.Mode == "x509", given(e.X509):
		out.device = certified(name)
	case given(e.OSCORE):
		return refuse("OSCORE")
	case e.TLS != nil:
		return refuse("an unknown TLS mode")
	case given(e.PSK):
		var i identity
		if e.PSK[0] == '"' {
			i.Identity = e.ID
			_ = json.Unmarshal(e.PSK, &i.Key) // it is a text
		} else if json.Unmarshal(e.PSK, &i) != nil {
			out.faults = append(out.faults, Fault{Reason: "has a field of the wrong type: psk"})
		}
		out.device = psk(name, i.Identity, i.Key)
	default:
		out.device = append(out.device, Text{Name: "securityMode", Value: "NO_SEC"})
	}
	return out
}

// p256Prefix is the SubjectPublicKeyInfo of a key on P-256 up to its coordinates, in hex (RFC 5480).
const p256Prefix = "3059301306072a8648ce3d020106082a8648ce3d03010703420004"

// leshanKey returns a SubjectPublicKeyInfo in hex from {"key"}, or from the coordinates {"x","y"},
// which may lack leading zeros. What is no point of P-256 is refused with the field.
func leshanKey(raw json.RawMessage) string {
	var k struct{ Key, X, Y string }
	if json.Unmarshal(raw, &k) != nil || k.X == "" {
		return k.Key
	}
	pad := func(digits string) string { return strings.Repeat("0", max(0, 64-len(digits))) + digits }
	return p256Prefix + pad(k.X) + pad(k.Y)
}

func given(raw json.RawMessage) bool {
	return len(raw) > 0 && string(raw) != "null" && string(raw) != "false"
}
