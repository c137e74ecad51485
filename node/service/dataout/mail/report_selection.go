package mail

import (
	"cmp"
	"net/url"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/selections"
)

// filterParameter is the parameter of a report's query that holds a search filter for devices.
const filterParameter = "q"

// FilterOf returns the search filter in the query of a report.
func FilterOf(query string) string {
	values, _ := url.ParseQuery(query) // record.check has validated the query
	return values.Get(filterParameter)
}

// selectionText returns the filter that says the same as all those parameters of a query that select devices.
func selectionText(query string) string {
	values, _ := url.ParseQuery(query)
	text := values.Get(filterParameter)
	group, err := ids.ParseObject(strings.TrimSpace(cmp.Or(values.Get("group"), values.Get("parent"))))
	if err == nil {
		text += " " + search.GroupText(group)
	}
	source, err := ids.ParseObject(strings.TrimSpace(values.Get("source")))
	if err == nil {
		text += " " + search.LineText(source)
	}
	return strings.TrimSpace(text)
}

func (r *record) selection() search.Selection {
	return r.Selections.Of(selectionText(r.Query), search.Act)
}

func (r *record) setBinding(b selections.Binding) { r.Selections = b.Selections }

// shownQuery returns the report's query, in which the filter is the result of show.
func (r *record) shownQuery(show func(search.Selection) string) string {
	return RewriteQuery(r.Query, func(filter string) string { return show(r.selection().WithText(filter)) })
}

// linkedQuery returns the query with which a person can download the file that the report mails.
func (r *record) linkedQuery(names *selections.Binder) string {
	values, _ := url.ParseQuery(r.shownQuery(names.ShowForList))
	source := strings.TrimSpace(values.Get("source"))
	if source != "" && len(names.Successors(source)) > 0 {
		values.Del("source")
		values.Set(filterParameter, strings.TrimSpace(values.Get(filterParameter)+" line:"+source))
	}
	return values.Encode()
}

// bind binds the selection of a report that is being saved in place of the record before.
func (r *record) bind(names *selections.Binder, before *record) error {
	binding, err := names.Bind(search.Selections{before.selection()}, r.selection())
	r.setBinding(binding)
	return err
}

// checkGroups returns an error if the report has lost a group. Without that group, it would be a table that its recipients could
// mistake for a period without consumption, or it would include devices that it should exclude.
func checkGroups(names *selections.Binder, r *record) error {
	err := names.Check(r.selection())
	if !isUserError(err) {
		return err
	}
	_, sentence := api.Judge(err)
	return invalid("%s Check which devices the report selects, and save it again", sentence)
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
