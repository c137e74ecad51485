// Package groupedit changes device groups through the API, for the web interface and the command line. It finds
// the group that a user names, and translates a rename, a move or a removal into requests to the inventory routes.
//
// A change can consist of several requests, so it is not atomic. The requests are ordered so that an interrupted
// change loses nothing, and can be repeated.
package groupedit

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/search"
	"dormouse/node/client"
	"dormouse/node/service/groups"
)

// maxNamedGroups limits the groups that the error about an ambiguous name lists.
const maxNamedGroups = 5

// Tree holds the rows of all groups that the caller may see, without counts. A group has one row for each of its
// parents.
type Tree []groups.TableRow

// Load reads all groups from the API.
func Load(ctx context.Context, c *client.Client) (t Tree, err error) {
	query := url.Values{"depth": {"all"}, "withCounts": {"false"}, "pageSize": {strconv.Itoa(platform.MaxPageSize)}}
	for row, err := range client.List[groups.TableRow](ctx, c, groups.TablePath, "groups", query) {
		if err != nil {
			return nil, err
		}
		t = append(t, row)
	}
	return t, nil
}

// rejection returns an error that pages and commands show like one from the API.
func rejection(status int, format string, args ...any) error {
	message := fmt.Sprintf(format, args...)
	body := platform.Encode(platform.Fault{Error: "inventory/" + http.StatusText(status), Message: message})
	return &client.Error{Status: status, Message: message, Body: string(body)}
}

// Find returns the group that a user has named. The text is a group's full path or its ID, or else the end of a
// path, such as the name alone. Spaces around names do not matter, and case matters only if it tells two groups
// apart. The error has the status 404 if no group matches, and 422 if several match.
func (t Tree) Find(text string) (groups.Location, error) {
	wanted := normalizePath(text)
	for _, matches := range []func(path, id string) bool{
		func(path, _ string) bool { return path == wanted },
		func(_, id string) bool { return id == wanted },
		func(path, _ string) bool { return strings.HasSuffix(path, "/"+wanted) },
		func(path, _ string) bool { return strings.EqualFold(path, wanted) },
		func(path, _ string) bool {
			return strings.HasSuffix(strings.ToLower(path), "/"+strings.ToLower(wanted))
		},
	} {
		var found []groups.Location
		seen := map[string]bool{}
		for _, row := range t {
			if wanted != "" && !seen[row.ID] && matches(normalizePath(row.Path), row.ID) {
				found = append(found, row.Location)
				seen[row.ID] = true
			}
		}
		if len(found) == 1 {
			return found[0], nil
		} else if len(found) > 1 {
			return groups.Location{}, ambiguous(text, found)
		}
	}
	return groups.Location{}, rejection(http.StatusNotFound, "There is no group “%.100s”.", text)
}

// Lookup is like Find, but asks the server about a text that names no group, because it may name a dynamic group.
func (t Tree) Lookup(ctx context.Context, c *client.Client, text string) (groups.Location, error) {
	group, err := t.Find(text)
	if client.StatusCode(err) != http.StatusNotFound {
		return group, err
	}
	return group, cmp.Or(RejectDynamic(ctx, c, text), err)
}

// RejectDynamic returns the server's explanation if a text names a dynamic group, and nil in all other cases.
func RejectDynamic(ctx context.Context, c *client.Client, text string) error {
	query := url.Values{"q": {"group:" + search.Quote(text)}, "pageSize": {"1"}}
	err := Request{Method: http.MethodGet, Path: platform.DevicesPath + "?" + query.Encode()}.send(ctx, c)
	if client.StatusCode(err) != http.StatusUnprocessableEntity {
		return nil
	}
	return err
}

func normalizePath(path string) string { return strings.Join(provision.GroupNames(path), "/") }

func ambiguous(text string, found []groups.Location) error {
	var choices []string
	for _, g := range found[:min(len(found), maxNamedGroups)] {
		choices = append(choices, fmt.Sprintf("%s (ID %s)", g.Path, g.ID))
	}
	return rejection(http.StatusUnprocessableEntity, "%d groups match “%.100s”. Specify the full path or the ID: %s.",
		len(found), text, strings.Join(choices, ", "))
}

// ByID returns the group with the given ID, or an error with the status 404.
func (t Tree) ByID(id string) (groups.Location, error) {
	if at := slices.IndexFunc(t, func(r groups.TableRow) bool { return r.ID == id }); at >= 0 {
		return t[at].Location, nil
	}
	return groups.Location{}, rejection(http.StatusNotFound, "There is no device group with ID %.40q.", id)
}

// Parents returns the IDs of the groups directly above a group. For a topmost group, it returns one empty string.
func (t Tree) Parents(id string) (parents []string) {
	for _, row := range t {
		if row.ID == id {
			parents = append(parents, row.ParentID)
		}
	}
	return parents
}

// WithSubgroups returns the set of the IDs of a group and of all groups below it.
func (t Tree) WithSubgroups(id string) map[string]bool {
	below := map[string]bool{id: true}
	for size := 0; size < len(below); { // a group with several parents can precede one of them
		size = len(below)
		for _, row := range t {
			if below[row.ParentID] {
				below[row.ID] = true
			}
		}
	}
	return below
}

// height returns the number of levels that a group and its subgroups take, up to groups.MaxPathNames.
func (t Tree) height(id string) (levels int) {
	for level := map[string]bool{id: true}; len(level) > 0 && levels < groups.MaxPathNames; levels++ {
		below := map[string]bool{}
		for _, row := range t {
			if level[row.ParentID] {
				below[row.ID] = true
			}
		}
		level = below
	}
	return levels
}
