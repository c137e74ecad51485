package admin

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/listing"
)

// auditRoutes read the audit.
func (s *site) auditRoutes() []route {
	return inArea("audit", []route{
		{id: "listAuditRecords", method: "GET", path: platform.AuditPath, serve: need(access.AuditRead, s.listAudit), scope: denied,
			summary: "List audit records, newest first",
			query:   pagingParams + "dateFrom dateTo type user application source activity contains",
			answer:  pageSchema("auditRecords", auditRecordSchema)},
		{id: "getAuditRecord", method: "GET", path: platform.AuditPath + "/{id}", serve: need(access.AuditRead, s.getAudit), scope: denied,
			summary: "Show an audit record", answer: auditRecordSchema},
	})
}

// listAudit shows the newest records first.
func (s *site) listAudit(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(platform.DefaultPageSize)
	filter, to := q.auditFilter(), q.time("dateTo")
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := s.auditPage(r, &filter, newest(to), g.page())
	return pageOf(r, platform.AuditRecordsList, platform.MediaAuditRecords, g, list, appendAuditEntry, err)
}

// auditPage reads a page of the entries that are older than before. It holds no others, however
// many it skips or counts.
func (s *site) auditPage(r *http.Request, f *auditFilter, before access.AuditID, p api.Page) (list api.List[access.Entry], err error) {
	var cursor uint64
	if p.Cursor != "" {
		text, err := base64.RawURLEncoding.DecodeString(p.Cursor)
		if err == nil {
			cursor, err = strconv.ParseUint(string(text), 10, 64)
		}
		if err != nil {
			return list, api.Refuse(api.ErrBadRequest, "The query parameter \"cursor\" is not a valid paging cursor for this list. Omit it to start at the first page.")
		}
		if !p.Total {
			before = access.AuditID(cursor)
		}
	}
	pager := listing.Pager[access.Entry]{Page: p, List: &list}
	err = f.each(r.Context(), s.auditOf(r), callerOf(r), before, func(e *access.Entry) bool {
		if cursor != 0 && uint64(e.ID) >= cursor {
			return pager.Before()
		}
		return pager.Add(*e, func() string { return base64.RawURLEncoding.EncodeToString([]byte(e.ID.String())) })
	})
	return list, err
}

// newest is the ID that entries before a time are older than; 0 for no time.
func newest(to time.Time) access.AuditID {
	if to.IsZero() {
		return 0
	}
	if to.After(access.AuditID(math.MaxInt64).Time()) {
		return math.MaxInt64
	}
	return max(access.FirstAudit(to), 1)
}

func (s *site) getAudit(_ http.ResponseWriter, r *http.Request) (answer, error) {
	id, err := strconv.ParseUint(r.PathValue("id"), 10, 63)
	if err == nil {
		list, err := s.auditOf(r).Audit(callerOf(r), access.AuditID(id+1), 1)
		if err != nil {
			return answer{}, err
		}
		if len(list) == 1 && list[0].ID == access.AuditID(id) {
			return answer{status: http.StatusOK, media: platform.MediaAuditRecord, body: appendAuditEntry(nil, &list[0], baseOf(r))}, nil
		}
	}
	return answer{}, api.Refuse(api.ErrNotFound, "There is no audit record %q.", r.PathValue("id"))
}

// appendAuditEntry is an entry in the platform's words: user.changed of user/ann is of type User.
func appendAuditEntry(dst []byte, e *access.Entry, base string) []byte {
	at := platform.Stamp(e.ID.Time())
	shown := platform.AuditRecord{
		ID: e.ID.String(), Self: base + platform.AuditPath + "/" + e.ID.String(), Type: auditType(e.Activity), Activity: e.Activity,
		Text: e.What, Severity: platform.Information, User: e.Actor, Time: at, Created: at,
		Changes: changesOf(e.Before, e.After), Details: auditDetailsOf(e),
	}
	if e.Source != "" {
		shown.Text += " from " + e.Source
	}
	if e.Token != 0 {
		shown.Text += " by token " + e.Token.String()
	}
	if id := auditedObject(e.What); id != "" {
		shown.Source = platform.Source{ID: id, Self: base + platform.ObjectsPath + "/" + id}
	}
	return appendPlain(dst, &shown, base)
}

// changesOf are the members in which two JSON objects differ.
func changesOf(before, after json.RawMessage) []platform.AuditChange {
	list := []platform.AuditChange{}
	was, is := map[string]json.RawMessage{}, map[string]json.RawMessage{}
	for raw, to := range map[*json.RawMessage]*map[string]json.RawMessage{&before: &was, &after: &is} {
		if len(*raw) > 0 && json.Unmarshal(*raw, to) != nil {
			*to = map[string]json.RawMessage{"value": *raw} // it is no object
		}
	}
	names := maps.Clone(was)
	maps.Copy(names, is)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		change := platform.AuditChange{Attribute: name, ChangeType: "REPLACED", Type: kindOf(is[name], was[name]), Before: was[name], After: is[name]}
		switch {
		case bytes.Equal(change.Before, change.After):
			continue
		case change.Before == nil:
			change.ChangeType = "ADDED"
		case change.After == nil:
			change.ChangeType = "REMOVED"
		}
		list = append(list, change)
	}
	return list
}

// kindOf names the type of the first value that there is.
func kindOf(values ...json.RawMessage) string {
	for _, v := range values {
		if len(v) == 0 {
			continue
		}
		switch v[0] {
		case '"':
			return "String"
		case '{':
			return "Object"
		case '[':
			return "Array"
		case 't', 'f':
			return "Boolean"
		case 'n':
			continue
		}
		return "Number"
	}
	return ""
}
