package mail

import (
	"cmp"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/service/definitions"
)

// These constants limit the reports that a tenant can define.
const (
	maxReports = 50   // per tenant
	maxQuery   = 8192 // bytes
	maxAfter   = 28 * 24 * time.Hour
)

// record is the definition of a report as it is stored in JSON (docs/formats/reports.md).
type record struct {
	ID uint64 `json:"id,string"` // random, so a report that reuses a name gets a different ID
	ReportDefinition
	PauseReason string `json:"paused,omitempty"` // empty unless the report is paused

	Selections search.Selections `json:"selections,omitempty"`
}

// defaults holds the values of the fields that a new report may omit. The delay lets the readings of a period's last
// moment arrive before the report is sent.
var defaults = ReportDefinition{Every: ReportMonth, After: "1h", TimeZone: "UTC", Format: Excel}

func (r *record) auditView() any {
	return struct {
		ReportDefinition
		Paused string `json:"paused,omitempty"`
	}{r.ReportDefinition, r.PauseReason}
}

// check validates what does not depend on a node's settings or on the tenant's data. Each error begins with the name
// of the field.
func (r *record) check() error {
	_, queryErr := url.ParseQuery(r.Query)
	switch {
	case r.Type != TypeConsumption && r.Type != TypeAlarms:
		return platform.Messagef("%s: must be %s or %s, not %.40q", platform.Field("type"), TypeConsumption, TypeAlarms, r.Type)
	case len(r.Query) > maxQuery:
		return platform.Messagef("%s: must not be longer than %d bytes", platform.Field("query"), maxQuery)
	case queryErr != nil:
		return platform.Messagef("%s: must have the form name=value&name=value, in which a %% is written as %%25 and a ; as %%3B", platform.Field("query"))
	case r.Format != CSV && r.Format != Excel:
		return platform.Messagef("%s: must be %s or %s, not %.40q", platform.Field("format"), CSV, Excel, r.Format)
	}
	if _, err := r.schedule(); err != nil {
		return err
	}
	if err := CheckAddresses(r.To); err != nil {
		return platform.Messagef("%s: %w", platform.Field("to"), err)
	}
	return nil
}

// schedule parses the fields that say when the report is sent.
func (d *ReportDefinition) schedule() (s schedule, err error) {
	s.monthly = d.Every == ReportMonth
	if !s.monthly && d.Every != ReportDay {
		return s, platform.Messagef("%s: must be %s or %s, not %.40q", platform.Field("every"), ReportDay, ReportMonth, d.Every)
	}
	s.after, err = human.ParseDuration(d.After)
	if err != nil || s.after > maxAfter {
		return s, platform.Messagef("%s: must be a duration from 0s to 28d, such as 90m, 30h or 2d, not %.40q", platform.Field("after"), d.After)
	}
	if s.zone, err = api.LoadZone(d.TimeZone); err != nil {
		return s, platform.Messagef("%s: must be a name or an offset, such as Europe/Berlin or +05:45, not %.64q", platform.Field("timeZone"), d.TimeZone)
	}
	return s, nil
}

// normalizeDurations rewrites the durations in a report's query so that every release can parse them. The rest of the
// query stays as it was typed.
func normalizeDurations(query string) string {
	pairs := strings.Split(query, "&")
	for i, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		typed, _ := url.QueryUnescape(value) // check rejects an invalid query
		normal := human.NormalizeDuration(typed)
		if (name == "interval" || name == "tolerance") && normal != typed {
			pairs[i] = name + "=" + url.QueryEscape(normal)
		}
	}
	return strings.Join(pairs, "&")
}

// onlyPauses reports whether the request pauses or resumes a report, and has no field of its definition.
func (c *ReportChange) onlyPauses() bool {
	return c.Paused != nil && c.To == nil && c.IncludeUnknown == nil && cmp.Or(c.Type, c.Query, c.Every, c.After, c.TimeZone, c.Format) == nil
}

// apply copies the fields that a request sets into the record. An empty text selects the field's default.
func (r *record) apply(c *ReportChange, actor string) {
	for _, field := range []struct {
		stored, wanted *string
		byDefault      string
	}{
		{&r.Type, c.Type, ""}, {&r.Query, c.Query, ""}, {&r.Every, c.Every, defaults.Every},
		{&r.After, c.After, defaults.After}, {&r.TimeZone, c.TimeZone, defaults.TimeZone},
		{&r.Format, c.Format, defaults.Format},
	} {
		if field.wanted != nil {
			*field.stored = strings.TrimSpace(*field.wanted)
		}
		if *field.stored == "" {
			*field.stored = field.byDefault
		}
	}
	r.After = human.NormalizeDuration(r.After)
	r.Query = normalizeDurations(strings.TrimPrefix(r.Query, "?"))
	if c.IncludeUnknown != nil {
		r.IncludeUnknown = *c.IncludeUnknown
	}
	if c.To != nil {
		r.To = make([]string, len(c.To))
		for i, address := range c.To {
			r.To[i] = strings.TrimSpace(address)
		}
	}
	switch {
	case c.Paused == nil:
	case !*c.Paused:
		r.PauseReason = ""
	case r.PauseReason == "":
		r.PauseReason = actor + " has paused it"
	}
}

// invalidField returns the error for a field that a user must correct.
func sentencef(format string, args ...any) error {
	m := platform.Messagef(format, args...)
	m.Text = strings.TrimSuffix(m.Text, ".") + "."
	return m
}

func invalidField(field, format string, args ...any) error {
	return api.RefuseField(api.ErrUnprocessable, field, "%v", sentencef(format, args...))
}

func invalid(format string, args ...any) error {
	return api.Refuse(api.ErrUnprocessable, "%v", sentencef(format, args...))
}

type definition = definitions.Entry[record]

func (r *record) pauseAfterRestore() bool {
	if r.PauseReason != "" {
		return false
	}
	r.PauseReason = "the server was restored from a backup"
	return true
}
