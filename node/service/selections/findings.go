package selections

import (
	"context"
	"errors"
	"time"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// Finding is a reason to check a stored selection. Exactly one of Stop, Ambiguous and Old is set.
type Finding struct {
	Tenant string
	Title  string // see Item.Title

	Stop           string // a sentence that says why the selection has stopped
	Ambiguous      string // a name that stands for several groups
	Old, Successor string // the endpoint names of a replacement that the selection does not follow
}

// Examine returns the findings about a tenant's items, except for those of passive uses.
func (r *Registry) Examine(ctx context.Context, tenant string) (findings []Finding, err error) {
	items, err := r.Items(ctx, tenant, func(u *Use) bool { return !u.IsPassive })
	binders := r.newBinders(ctx, tenant)
	for _, it := range items {
		b := binders.of(&it)
		for _, s := range it.Selections {
			about := Finding{Tenant: tenant, Title: it.Title()}
			ofGroups, groupErr := b.examineGroups(about, s)
			ofDevices, deviceErr := b.examineDevices(about, s)
			findings = append(append(findings, ofGroups...), ofDevices...)
			err = errors.Join(err, groupErr, deviceErr)
		}
	}
	return findings, err
}

func (b *Binder) examineGroups(about Finding, s search.Selection) (findings []Finding, err error) {
	tree, err := b.TreeFor(s)
	if err != nil {
		return nil, err
	}
	parsed := s.Search()
	stop := tree.Check(&parsed)
	if stop != nil {
		_, about.Stop = api.Judge(stop)
		return []Finding{about}, nil
	}
	for _, w := range parsed.GroupTerms() {
		sparesNamesakes := s.Mode != search.Watch && s.Mode.Spares(&w)
		for _, v := range w.Values {
			if !v.Open && !sparesNamesakes && len(tree.Meaning(&parsed, &w, &v)) > 1 {
				about.Ambiguous = v.Text
				findings = append(findings, about)
			}
		}
	}
	return findings, nil
}

func (b *Binder) examineDevices(about Finding, s search.Selection) (findings []Finding, err error) {
	fleet, err := b.fleet()
	if err != nil {
		return nil, err
	}
	term := s.Search()
	for _, w := range s.Search().Words {
		term.Words = []search.Word{{Key: w.Key, Values: w.Values}}
		for _, v := range w.Values {
			if v.Open || !w.Key.IsName() {
				continue
			}
			about.Old, about.Successor, err = fleet.UnfollowedReplacement(b.ctx, v.Text)
			if err != nil {
				return findings, err
			}
			if about.Old != "" && !term.Match(&search.Device{Endpoint: about.Successor}, nil, time.Time{}) {
				findings = append(findings, about)
			}
		}
	}
	return findings, nil
}
