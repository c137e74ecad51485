package configfiles

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"
	"golang.org/x/sync/errgroup"

	"dormouse/node/api"
	"dormouse/node/client"
	"dormouse/node/service/dataout/subscriptions"
)

// verb returns what the change does. Appending a d gives the past tense.
func (c *change) verb() string {
	switch {
	case c.stored == nil:
		return "create"
	case c.wanted == nil:
		return "remove"
	}
	return "change"
}

// Diff returns the changes as a unified diff of the canonical files, with a heading for each item.
func (p *Plan) Diff() string {
	var out strings.Builder
	for _, c := range p.changes {
		it := c.item()
		fmt.Fprintf(&out, "# %s %s\n", c.verb(), it)
		if it.loss != "" {
			fmt.Fprintf(&out, "# DATA LOSS: %s. This needs --allow-data-loss.\n", it.loss)
		}
		file := cmp.Or(it.file, it.kind.fileNames([]string{it.name})[0]+".yaml")
		base := strings.TrimSuffix(file, path.Ext(file))
		before, attachedBefore := c.stored.render(base)
		after, attachedAfter := c.wanted.render(base)
		lines := it.redact(p.diffFile(file, before, after)) +
			p.diffFile(cmp.Or(it.attached, base+it.kind.attachment.extension), attachedBefore, attachedAfter)
		if c.stored != nil && (it.secretsDiffer || lines == "" && len(c.stored.refs.literal) == 0) {
			out.WriteString("# A secret differs from the stored one.\n")
		}
		out.WriteString(lines)
	}
	return out.String()
}

func (p *Plan) diffFile(file string, before, after []byte) string {
	_, lines, _ := strings.Cut(string(diff.Diff("server", before, p.s.pathOf(file), after)), "\n") // the first line repeats the names
	return lines
}

// Apply makes the changes, and writes a line to out for each. It returns [Problems] and changes nothing if the user
// lacks a permission, if the tenant lacks room, or if data would be lost and allowLoss is false.
func (p *Plan) Apply(out io.Writer, allowLoss bool) error {
	accepted := acceptLosses(p.changes, allowLoss)
	if err := p.s.failure(p.checkAllowed(accepted)); err != nil {
		return err
	}
	for done := 0; done < len(p.changes); {
		step := p.s.nextStep(p.changes[done:], accepted)
		c, err := step[0], p.s.makeStep(step, accepted)
		mustReplan := errors.Is(err, errOutdated) && p.replans < maxReplans
		if err != nil && !mustReplan {
			what := c.verb() + " the " + c.item().String()
			if len(step) > 1 && c.wanted == nil {
				what = "remove the " + c.item().kind.name
			} else if len(step) > 1 {
				what = "save the " + c.item().kind.name
			}
			return fmt.Errorf("cannot %s: %s. %d of %d changes are complete; run the command again to make the others",
				what, strings.TrimSuffix(c.item().redact(err.Error()), "."), done, len(p.changes))
		}
		for _, c := range step {
			fmt.Fprintf(out, "%sd %s\n", c.verb(), c.item())
		}
		done += len(step)
		if mustReplan {
			if err := p.replan(done, accepted); err != nil { // not as Problems, which imply that nothing has changed
				return fmt.Errorf("%d changes are complete, but the others cannot be made: %v", done, err)
			}
		}
	}
	return nil
}

// errOutdated says that a step has succeeded, but has had an effect that the rest of the plan does not expect.
var errOutdated = errors.New("the server has changed in an unexpected way")

const maxReplans = 3

// replan compares the folder with the server again, and replaces the changes that are not done yet.
func (p *Plan) replan(done int, accepted acceptedLosses) error {
	rest, err := NewPlan(p.s.ctx, p.s.Options, p.prune)
	if err != nil {
		return err
	}
	p.s = rest.s
	p.changes = append(p.changes[:done], rest.changes...)
	p.Unchanged = max(rest.Unchanged-done, 0)
	p.replans++
	return p.s.failure(rest.checkAllowed(accepted))
}

