package mail

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/groups"
)

// filterParameter is the parameter of a report's query that holds a search filter for devices.
const filterParameter = "q"

// FilterOf returns the search filter in the query of a report.
func FilterOf(query string) string {
	values, _ := url.ParseQuery(query) // record.check has validated the query
	return values.Get(filterParameter)
}

// checkGroups returns an error if a term of the report's search filter selects only groups that do not exist. The
// report would otherwise be an empty table, which its recipients could mistake for a period without consumption.
// A negated term must have all its groups, because the report would otherwise include devices that it should exclude.
func (s *Reports) checkGroups(ctx context.Context, d *definition) error {
	parsed, err := search.Parse(FilterOf(d.Record.Query))
	if err != nil || !parsed.Needs().Has(search.Group) {
		return err
	}
	parsed.Purpose = search.ToStore
	resolved, err := s.o.ResolveGroups(ctx, access.Stored(d.tenant), parsed)
	if err != nil {
		return err
	}
	return CheckResolved(&parsed, resolved[0])
}

// CheckResolved returns an error if a report's search filter lacks one of the groups that it needs.
func CheckResolved(parsed *search.Search, resolved search.Groups) error {
	exists := func(v search.Value) bool { return len(resolved[v.Name()]) > 0 }
	for _, w := range parsed.Words {
		if w.Key != search.Group || !w.Not && slices.ContainsFunc(w.Values, exists) {
			continue
		}
		for _, v := range w.Values {
			if !exists(v) && !(w.Not && v.Open) {
				return groups.Missing(&v)
			}
		}
	}
	return nil
}

// RewriteFilters applies rewrite to the search filter of each of a tenant's reports, so that the reports follow a
// renamed group. The method is a services.FilterRewriter.
func (s *Reports) RewriteFilters(ctx context.Context, tenant string, rewrite func(filter string) string) error {
	list, err := listDefinitions(s.o.Group, access.Named(tenant))
	if err != nil {
		return err
	}
	for i := range list {
		d := &list[i]
		if query := RewriteQuery(d.Record.Query, rewrite); query != d.Record.Query {
			d.Record.Query = query
			_, err = kind.Put(ctx, s.o.Group, system.NodeIn(tenant), d.Name, d.Record, d.Revision)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// Selectors returns the queries of a tenant's reports. It implements coverage.Store.
func (s *Reports) Selectors(by *access.Principal) (map[string]string, error) {
	list, err := listDefinitions(s.o.Group, by.Tenant)
	queries := map[string]string{}
	for _, d := range list {
		queries[d.Name] = d.Record.Query
	}
	return queries, err
}

// ReplaceSelector implements coverage.Store.
func (s *Reports) ReplaceSelector(ctx context.Context, by *access.Principal, name, old, query string) error {
	d, err := findDefinition(s.o.Group, by.Tenant, name)
	if err != nil || d.Record.Query != old {
		return cmp.Or(err, api.ErrStaleConfig)
	}
	err = s.applyChange(ctx, by, &d, &ReportChange{Query: &query}, true)
	if err != nil {
		return err
	}
	_, err = kind.Put(ctx, s.o.Group, by, name, d.Record, d.Revision)
	return err
}

// RewriteQuery applies rewrite to the search filter in a query. The other parameters keep their order and spelling.
func RewriteQuery(query string, rewrite func(filter string) string) string {
	pairs := strings.Split(query, "&")
	for i, pair := range pairs {
		if filter := FilterOf(pair); filter != "" {
			if rewritten := rewrite(filter); rewritten != filter {
				pairs[i] = filterParameter + "=" + EscapeValue(rewritten)
			}
		}
	}
	return strings.Join(pairs, "&")
}

var valueEscapes = strings.NewReplacer("%", "%25", "&", "%26", "+", "%2B", ";", "%3B")

// EscapeValue escapes a parameter's value for the query of a report. Unlike url.QueryEscape, it changes only the
// characters that have a meaning in a query, so that people can still read and edit the result.
func EscapeValue(value string) string { return valueEscapes.Replace(value) }
