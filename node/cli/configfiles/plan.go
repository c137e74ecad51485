package configfiles

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"

	"dormouse/node/api"
)

// Plan holds the changes that make a server match a folder, in the order in which they can be made.
type Plan struct {
	Unchanged int // the number of items that already match

	s       *session
	changes []*change
	prune   bool
	replans int
}

// change creates an item if stored is nil, removes an item if wanted is nil, and otherwise replaces an item.
type change struct{ wanted, stored *item }

func (c *change) item() *item { return cmp.Or(c.wanted, c.stored) }

// NewPlan validates the folder and compares it with the server, which it does not change. If prune is true, the plan
// also removes the items that have no file. Faults in the files are returned as [Problems].
func NewPlan(ctx context.Context, o Options, prune bool) (*Plan, error) {
	s := newSession(ctx, o)
	root, err := os.OpenRoot(o.Dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	wanted, err := s.readFolder(root.FS())
	if err = s.failure(err); err != nil {
		return nil, err
	}
	p := &Plan{s: s, prune: prune}
	for _, k := range kinds() {
		err := s.load(k)
		if statusOf(err) == http.StatusForbidden && !k.basic && !prune && len(wanted[k]) == 0 {
			continue
		}
		if err == nil {
			err = p.planSaves(k, wanted[k])
		}
		if err != nil {
			return nil, err
		}
	}
	switch surplus := s.listSurplus(); {
	case len(s.problems) > 0:
		return nil, s.problems
	case len(wanted) == 0 && len(surplus) > 0:
		return nil, fmt.Errorf("the folder %s has no configuration files", o.Dir)
	case len(wanted) == 0:
		s.notef("The folder %s has no configuration files.", o.Dir)
	case prune:
		err = p.planRemovals(surplus)
	case len(surplus) > 0:
		s.notef("The server has items without a file (%d), such as the %s. Only --prune removes them.", len(surplus), surplus[0])
	}
	for _, k := range kinds() {
		if changes := p.changesOf(k); err == nil && k.review != nil && len(changes) > 0 {
			err = k.review(s, changes)
		}
	}
	err = s.failure(err)
	if err != nil {
		return p, err
	}
	orderRetention(p.changes)
	return p, s.reviewEffects(p.changes)
}

// failure returns err, or else the problems that have been recorded, or else nil.
func (s *session) failure(err error) error {
	if err == nil && len(s.problems) > 0 {
		return s.problems
	}
	return err
}

func (p *Plan) changesOf(k *kind) []*change {
	return slices.DeleteFunc(slices.Clone(p.changes), func(c *change) bool { return c.item().kind != k })
}

func (p *Plan) planSaves(k *kind, wanted []*item) error {
	if k.arrange != nil {
		wanted = k.arrange(p.s, wanted)
	}
	p.s.remaining[k.name] = wanted
	for _, it := range wanted {
		stored := p.s.stored[k.name][it.name]
		switch differs, err := p.s.compare(it, stored); {
		case isFatal(err):
			return err
		case err != nil:
			p.s.report(it, err)
		case differs:
			p.changes = append(p.changes, &change{it, stored})
			if k.name == api.ConfigGroups {
				p.s.groups.addToPlan(&p.s.groups.planned, &change{it, stored})
			}
		default:
			p.Unchanged++
		}
	}
	return nil
}

// compare validates the item of a file, and reports whether it differs from the stored item, which may be nil.
func (s *session) compare(it, stored *item) (differs bool, err error) {
	k := it.kind
	ignoresPause := it.get("paused") == nil // a pause is status, unless the file specifies it
	if ignoresPause && stored.get("paused") == true {
		delete(stored.body, "paused")
		s.notef("The %s stays paused. To resume it, write \"paused: false\" in %s.", it, s.pathOf(it.file))
	}
	// An exact copy is not validated, so an item that has become invalid on the server does not block the others.
	if it.matches(stored) && (k.hide == nil || !strings.Contains(string(it.text), "${")) {
		it.refs = stored.refs
		return false, nil
	}
	typed := map[fieldText]string{}
	it.refs, err = (&translator{s: s, to: toIDs, stored: stored, typed: typed}).translate(k, it.body)
	if err == nil && k.prepare != nil {
		err = k.prepare(s, it, stored)
	}
	if err != nil {
		return false, err
	}
	if ignoresPause {
		delete(it.body, "paused")
	}
	if it.request == nil {
		it.request = toObject(it.body)
	}
	// New groups have only provisional IDs so far. The request has the file's spelling, so that the server goes on knowing it.
	_, bodyErr := s.translate(k, it.body, toNames)
	_, requestErr := (&translator{s: s, to: toNames, typed: typed}).translate(k, it.request)
	if err := cmp.Or(bodyErr, requestErr); err != nil {
		return false, err
	}
	if stored == nil && it.isEmpty || it.matches(stored) && !it.secretsDiffer {
		return false, nil
	}
	s.noteChange(it, stored)
	return true, s.checkReferences(it)
}

// matches reports whether the item of a file says the same as the stored item, which may be nil.
func (it *item) matches(stored *item) bool {
	return stored != nil && equal(it.body, stored.body) && len(stored.refs.literal) == 0
}

// noteChange points out what a person should know before an item is saved.
func (s *session) noteChange(it, stored *item) {
	for _, remark := range it.remarks {
		s.notef("%s: %s", s.pathOf(it.attached), remark)
	}
	for _, id := range it.refs.groups {
		if path := s.groups.paths[id]; stored != nil && s.stored["groups"][path] == nil {
			s.notef("The %s changes to the new group %s, which has no devices yet.", it, path)
		}
	}
}

// listSurplus returns the server's items that have no file. Each comes before the items to which it can refer.
func (s *session) listSurplus() (surplus []*item) {
	for _, k := range kinds() {
		hasFile := map[string]bool{}
		for _, it := range s.remaining[k.name] {
			hasFile[it.name] = true
		}
		for _, name := range sortedKeys(s.stored[k.name]) {
			if !hasFile[name] {
				surplus = append(surplus, s.stored[k.name][name])
			}
		}
	}
	slices.Reverse(surplus)
	return surplus
}

func (p *Plan) planRemovals(surplus []*item) error {
	for _, it := range surplus {
		switch reason, err := p.s.reasonToKeep(it); {
		case err != nil:
			return fmt.Errorf("cannot check the removal of the %s: %w", it, err)
		case reason != "":
			p.s.notef("The %s has no file, but is kept because %s.", it, reason)
			p.s.remaining[it.kind.name] = append(p.s.remaining[it.kind.name], it)
		default:
			p.changes = append(p.changes, &change{stored: it})
		}
	}
	return nil
}

func (s *session) reasonToKeep(stored *item) (string, error) {
	if stored.kind.checkRemoval == nil {
		return "", nil
	}
	return stored.kind.checkRemoval(s, stored)
}

// Count returns the numbers of items that the plan creates, changes and removes.
func (p *Plan) Count() (created, changed, removed int) { return count(p.changes) }

func count(changes []*change) (created, changed, removed int) {
	for _, c := range changes {
		switch {
		case c.stored == nil:
			created++
		case c.wanted == nil:
			removed++
		default:
			changed++
		}
	}
	return created, changed, removed
}