// nextStep returns the first change, and those that are made together with it.
func (s *session) nextStep(changes []*change, accepted acceptedLosses) []*change {
	k := changes[0].item().kind
	if changes[0].wanted == nil && k.independentRemovals != nil {
		return s.permittedRemovals(changes[:max(1, k.independentRemovals(s, changes))], accepted)
	}
	n := 0
	for k.saveMany != nil && n < len(changes) && changes[n].wanted != nil && changes[n].wanted.kind == k {
		if n > 0 && k.fitsStep != nil && !k.fitsStep(changes[:n], changes[n]) {
			break
		}
		n++
	}
	return changes[:max(n, 1)]
}

// permittedRemovals shortens a step to the removals that pass their check. A removal that fails the check thus becomes a
// step of its own, which checks it again and reports the reason.
func (s *session) permittedRemovals(step []*change, accepted acceptedLosses) []*change {
	if len(step) == 1 {
		return step
	}
	for i, c := range step {
		if s.recheckRemoval(c, accepted) != nil {
			return step[:max(i, 1)]
		}
	}
	return step
}

func (p *Plan) checkAllowed(accepted acceptedLosses) error {
	for _, k := range kinds() {
		changes := p.changesOf(k)
		if len(changes) == 0 {
			continue
		}
		added, _, _ := count(changes)
		if _, err := p.s.check(api.ConfigRequest{Kind: k.name, Added: added}); isFatal(err) {
			return err
		} else if err != nil {
			p.s.problems = append(p.s.problems, fmt.Sprintf("%s: %v", p.s.pathOf(k.name), err))
		}
	}
	for _, c := range p.changes {
		if it := c.item(); it.loss != "" && !accepted.covers(c) {
			message := fmt.Sprintf("to %s the %s, %s, because %s", c.verb(), it, accepted.remedy(), it.loss)
			p.s.problems = append(p.s.problems, p.s.pathOf(cmp.Or(it.file, it.kind.name))+": "+message)
		}
	}
	return nil
}

func (s *session) makeStep(step []*change, accepted acceptedLosses) error {
	if slices.ContainsFunc(step, accepted.covers) {
		defer func(unconfirmed context.Context) { s.ctx = unconfirmed }(s.ctx)
		s.ctx = client.Confirm(s.ctx, api.ExpireData, api.DiscardPayloads, subscriptions.DiscardMessages)
	}
	k := step[0].item().kind
	wanted := step[0].wanted
	stored := step[0].stored
	if wanted == nil && len(step) > 1 { // nextStep has checked them
		var requests errgroup.Group
		for _, c := range step {
			requests.Go(func() error { return k.remove(s, c.stored) })
		}
		return requests.Wait()
	}
	if wanted == nil {
		return s.remove(step[0], accepted)
	}
	for _, c := range step {
		if _, err := s.translate(k, c.wanted.request, toIDs); err != nil {
			return err
		}
	}
	switch {
	case k.saveMany != nil:
		return k.saveMany(s, step)
	case k.save != nil:
		return k.save(s, wanted, stored)
	case stored == nil:
		return s.save(http.MethodPost, k.path, wanted)
	}
	return s.save(http.MethodPut, k.pathOf(wanted.name), wanted)
}

// recheckRemoval checks a removal just before it is made, because devices and data may have arrived since the planning.
func (s *session) recheckRemoval(c *change, accepted acceptedLosses) error {
	switch reason, err := s.reasonToKeep(c.stored); {
	case err != nil:
		return err
	case reason != "":
		return errors.New(reason)
	case c.stored.loss != "" && !accepted.covers(c):
		return fmt.Errorf("that now loses data, because %s; %s", c.stored.loss, accepted.remedy())
	}
	return nil
}

func (s *session) remove(c *change, accepted acceptedLosses) error {
	stored := c.stored
	if err := s.recheckRemoval(c, accepted); err != nil {
		return err
	}
	if stored.kind.remove != nil {
		return stored.kind.remove(s, stored)
	}
	return s.send(http.MethodDelete, stored.kind.pathOf(stored.name), nil)
}
