package configfiles

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// retentionSelectors lists the fields that narrow a retention rule.
var retentionSelectors = []string{"type", "fragmentType", "source"}

// identifyRetention names a retention rule after the data that it selects.
func identifyRetention(body object) (string, error) {
	name := strings.ToUpper(textOf(body["dataType"]))
	if name == "" || name == "*" {
		name = "all"
	}
	for _, field := range retentionSelectors {
		if value := textOf(body[field]); value != "" && value != "*" {
			name += " " + field + "=" + search.Quote(value)
		}
	}
	return name, nil
}

func parseRetention(body object) (rule platform.RetentionRule) {
	_ = json.Unmarshal(encode(body), &rule) // the body is an encoded rule
	return rule
}

// loadRetention merges the rules that select the same data into the one that is in effect, which is the longest.
// Its ID lists the IDs of all of them.
func loadRetention(s *session, k *kind) ([]object, error) {
	all, err := s.list(k.path, k.list, nil)
	slices.SortStableFunc(all, func(a, b object) int { return cmp.Compare(parseRetention(b).MaximumAge, parseRetention(a).MaximumAge) })
	merged := map[string]object{}
	for _, rule := range all {
		name, _ := identifyRetention(rule)
		if longer := merged[name]; longer != nil {
			longer["id"] = textOf(longer["id"]) + " " + textOf(rule["id"])
		} else {
			merged[name] = rule
		}
	}
	return slices.Collect(maps.Values(merged)), err
}

// orderRetention sorts the changes of retention rules so that no step expires data that the last step keeps. Long rules are
// saved first, and removed last.
func orderRetention(changes []*change) {
	var places []int
	var sorted []*change
	for i, c := range changes {
		if c.item().kind.name == api.ConfigRetention {
			places = append(places, i)
			sorted = append(sorted, c)
		}
	}
	rank := func(c *change) int64 {
		days := parseRetention(c.item().body).MaximumAge
		if c.wanted != nil {
			return -days
		}
		return days
	}
	slices.SortStableFunc(sorted, func(a, b *change) int { return cmp.Compare(rank(a), rank(b)) })
	for i, place := range places {
		changes[place] = sorted[i]
	}
}

// prepareRetention parses one field at a time, so that it knows which of them makes the rule invalid.
func prepareRetention(_ *session, wanted, _ *item) (err error) {
	var rule platform.RetentionRule
	for _, field := range append([]string{"maximumAge", "dataType"}, retentionSelectors...) {
		if rule, err = platform.ParseRetentionRule(encode(object{field: wanted.body[field]}), &rule); err != nil {
			return fieldError{field, err}
		}
	}
	wanted.body, err = wanted.kind.canonical(toObject(json.RawMessage(platform.AppendRetentionRule(nil, &rule, ""))))
	return err
}

func saveRetention(s *session, wanted, stored *item) error {
	if stored == nil {
		return s.send(http.MethodPost, wanted.kind.path, wanted.request)
	}
	return s.sendToEach(http.MethodPut, stored, wanted.request)
}

func removeRetention(s *session, stored *item) error {
	return s.sendToEach(http.MethodDelete, stored, nil)
}

// sendToEach sends a request for each of the rules that loadRetention has merged, and last for the one in effect.
func (s *session) sendToEach(method string, stored *item, body any) error {
	for _, id := range slices.Backward(strings.Fields(stored.id)) {
		if err := s.send(method, stored.kind.pathOf(id), body); err != nil {
			return err
		}
	}
	return nil
}
