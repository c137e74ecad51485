package admin

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/actors/command"
	"dormouse/codec/compare"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/backend"
)

// definitionsOf returns the object definitions of the caller's tenant. They say which values are
// secrets.
func (s *site) definitionsOf(by *access.Principal) *model.Registry {
	if s.model == nil {
		return model.Core()
	}
	return s.model(by.Tenant)
}

// blankedAudit reads the audit with secrets blanked: older releases wrote commands with their
// secrets. Entries are blanked before they are searched, so that a search cannot confirm a guess.
type blankedAudit struct {
	backend.Access
	registry *model.Registry
}

func (s *site) auditOf(r *http.Request) backend.Access {
	return blankedAudit{s.access, s.definitionsOf(callerOf(r))}
}

func (a blankedAudit) Audit(by *access.Principal, before access.AuditID, limit int) ([]access.Entry, error) {
	list, err := a.Access.Audit(by, before, limit)
	for i := range list {
		e := &list[i]
		switch kind, _, _ := strings.Cut(e.Activity, "."); kind {
		case "operation", "firmware":
			e.Before, e.After = command.BlankJSON(e.Before, a.registry), command.BlankJSON(e.After, a.registry)
		case "bulkOperation", "postOperations":
			e.Before, e.After = a.blankCommands(e.Before), a.blankCommands(e.After)
		}
	}
	return list, err
}

// blankCommands blanks the secrets in the audit entry of a bulk operation or of the
// post-operations.
func (a blankedAudit) blankCommands(object json.RawMessage) json.RawMessage {
	members, err := platform.ParseFragments(object)
	if err != nil {
		return object
	}
	prototype, _ := platform.ParsePrototype(members.Get("operationPrototype")) // an entry may lack it
	for i, m := range members {
		text, _ := members.Text(m.Name)
		switch m.Name {
		case "operationPrototype":
			members[i].Raw = command.BlankJSON(m.Raw, a.registry)
		case "text":
			members[i].Raw, _ = json.Marshal(command.Blank(text, a.registry))
		case "note":
			members[i].Raw, _ = json.Marshal(command.BlankNote(text, prototype.Text, a.registry))
		case "details": // its failure reasons may repeat a secret, and no user changed them
			if details, err := platform.ParseFragments(m.Raw); err == nil {
				members[i].Raw = details.Without("failureReasons").Append(nil)
			}
		}
	}
	return members.Append(nil)
}

// readableProfile reads a profile without the values that must not be copied. An older release may
// have stored such values, or the profile is older than the definitions that exclude them.
func (s *site) readableProfile(r *http.Request, name string) (compare.Profile, error) {
	p, err := s.profiles.Get(callerOf(r), name)
	registry := s.definitionsOf(callerOf(r))
	p.Values = slices.DeleteFunc(p.Values, func(v compare.Setting) bool { return compare.Excluded(v.Path, registry) })
	return p, err
}

// checkProfile refuses values that the tenant's own definitions exclude.
func (s *site) checkProfile(r *http.Request, p *compare.Profile) error {
	registry := s.definitionsOf(callerOf(r))
	for _, v := range p.Values {
		if compare.Excluded(v.Path, registry) {
			return backend.Refuse(backend.ErrUnprocessable, "Nothing was saved: the value of %s cannot be copied to devices.", v.Path)
		}
	}
	return nil
}
