package provision

import (
	"bytes"
	"encoding/hex"
	"io"
	"strings"
)

// Wakaama reads the accounts that the bootstrap server of Eclipse Wakaama hands out: each
// section [Endpoint] with a Name is a device with the servers that it names. A line's
// number is that of its section in the file.
//
// An account of a bootstrap server says how the device connects to it, so it becomes the
// bootstrap account of the device; the addresses of other servers stay as they are.
func Wakaama(file []byte, rules Rules) (*SecurityStore, error) {
	text, err := decodeText(file, "")
	if err != nil {
		return nil, err
	}
	w, err := parseINI(text)
	s := &SecurityStore{judge: NewJudge(rules), entry: w.next}
	return s, err
}

// section is one of an INI file.
type section struct {
	line int
	name string // in lower case
	keys []iniKey
}

type iniKey struct{ name, value string } // the name in lower case

func (s *section) get(name string) (value string) {
	for _, k := range s.keys {
		if k.name == name {
			value = k.value // the last one counts
		}
	}
	return value
}

type wakaama struct {
	servers   map[string]*section // by id
	endpoints []section
}

// parseINI knows comments behind ; and #, and blanks everywhere.
func parseINI(file []byte) (*wakaama, error) {
	w := &wakaama{servers: map[string]*section{}}
	var sections []section
	for number := 1; len(file) > 0; number++ {
		raw, rest, _ := bytes.Cut(file, []byte{'\n'})
		file = rest
		line := strings.TrimSpace(string(raw))
		name, value, pair := strings.Cut(line, "=")
		switch {
		case line == "", line[0] == ';', line[0] == '#':
		case line[0] == '[' && strings.HasSuffix(line, "]"):
			sections = append(sections, section{line: number, name: strings.ToLower(strings.TrimSpace(line[1 : len(line)-1]))})
		case !pair || len(sections) == 0:
			return w, malformed("is not a Wakaama accounts file: line %d is not a section, a key or a comment", number)
		default:
			s := &sections[len(sections)-1]
			s.keys = append(s.keys, iniKey{strings.ToLower(strings.TrimSpace(name)), strings.TrimSpace(value)})
		}
	}
	for i := range sections {
		switch s := &sections[i]; s.name {
		case "server":
			w.servers[s.get("id")] = s
		case "endpoint":
			w.endpoints = append(w.endpoints, *s)
		}
	}
	if len(w.endpoints) == 0 {
		return w, malformed("is not a Wakaama accounts file: it has no [Endpoint] section")
	}
	return w, nil
}

func (w *wakaama) next() (entry, error) {
	if len(w.endpoints) == 0 {
		return entry{}, io.EOF
	}
	s := w.endpoints[0]
	w.endpoints = w.endpoints[1:]
	e := entry{number: s.line, device: []Text{{Name: "endpointId", Value: s.get("name")}}}
	var servers []*section
	for _, k := range s.keys {
		if k.name != "server" {
			continue
		}
		server := w.servers[k.value]
		switch {
		case server == nil:
			e.faults = append(e.faults, Fault{Reason: "refers to a server that has no [Server] section"})
		case strings.EqualFold(server.get("bootstrap"), "yes"):
			e.bootstrap(server)
		default:
			servers = append(servers, server)
		}
	}
	e.lwm2m(servers)
	return e, nil
}

// bootstrap takes the account of a bootstrap server.
func (e *entry) bootstrap(s *section) {
	mode := e.mode(s)
	e.device = append(e.device, Text{Name: "bootstrapSecurityMode", Value: mode})
	if mode == "PSK" {
		e.device = append(e.device, Text{Name: "bootstrapPskId", Value: e.identity(s, "bootstrap psk_id", "bootstrapPskId")},
			Text{Name: "bootstrapPskKey", Value: s.get("secret")})
	}
}

// lwm2m takes the other accounts. The first one says how the device connects; with
// others beside it all of them are a list.
func (e *entry) lwm2m(servers []*section) {
	for i, s := range servers {
		before := len(e.faults)
		mode := e.mode(s)
		if len(e.faults) > before { // nothing else of it is of interest
			e.device = append(e.device, Text{Name: "securityMode", Value: mode})
			return
		}
		security := []Text{{Name: "securityMode", Value: mode}}
		if mode == "PSK" {
			security = append(security, Text{Name: "lwm2mPskId", Value: e.identity(s, "lwm2m psk_id", "lwm2mPskId")},
				Text{Name: "lwm2mPskKey", Value: s.get("secret")})
		}
		if i == 0 {
			e.device = append(e.device, security...)
		}
		if len(servers) == 1 {
			e.device = append(e.device, Text{Name: "lwm2mServerUri", Value: s.get("uri")},
				Text{Name: "lwm2mShortServerId", Value: s.get("id")}, Text{Name: "registrationLifetime", Value: s.get("lifetime")})
			return
		}
		e.servers = append(e.servers, append(security, Text{Name: "uri", Value: s.get("uri")},
			Text{Name: "shortServerId", Value: s.get("id")}, Text{Name: "lifetime", Value: s.get("lifetime")}))
	}
}

func (e *entry) mode(s *section) string {
	switch mode := strings.ToLower(s.get("security")); mode {
	case "nosec", "":
		return "NO_SEC"
	case "psk":
		return "PSK"
	case "rpk":
		e.faults = append(e.faults, notYet("a raw public key"))
	case "certificate":
		e.faults = append(e.faults, notYet("X.509"))
	default:
		e.faults = append(e.faults, fault("securityMode", "securityMode", "must be NoSec, PSK, RPK or Certificate"))
	}
	return "NO_SEC" // so that this is the only fault
}

// identity stands in hex digits.
func (e *entry) identity(s *section, column, name string) string {
	b, err := hex.DecodeString(s.get("public"))
	if err != nil {
		e.faults = append(e.faults, fault(column, name, "must be in hex digits"))
		return ""
	}
	return string(b)
}
