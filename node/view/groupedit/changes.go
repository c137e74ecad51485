package groupedit

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/client"
	"dormouse/node/service/groups"
)

// Request is one request to the API.
type Request struct {
	Method, Path string
	Body         any            // nil if the request has no body
	undo         *Request       // reverses the request; may be nil
	plan         api.ConfigPlan // what the request does to the tree and its members
}

// Send sends requests one after another, and stops at the first error. It combines the requests for the members of a
// group. If the server rejects a request because of a conflict,
// Send reverses the earlier requests that only prepared it.
func Send(ctx context.Context, c *client.Client, requests ...Request) error {
	requests = combine(requests)
	for i, r := range requests {
		if err := r.send(ctx, c); err != nil {
			for _, done := range requests[:i] {
				if done.undo != nil && client.StatusCode(err) == http.StatusConflict {
					_ = Send(ctx, c, *done.undo) // the conflict is what the user needs to know
				}
			}
			return err
		}
	}
	return nil
}

// combine replaces successive requests that assign members to one group, or unassign them from it, with as few requests
// as the API allows.
func combine(requests []Request) (combined []Request) {
	for len(requests) > 0 {
		n := 1
		for n < min(len(requests), platform.MaxReferences) && requests[0].canCombineWith(requests[n]) {
			n++
		}
		r := requests[0]
		if n > 1 {
			var children platform.NewChildren
			for _, one := range requests[:n] {
				children.References = append(children.References, referenceTo(one.plan.Links[0].Member.String()))
			}
			r.Path = objectPath(r.plan.Links[0].Group.String()) + "/childAssets"
			r.Body = children
		}
		combined = append(combined, r)
		requests = requests[n:]
	}
	return combined
}

func (r Request) canCombineWith(other Request) bool {
	isPlainLink := func(r Request) bool { return len(r.plan.Links) == 1 && r.undo == nil }
	return isPlainLink(r) && isPlainLink(other) && r.Method == other.Method && r.plan.Links[0].Group == other.plan.Links[0].Group
}

func referenceTo(member string) platform.ReferenceTo[platform.Source] {
	return platform.ReferenceTo[platform.Source]{Object: platform.Source{ID: member}}
}

func (r Request) send(ctx context.Context, c *client.Client) error {
	var body io.Reader
	if r.Body != nil {
		text, err := json.Marshal(r.Body)
		if err != nil {
			return err
		}
		body = bytes.NewReader(text)
	}
	response, err := c.Send(ctx, r.Method, r.Path, http.Header{api.PreviewedHeader: {"true"}}, body)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body) // so that the connection can be used again
	return err
}

func objectPath(id string) string { return platform.ObjectsPath + "/" + id }

// Assign returns the request that adds a device or a subgroup to a group.
func Assign(group, member string) Request {
	return Request{Method: http.MethodPost, Path: objectPath(group) + "/childAssets", Body: referenceTo(member), plan: linkPlan(group, member, false)}
}

// Unassign returns the request that takes a device or a subgroup out of a group.
func Unassign(group, member string) Request {
	return Request{Method: http.MethodDelete, Path: objectPath(group) + "/childAssets/" + member, plan: linkPlan(group, member, true)}
}

func setType(group, groupType string) Request {
	return Request{Method: http.MethodPut, Path: objectPath(group), Body: platform.ObjectChangeJSON{Type: &groupType}}
}

// CheckName returns an error if a text cannot be the name of a group, because no path could contain it.
func CheckName(name string) error {
	if provision.GroupName(name) == "" || strings.Contains(name, "/") {
		return rejection(http.StatusUnprocessableEntity, "The name of a group must not be empty or contain a slash.")
	}
	return nil
}

// checkNameIsFree returns an error if the parent has a subgroup with the name, other than the group itself. An empty
// parent stands for the top of the tree. Two such groups would have the same path.
func (t Tree) checkNameIsFree(parent, group, name string) error {
	for _, row := range t {
		if row.ParentID == parent && row.ID != group && groups.NameKey(row.Name) == groups.NameKey(name) {
			return rejection(http.StatusConflict, "The group “%s” already exists, and two groups cannot have the same path, "+
				"even in another letter case.",
				row.Path)
		}
	}
	return nil
}

// Rename returns the requests that give a group a new name.
func (t Tree) Rename(group groups.Location, name string) ([]Request, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	for _, parent := range t.Parents(group.ID) {
		if err := t.checkNameIsFree(parent, group.ID, name); err != nil {
			return nil, err
		}
	}
	change := platform.ObjectChangeJSON{Name: new(provision.GroupName(name))}
	return []Request{{Method: http.MethodPut, Path: objectPath(group.ID), Body: change}}, nil
}

// Move returns the requests that make the given parent the only group directly above a group. The zero parent
// stands for the top of the tree. The group joins its new parent before it leaves the old ones, so its devices never
// leave a group that is above both places.
//
// Move rejects a parent that would close a cycle. The server checks this again when it adds the group to the parent,
// which covers a concurrent change.
func (t Tree) Move(group, parent groups.Location) (requests []Request, err error) {
	if t.WithSubgroups(group.ID)[parent.ID] {
		return nil, rejection(http.StatusConflict,
			"The group “%s” cannot be moved into itself or into one of its subgroups.", group.Path)
	}
	if err := t.checkNameIsFree(parent.ID, group.ID, group.Name); err != nil {
		return nil, err
	}
	if depth := strings.Count(parent.Path, "/") + 1; parent.ID != "" && depth > strings.Count(group.Path, "/") &&
		depth+t.height(group.ID) > groups.MaxPathNames {
		return nil, rejection(http.StatusUnprocessableEntity, "The group “%s” cannot be moved there, because a path "+
			"would then have more than %d names.", group.Path, groups.MaxPathNames)
	}
	retype := setType(group.ID, typeBelow(parent.ID))
	retype.undo = new(setType(group.ID, typeBelow(cmp.Or(t.Parents(group.ID)...))))
	if parent.ID != "" {
		assign := Assign(parent.ID, group.ID)
		if !slices.Contains(t.Parents(group.ID), parent.ID) {
			assign.undo = new(Unassign(parent.ID, group.ID))
		}
		requests = append(requests, assign)
	}
	requests = append(requests, retype)
	for _, old := range t.Parents(group.ID) {
		if old != "" && old != parent.ID {
			requests = append(requests, Unassign(old, group.ID))
		}
	}
	return requests, nil
}

// typeBelow returns the type of a group with the given parent, which is empty for a topmost group.
func typeBelow(parent string) string {
	if parent == "" {
		return groups.TopType
	}
	return groups.SubgroupType
}

// Remove returns the requests that delete a group but keep its devices and subgroups. A subgroup without another
// parent becomes a topmost group, so Remove returns an error if another topmost group has that subgroup's name.
func (t Tree) Remove(group groups.Location) (requests []Request, err error) {
	for _, row := range t {
		if row.ParentID == group.ID && len(t.Parents(row.ID)) == 1 {
			if t.checkNameIsFree("", group.ID, row.Name) != nil {
				return nil, rejection(http.StatusConflict, "The group “%s” cannot be removed, because its subgroup “%s” "+
					"would move to the top level, where a group with that name already exists. Rename or move the "+
					"subgroup first.", group.Path, row.Name)
			}
			promote := setType(row.ID, groups.TopType)
			promote.undo = new(setType(row.ID, groups.SubgroupType))
			requests = append(requests, promote)
		}
	}
	return append(requests, Request{Method: http.MethodDelete, Path: objectPath(group.ID) + "?cascade=false", plan: removalPlan(group.ID)}), nil
}
