package configfiles

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/service/dataout/target"
)

// jsonFields returns the JSON names of the fields of a struct.
func jsonFields[T any]() (names []string) {
	for _, f := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); f.IsExported() && !f.Anonymous && name != "-" {
			names = append(names, cmp.Or(name, strings.ToLower(f.Name)))
		}
	}
	return names
}

func omitNotPaused(body object) {
	if body["paused"] != true {
		delete(body, "paused")
	}
}

func subscriptionFromAPI(body object) {
	omitNotPaused(body)
	for _, field := range listOf(body["secrets"]) {
		objectOf(body["target"])[textOf(field)] = referTo(variablePrefix("subscription", body), textOf(field))
	}
}

func hideTargetURL(body object) {
	hideURL(objectOf(body["target"]), variablePrefix("subscription", body))
}

func prepareSubscription(s *session, wanted, stored *item) (err error) {
	wanted.request = toObject(wanted.body)
	to := objectOf(wanted.request["target"])
	if to == nil {
		return invalid("target", "is required, with fields such as type and url")
	}
	if err := checkKeys(to, "target.", jsonFields[target.Config]()); err != nil {
		return err
	}
	for _, field := range sortedKeys(to) {
		if field != "url" && !slices.Contains(jsonFields[target.Secrets](), field) && len(variablesIn(string(encode(to[field])))) > 0 {
			s.notef("In %s, target.%s is taken literally. Variables work only in the URL and in secrets.", s.pathOf(wanted.file), field)
		}
	}
	// A null removes what the file omits. A webhook always has a signing secret, so a null would replace that one.
	setDefault(wanted.request, "filter", nil)
	setDefault(wanted.request, "rateLimit", nil)
	for _, field := range []string{"selection", "includeUnknown", "attributes"} {
		if stored.get(field) != nil { // a node of an earlier release rejects these fields
			setDefault(wanted.request, field, nil)
		}
	}
	for _, field := range jsonFields[target.Secrets]() {
		setDefault(to, field, nil)
	}
	if to["secret"] == nil {
		delete(to, "secret")
		if to["type"] == "webhook" && objectOf(stored.get("target"))["secret"] == nil {
			s.notef("The %s gets a random signing secret. If its receiver verifies signatures, set target.secret.", wanted)
		}
	}
	if err := s.expandSecrets(wanted, to, objectOf(stored.get("target")), "target.", jsonFields[target.Secrets]()); err != nil {
		return err
	}
	if text, isText := to["headers"].(string); isText {
		if to["headers"], err = parseHeaders(text); err != nil {
			return err
		}
	}
	inFile := objectOf(wanted.body["target"])
	if err := s.checkSave(wanted); err != nil {
		return err
	}
	for _, field := range jsonFields[target.Secrets]() { // for example, sending secret without previousSecret removes the latter
		if _, isSent := to[field]; !isSent && inFile[field] != nil && objectOf(wanted.body["target"])[field] == nil {
			return invalid("target."+field, "the server would remove this secret, so its environment variable must be set")
		}
	}
	return nil
}

// parseHeaders parses the value of a variable that holds all headers of a webhook.
func parseHeaders(text string) (headers map[string]string, err error) {
	if json.Unmarshal([]byte(text), &headers) == nil && headers != nil {
		return headers, nil
	}
	headers = map[string]string{}
	for line := range strings.Lines(text) {
		name, value, found := strings.Cut(line, ":")
		if _, isRepeated := headers[strings.TrimSpace(name)]; !found || isRepeated {
			return nil, invalid("target.headers", `the variable must have one line such as "Authorization: Bearer TOKEN" for each header`)
		}
		headers[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	return headers, nil
}

// requireGroups checks the groups of reports and subscriptions, which must exist, unlike those in other filters.
func requireGroups(s *session, changes []*change) error {
	for _, c := range changes {
		if c.wanted == nil {
			continue
		}
		for _, f := range c.wanted.refs.filters {
			_, _, err := s.resolve(f.text, search.Act)
			if err != nil {
				s.report(c.wanted, invalid(f.field, "%v", err))
			}
		}
	}
	return nil
}

func reviewReports(s *session, changes []*change) error {
	for _, c := range changes {
		if c.wanted != nil && c.stored == nil && c.wanted.get("paused") == nil {
			s.notef("The %s sends its first email as soon as it is created.", c.wanted)
		}
	}
	return requireGroups(s, changes)
}
