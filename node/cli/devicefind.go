package cli

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/view"
)

// deviceSearch holds the flags of `dormouse devices find`.
type deviceSearch struct {
	selected selection
	columns  string
	json     bool
}

const deviceSearchHelp = `The WORD arguments form a search filter, with the same syntax as in the web interface. Examples are state:late,
attr.customer:0047*, battery:<10, signal:<-100, sort:-alarms and sort:/3303/0/5700; docs/search.md describes the full syntax.
Put the filter in quotes. If it begins with a dash, put -- before it. By default, the devices are sorted by name.`

func (s *deviceSearch) flags(f *flagSet) {
	s.selected.flags(f)
	f.StringVar(&s.columns, "columns", "state,seen", "the comma-separated `COLUMNS` to print after the name, endpoint and ID: "+
		strings.Join(view.Columns(view.StandardColumns).Names(), ", ")+", attributes such as attr.address, or resource paths such as /3303/0/5700")
	f.BoolVar(&s.json, "json", false, "print each device as a line of JSON")
}

// find prints all devices that match the search filter in the arguments. They are sorted as the filter
// specifies, and by name by default.
func (s *deviceSearch) find(p *people) error {
	filter, _, err := s.selected.review(p)
	if err != nil {
		return err
	}
	parsed, err := search.Parse(strings.TrimSpace(filter + " " + strings.Join(p.arguments, " ")))
	if err != nil {
		return wrong("the search filter is too long: it may have at most %d terms, %d resource paths "+
			"and %d bytes", search.MaxWords, search.MaxResources, search.MaxLength)
	}
	if len(parsed.Unknown) > 0 {
		return wrong("%s", parsed.Unknown[0].Text)
	}
	if !parsed.Sorted {
		parsed.Order = search.Name
	}
	list, err := view.ParseColumns(s.columns)
	if err != nil {
		return wrong("%s", err)
	}
	list = list.WithSearch(&parsed)
	out := columns{out: p.Out}
	printRow := func(d *api.FoundDevice, cell func(view.Field) string) error {
		var cells []string
		for _, field := range list.Fields(d) {
			cells = append(cells, cell(field))
		}
		return out.row(cells...)
	}
	if !s.json {
		err = printRow(&api.FoundDevice{}, func(f view.Field) string { return strings.ToUpper(f.Header) })
	}

	unreadNote := ""
	var notes []string
	if len(parsed.Doubtful) > 0 && err == nil { // the list's requests have these terms in quotes
		var found api.Found
		err = p.fetch(platform.DevicesPath, url.Values{"q": {strings.Join(p.arguments, " ")}, "pageSize": {"1"}}, &found)
		notes = notesOf(&found)
	}
	fetch := func(path string, query url.Values, result any) error {
		err := p.fetch(path, query, result)
		if page, isPage := result.(*api.Found); isPage {
			unreadNote = page.UnreadNote()
			notes = append(notes, notesOf(page)...)
		}
		return err
	}
	for d, listErr := range list.All(context.Background(), fetch, parsed) {
		if err = errors.Join(err, listErr); err != nil {
			break
		}
		if s.json {
			err = json.NewEncoder(p.Out).Encode(d)
		} else {
			err = printRow(d, func(f view.Field) string { return orNone(f.Text) })
		}
	}
	err = out.end(err)
	if unreadNote != "" {
		notes = append(notes, unreadNote)
	}
	p.printWarnings(slices.Compact(slices.Sorted(slices.Values(notes))))
	return err
}

// notesOf returns the server's explanations of the terms that it could not evaluate as they were meant.
func notesOf(page *api.Found) (notes []string) {
	for _, u := range page.Unknown {
		notes = append(notes, u.Text)
	}
	return notes
}
