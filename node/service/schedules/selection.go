package schedules

import (
	"context"
	"errors"
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/selections"
)

// savedGroup is how a schedule of format level 8 stores a group that must still exist for it to run.
type savedGroup struct {
	ID      ids.Object `json:"id,string"`
	Created int64      `json:"created"` // Unix milliseconds
	Path    string     `json:"path"`
}

// selection returns the schedule's filter or group with its bindings.
func (r *record) selection() search.Selection {
	s := r.Selections.Of(r.Filter, search.Act)
	if r.Group != "" {
		id, _ := ids.ParseObject(r.Group) // parse rejects an invalid ID
		s = r.Selections.Of(search.GroupText(id), search.Act)
		s.MayBeDynamic = true
	}
	if len(r.Groups) > 0 {
		s.Groups = search.BoundGroups{}
		for _, g := range r.Groups {
			s.Groups[""] = append(s.Groups[""], search.GroupRef{ID: g.ID, Created: g.Created, Name: g.Path})
		}
	}
	return s
}

func (r *record) setBinding(b selections.Binding) {
	r.Selections = b.Selections
	r.Groups = nil
}

// bind binds the selection of a schedule that is being saved in place of the record before. The result isSame is true if the
// schedule will send to no other devices. One that has lost a group can be saved, and stays blocked until that group exists.
func (r *record) bind(names *selections.Binder, before *record) (isSame bool, err error) {
	earlier := before.selection()
	wanted := r.selection()
	binding, err := names.Bind(search.Selections{earlier}, wanted)
	if err != nil {
		return false, err
	}
	r.setBinding(binding)
	err = names.Check(r.selection())
	isSame = wanted.Text == earlier.Text || wanted.Text == names.Show(earlier)
	if isSame && errors.Is(err, api.ErrUnprocessable) {
		r.Filter = before.Filter
		r.Selections = before.Selections
		r.Groups = before.Groups
		return true, nil
	}
	if err == nil && !isSame {
		err = names.CheckEach(r.selection())
	}
	return isSame && names.Check(earlier) == nil && names.Show(r.selection()) == names.Show(earlier), err
}

// saveGroups records the groups that a schedule names, as long as the format level does not let it store its bindings.
func (r *record) saveGroups(ctx context.Context, names *selections.Binder, jobs *campaigns.Store) error {
	tree, err := names.TreeFor(r.selection())
	if err != nil {
		return err
	}
	bound := tree.Renew(r.selection(), nil).Groups
	for _, name := range slices.Sorted(maps.Keys(bound)) {
		for _, ref := range bound[name] {
			m, err := jobs.ReadGroup(ctx, ref.ID) // a node of the last release lists its groups without their creation times
			if err != nil {
				return err
			}
			r.Groups = append(r.Groups, savedGroup{ref.ID, m.Created.UnixMilli(), tree.Path(ref.ID)})
		}
	}
	return nil
}

// shown returns the definition with the current names of its groups.
func (r *record) shown(names *selections.Binder) Definition {
	d := r.Definition
	if d.Filter != "" {
		d.Filter = names.Show(r.selection())
	}
	return d
}

// groupObstacle says why a missing group keeps a schedule from running.
func groupObstacle(names *selections.Binder, r *record) (string, error) {
	obstacle, err := asObstacle(names.Check(r.selection()))
	if obstacle != "" {
		obstacle += " Check which devices the schedule selects, and save it again."
	}
	return obstacle, err
}

// groupPath returns the current path of a schedule's group, or the last known one if the group is gone or cannot be read.
func groupPath(names *selections.Binder, r *record) string {
	s := r.selection()
	tree, _ := names.TreeFor(s)
	for _, refs := range s.Groups {
		if len(refs) > 0 && !tree.Exists(refs[0]) {
			return refs[0].Name
		}
	}
	id, _ := ids.ParseObject(r.Group)
	return tree.Path(id)
}
