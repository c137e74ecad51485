package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// auditFilter selects entries of the audit log. An entry must match every field that is set.
type auditFilter struct {
	since                           access.AuditID
	kind, user, application, source string
	activities                      []string   // the entry's activity must begin with one of these prefixes
	texts                           [][]string // word lists; the entry must contain all words of at least one list
}

// maxAuditWords is the maximum number of search words in one query of the audit log.
const maxAuditWords = 64

// auditFilter parses the query parameters that select audit entries. It records an error in p if there
// are more than maxAuditWords search words.
func (p *parameters) auditFilter() auditFilter {
	f := auditFilter{
		since: newest(p.time("dateFrom")), kind: p.text("type"), user: p.text("user"),
		application: p.text("application"), source: p.text("source"), activities: p.list("activity"),
	}
	count := len(f.activities)
	for _, text := range p.list("contains") {
		words := strings.Fields(strings.ToLower(text))
		f.texts = append(f.texts, words)
		count += len(words)
	}
	if count > maxAuditWords {
		p.fault("the query parameters \"activity\" and \"contains\" must not have more than %d words in total", maxAuditWords)
	}
	return f
}

// jsonEscapes reverses the string escaping of encoding/json, so that a search for "R&D" matches an
// audit entry that contains this text.
var jsonEscapes = strings.NewReplacer(`\u0026`, "&", `\u003c`, "<", `\u003e`, ">", `\"`, `"`, `\\`, `\`)

// matches reports whether an entry passes all conditions of the filter.
func (f *auditFilter) matches(e *access.Entry) bool {
	_, name, _ := strings.Cut(e.Actor, "/")
	switch {
	case f.application != "", // no entry has an application
		f.source != "" && f.source != auditedObject(e.What),
		f.user != "" && f.user != e.Actor && f.user != name,
		f.kind != "" && f.kind != auditType(e.Activity),
		len(f.activities) > 0 && !slices.ContainsFunc(f.activities, func(a string) bool { return strings.HasPrefix(e.Activity, a) }):
		return false
	case len(f.texts) == 0:
		return true
	}
	whole := strings.ToLower(strings.Join([]string{e.Actor, e.Activity, e.What, e.Source, string(e.Before), string(e.After)}, " "))
	if strings.Contains(whole, `\`) {
		whole = jsonEscapes.Replace(whole)
	}
	isMissing := func(word string) bool { return !strings.Contains(whole, word) }
	allOccur := func(words []string) bool { return !slices.ContainsFunc(words, isMissing) }
	return slices.ContainsFunc(f.texts, allOccur)
}

// each calls visit for every audit entry that matches the filter, newest first, until visit returns false.
// Only entries older than the entry with the ID given in the argument before are visited.
func (f *auditFilter) each(ctx context.Context, from api.Access, by *access.Principal, before access.AuditID, visit func(*access.Entry) bool) error {
	const chunk = 256
	for {
		list, err := from.Audit(by, before, chunk)
		for i := range list {
			entry := &list[i]
			if entry.ID < f.since {
				return err
			}
			if f.matches(entry) && !visit(entry) {
				return err
			}
			before = entry.ID
		}
		err = cmp.Or(err, ctx.Err())
		if err != nil || len(list) < chunk {
			return err
		}
	}
}

// auditType returns Cumulocity's audit record type for an activity, which is the capitalized part
// before the dot: "User" for "user.changed".
func auditType(activity string) string {
	kind, _, _ := strings.Cut(activity, ".")
	return upperFirst(kind)
}

// auditedObject returns the managed object ID contained in the API path of an audit entry, or "" if the
// path does not refer to a managed object.
func auditedObject(what string) string {
	for _, at := range []string{platform.ObjectsPath, platform.BinariesPath, platform.GlobalIDsPath, platform.RegistrationsPath, platform.DevicesPath} {
		if rest, below := strings.CutPrefix(what, at+"/"); below {
			id, _, _ := strings.Cut(rest, "/")
			if _, err := ids.ParseObject(id); err == nil {
				return id
			}
		}
	}
	return ""
}
