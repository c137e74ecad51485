package ui

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"dormouse/node/ui/web"
)

// Root is the path prefix of all pages.
const Root = web.Root

// Options holds what the pages need from the node.
type Options = web.Options

// Addresses holds the URIs at which devices reach the node.
type Addresses = web.Addresses

// New returns the handler of all pages. Their event streams end when ctx ends.
func New(ctx context.Context, o Options) http.Handler {
	return web.NewHandler(ctx, o, allPages())
}

// Patterns returns the patterns of all pages below Root, in the syntax of http.ServeMux.
func Patterns() []string { return slices.Sorted(maps.Keys(allPages().Pages)) }

// Forms returns the actions of the pages that accept forms, by the patterns of these pages.
func Forms() map[string][]string {
	forms := map[string][]string{}
	for pattern, page := range allPages().Pages {
		if len(page.Actions) > 0 {
			forms[pattern] = slices.Sorted(maps.Keys(page.Actions))
		}
	}
	return forms
}
