package platform

import (
	"slices"
	"strings"
)

// RetentionRule specifies how long a tenant's matching measurements, events, alarms or finished operations are
// kept. The value "*" in a field matches anything, except that the data type "*" does not include operations.
type RetentionRule struct {
	ID         string
	DataType   string `json:"dataType"` // one of RetainedData
	Fragment   string `json:"fragmentType"`
	Type       string `json:"type"`
	Source     string `json:"source"`
	MaximumAge int64  `json:"maximumAge"` // days
	// Warning explains why the rule, or a part of it, has no effect. It is never stored.
	Warning string `json:"warning,omitempty"`
}

// RetainedData lists the valid values of RetentionRule.DataType.
var RetainedData = []string{"*", "MEASUREMENT", "EVENT", "ALARM", RetainedOperations}

// RetainedOperations is the data type of a rule for finished operations, whose age counts from their end.
const RetainedOperations = "OPERATION"

// RetentionDefaults holds the retention periods, in days, of data that matches no rule.
type RetentionDefaults struct {
	MaximumAge          int64 `json:"maximumAge"`                    // of measurements, events and cleared alarms
	OperationMaximumAge int64 `json:"operationMaximumAge,omitempty"` // 0 if finished operations do not expire
}

// RetentionDefaultsPath is the API path of the [RetentionDefaults].
const RetentionDefaultsPath = "/retention/defaults"

// The API path of retention rules, and the JSON field that holds a list of them.
const (
	RetentionPath = "/retention/retentions"
	RetentionList = "retentionRules"
)

// maxDays is the largest allowed MaximumAge of a retention rule, in days.
const maxDays = 1_000_000

// ParseRetentionRule parses and validates the body of a request that creates or updates a retention rule. The
// argument old is the existing rule, or nil for a new rule. In an update, omitted fields keep their values.
// In a new rule, omitted selection fields default to "*".
func ParseRetentionRule(body []byte, old *RetentionRule) (rule RetentionRule, err error) {
	f, err := ParseFragments(body)
	if err != nil {
		return rule, err
	}
	if old != nil {
		rule = *old
	}
	r := reader{fragments: f}
	for _, member := range []struct {
		name string
		to   *string
	}{{"dataType", &rule.DataType}, {"fragmentType", &rule.Fragment}, {"type", &rule.Type}, {"source", &rule.Source}} {
		if text := r.text(member.name); strings.TrimSpace(text) != "" {
			*member.to = text
		} else if raw := f.Get(member.name); len(raw) > 0 && raw[0] == '"' { // an unset script variable must not make the rule delete more
			return RetentionRule{}, wrongShape("%s must not be empty: use * to match any value, or omit the field", Field(member.name))
		} else if *member.to == "" {
			*member.to = "*"
		}
	}
	if f.Get("maximumAge") != nil {
		rule.MaximumAge = r.int("maximumAge")
	}
	if r.err != nil {
		return RetentionRule{}, r.err
	}
	known := []string{"id", "self", "dataType", "fragmentType", "type", "source", "maximumAge", "editable", "warning"}
	for _, g := range f {
		if !slices.Contains(known, g.Name) {
			return RetentionRule{}, &UnknownField{g.Name, known}
		}
	}
	rule.DataType = strings.ToUpper(rule.DataType)
	return rule, rule.Check()
}

// Check validates the retention rule. The error wraps ErrShape.
func (r *RetentionRule) Check() error {
	switch {
	case !slices.Contains(RetainedData, r.DataType):
		return wrongShape("%s %.40q is not valid: it must be one of %s; "+
			"see the documentation for how long other data is kept", Field("dataType"), r.DataType, strings.Join(RetainedData, ", "))
	case r.MaximumAge < 1 || r.MaximumAge > maxDays:
		return wrongShape("%s must be a number of days from 1 to %d", Field("maximumAge"), maxDays)
	case r.DataType == "ALARM" && r.Fragment != "*":
		return wrongShape("%s must be * in a rule for alarms", Field("fragmentType"))
	case r.DataType == RetainedOperations && r.Type != "*":
		return wrongShape("%s must be * in a rule for operations, which have no type; select them with %s", Field("type"), Field("fragmentType"))
	}
	return nil
}

// AppendRetentionRule appends the rule to dst in Cumulocity IoT's JSON format. base is the URL prefix
// for the "self" link.
func AppendRetentionRule(dst []byte, r *RetentionRule, base string) []byte {
	return append(dst, Encode(RetentionRuleJSON{
		ID: r.ID, Self: base + RetentionPath + "/" + segment(r.ID), DataType: r.DataType, Fragment: r.Fragment, Type: r.Type,
		Source: r.Source, MaximumAge: r.MaximumAge, Warning: r.Warning, Editable: true,
	})...)
}

// RetentionRuleJSON is a retention rule as the API shows it. In a request, omitted fields keep their values.
type RetentionRuleJSON struct {
	ID         string `json:"id,omitempty"`
	Self       string `json:"self,omitempty"`
	DataType   string `json:"dataType,omitempty"`
	Fragment   string `json:"fragmentType,omitempty"`
	Type       string `json:"type,omitempty"`
	Source     string `json:"source,omitempty"`
	MaximumAge int64  `json:"maximumAge"` // in days
	Warning    string `json:"warning,omitempty"`
	Editable   bool   `json:"editable,omitempty"`
}
