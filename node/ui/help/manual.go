package help

import (
	"cmp"
	"html/template"
	"strings"

	"dormouse/node/ui/web"
	"dormouse/node/ui/web/manual"
)

// manualPage is a page of the manual with its table of contents.
type manualPage struct {
	Title    template.HTML // the h1
	Body     template.HTML
	Headings []manual.Heading
	IsIndex  bool
	Address  string
	Chapter  string // the title of the page's chapter
	Chapters []manual.Chapter
}

// manualSearch holds the results of a search of the manual.
type manualSearch struct {
	Typed string
	Hits  []manual.Hit
	More  bool // there may be more than these

	WithDevelopment bool // the pages for developers were searched too
}

func showManual(v *web.Visit) (web.View, error) {
	name := cmp.Or(strings.TrimSuffix(v.PathValue("page"), ".md"), manual.Index)
	found := manual.Find(name)
	if found == nil {
		return web.ShowNotFound(v)
	}
	v.SetRefreshPause(web.MaxRefreshPause)
	if typed := strings.TrimSpace(v.URL.Query().Get("q")); typed != "" {
		withDevelopment := v.URL.Query().Get("development") == "on"
		hits := manual.Search(typed, withDevelopment)
		return web.View{
			Template: "manual-hits",
			Title:    "Manual search results",
			Section:  "help",
			Data:     manualSearch{typed, hits, len(hits) == manual.MaxHits, withDevelopment},
		}, nil
	}
	title, body, _ := strings.Cut(found.HTML, "</h1>")
	// The HTML is safe, because goldmark has escaped the text.
	p := manualPage{
		Title:    template.HTML(title + "</h1>"),
		Body:     template.HTML(body),
		Headings: found.Headings,
		IsIndex:  name == manual.Index,
		Address:  manual.Address(name),
		Chapter:  manual.ChapterOf(name),
		Chapters: manual.Chapters(),
	}
	return web.View{Template: "manual", Title: found.Title, Section: "help", Data: p}, nil
}
