package streams

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"dormouse/codec/ids"
)

// NotificationSubscription selects the changes that are sent to all subscribers of its Name. The same JSON encoding
// is used in the API and in storage.
type NotificationSubscription struct {
	ID              string             `json:"id,omitempty"`
	Self            string             `json:"self,omitempty"`
	Context         string             `json:"context"`
	Source          NotificationSource `json:"source,omitzero"`
	Name            string             `json:"subscription"`
	Filter          NotificationFilter `json:"subscriptionFilter,omitzero"`
	FragmentsToCopy []string           `json:"fragmentsToCopy,omitempty"`
	NonPersistent   bool               `json:"nonPersistent,omitempty"`
}

// NotificationSource identifies the managed object whose changes a subscription in the context ContextObject
// selects.
type NotificationSource struct {
	ID   string `json:"id"`
	Name string `json:"name,omitempty"`
	Self string `json:"self,omitempty"`
}

// UnmarshalJSON implements json.Unmarshaler. It ignores unknown fields, because Cumulocity IoT clients
// send the whole managed object as the source.
func (s *NotificationSource) UnmarshalJSON(b []byte) error {
	type source NotificationSource
	return json.Unmarshal(b, (*source)(s))
}

// NotificationFilter restricts a subscription to the changes of certain APIs, such as alarms, and to certain types.
type NotificationFilter struct {
	APIs       []string `json:"apis,omitempty"`
	TypeFilter string   `json:"typeFilter,omitempty"`
}

// These constants are the values of NotificationSubscription.Context. A subscription covers either one managed
// object or the whole tenant.
const (
	ContextObject = "mo"
	ContextTenant = "tenant"
)

// maxRuleBytes is the maximum size in bytes of a subscription's typeFilter, and also of all entries of
// its fragmentsToCopy combined.
const maxRuleBytes = 2048

var validName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,100}$`)

func checkName(member, name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("%s must consist of 1 to 100 letters, digits, hyphens or underscores, but is %.40q", member, name)
	}
	return nil
}

// deriveID computes a subscription's ID from its context, source and name. Subscriptions that
// Cumulocity IoT regards as duplicates therefore get the same ID.
func (s *NotificationSubscription) deriveID() string {
	sum := sha256.Sum256([]byte(s.Context + "/" + s.Source.ID + "/" + s.Name))
	return strconv.FormatUint(binary.BigEndian.Uint64(sum[:])>>12, 10) // 52 bits, which fit into a JavaScript number
}

// rule is the validated and parsed form of a NotificationSubscription.
type rule struct {
	source    ids.Object // 0 selects the whole tenant
	apis      []API
	types     []string // nil matches all types
	fragments []string // nil copies all fragments
}

// compile validates a subscription and converts it into the rule that matches changes.
func (s *NotificationSubscription) compile() (r rule, err error) {
	if err := checkName("subscription", s.Name); err != nil {
		return r, err
	}
	switch s.Context {
	case ContextObject:
		r.source, err = ids.ParseObject(s.Source.ID)
		if err != nil || r.source == 0 || r.source.String() != s.Source.ID {
			return r, errors.New("source.id must be the ID of a managed object when context is \"mo\"")
		}
	case ContextTenant:
		if s.Source.ID != "" {
			return r, errors.New("source must be omitted when context is \"tenant\"")
		}
	default:
		return r, fmt.Errorf("context must be \"mo\" or \"tenant\", but is %.40q", s.Context)
	}
	switch {
	case s.NonPersistent:
		return r, errors.New("the option nonPersistent is not supported")
	case len(s.Filter.TypeFilter) > maxRuleBytes || len(strings.Join(s.FragmentsToCopy, ",")) > maxRuleBytes:
		return r, fmt.Errorf("typeFilter and fragmentsToCopy must not be longer than %d bytes each", maxRuleBytes)
	case len(s.FragmentsToCopy) > 0:
		r.fragments = s.FragmentsToCopy
	}
	if r.apis, err = parseAPIs(s.Filter.APIs, r.source == 0); err != nil {
		return r, err
	}
	r.types, err = parseTypeFilter(s.Filter.TypeFilter)
	return r, err
}

// checkNames rejects a subscription whose typeFilter or fragmentsToCopy contains a wildcard, a list or
// a path instead of a plain name, because that would never match. This check is separate from compile,
// because stored subscriptions may contain such values.
func (s *NotificationSubscription) checkNames() error {
	if text := s.Filter.TypeFilter; strings.ContainsAny(text, "*,") && !strings.Contains(text, "'") || strings.Contains(text, "*'") {
		return fmt.Errorf("typeFilter %.60q must not contain wildcards or commas: list the types as in 'a' or 'b', or omit typeFilter for all types", text)
	}
	for _, name := range s.FragmentsToCopy {
		if name == "" || strings.ContainsAny(name, "*,. ") {
			return fmt.Errorf("each entry of fragmentsToCopy must be the name of one top-level fragment, but one entry is %.60q", name)
		}
	}
	return nil
}

// parseAPIs returns the APIs that the names in subscriptionFilter.apis select. An empty list and "*"
// both select all APIs. wholeTenant is true in the tenant context, which offers fewer APIs.
func parseAPIs(names []string, wholeTenant bool) (list []API, err error) {
	if len(names) == 0 {
		names = []string{"*"}
	}
	if len(names) > 2*len(APIs) {
		return nil, errors.New("the field \"apis\" has too many entries")
	}
	for _, name := range names {
		var offered []string
		had := len(list)
		for _, api := range APIs {
			if wholeTenant && (api.WithChildren || api.Name == "measurements") {
				continue
			}
			offered = append(offered, api.Name)
			if name == api.Name || name == "*" && !api.WithChildren {
				list = append(list, api)
			}
		}
		if len(list) == had {
			return nil, fmt.Errorf("the field \"apis\" contains %.40q, but the subscription's context supports only %s and *", name, strings.Join(offered, ", "))
		}
	}
	return list, nil
}

var (
	quotedType  = regexp.MustCompile(`'((?:[^']|'')+)'`)
	quotedTypes = regexp.MustCompile(`^` + quotedType.String() + `(?:\s+(?i:or)\s+` + quotedType.String() + `)*$`)
)

// parseTypeFilter returns the types that a typeFilter names. The filter is either a single unquoted
// type, or quoted types joined by "or", as in 'a' or 'b'. An empty filter yields nil.
func parseTypeFilter(text string) (types []string, err error) {
	text = strings.TrimSpace(text)
	switch {
	case text == "":
		return nil, nil
	case !strings.ContainsAny(text, "'\" \t\r\n"):
		return []string{text}, nil
	case !quotedTypes.MatchString(text):
		return nil, fmt.Errorf("typeFilter must be a single type or a list such as 'a' or 'b', but is %.60q", text)
	}
	for _, found := range quotedType.FindAllStringSubmatch(text, -1) {
		types = append(types, strings.ReplaceAll(found[1], "''", "'"))
	}
	return types, nil
}
