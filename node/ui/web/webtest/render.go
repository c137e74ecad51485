package webtest

import (
	"html/template"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"dormouse/node/ui/web"
)

// templateDirs returns the directories with the shared templates and with those of the package under test. It
// reads them from the source tree, in which a test runs in the directory of its package.
func templateDirs() (dirs []fs.FS) {
	here, _ := os.Getwd() // without a working directory, no template is found and the test fails
	ui := here[:strings.LastIndex(here, "/node/ui")] + "/node/ui"
	shared, _ := filepath.Glob(ui + "/parts/*/*.html") // both patterns are valid
	own, _ := filepath.Glob("*.html")
	var names []string
	for _, file := range slices.Concat(shared, own) {
		names = append(names, filepath.Dir(file))
	}
	for _, name := range slices.Compact(names) {
		dirs = append(dirs, os.DirFS(name))
	}
	return dirs
}

var templates = sync.OnceValue(func() *template.Template { return web.ParseTemplates(templateDirs()...) })

// NewSite returns a site that can render the pages of the package under test. Its menus are empty.
func NewSite(o web.Options) *web.Site {
	return &web.Site{Options: o, Catalog: web.NewCatalog(nil, templateDirs(), nil)}
}

// Render executes a template with data as its argument.
func Render(w io.Writer, name string, data any) error {
	return templates().ExecuteTemplate(w, name, data)
}

// RenderPage executes the template of a whole page, which sees data as .Page.
func RenderPage(w io.Writer, name string, data any) error {
	return Render(w, name, web.NewFrame(templates(), data))
}

// RenderPart executes a template that pages call with ($.With data), and that sees data as .Of.
func RenderPart(w io.Writer, name string, data any) error {
	return Render(w, name, web.NewFrame(templates(), nil).With(data))
}
