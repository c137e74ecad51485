package admin

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"dormouse/actors/command"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/profile"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// definitionsOf returns the LwM2M object definitions of the caller's tenant. The definitions specify which
// resources hold secrets.
func (s *site) definitionsOf(by *access.Principal) *model.Registry {
	if s.Model == nil {
		return model.Core()
	}
	return s.Model(by.Tenant)
}

// redactedAudit wraps the audit log and redacts secrets when entries are read, because older releases
// logged commands with their secrets. Entries are redacted before they are searched, so that a search
// cannot confirm a guessed secret.
type redactedAudit struct {
	api.Access
	registry *model.Registry
}

func (s *site) auditOf(r *http.Request) api.Access {
	return redactedAudit{s.Access, s.definitionsOf(callerOf(r))}
}

// Audit returns the entries of the underlying audit log, with the secrets in their commands redacted.
func (a redactedAudit) Audit(by *access.Principal, before access.AuditID, limit int) ([]access.Entry, error) {
	list, err := a.Access.Audit(by, before, limit)
	for i := range list {
		e := &list[i]
		switch kind, _, _ := strings.Cut(e.Activity, "."); kind {
		case "operation", "firmware":
			e.Before, e.After = command.BlankJSON(e.Before, a.registry), command.BlankJSON(e.After, a.registry)
		case "object":
			e.Before, e.After = platform.HideDeviceKeys(e.Before), platform.HideDeviceKeys(e.After)
		case "bulkOperation", "postOperations":
			e.Before, e.After = a.redactCommands(e.Before), a.redactCommands(e.After)
		}
	}
	return list, err
}

// redactCommands redacts the secrets in the JSON of an audit entry about a bulk operation or the
// post-registration commands.
func (a redactedAudit) redactCommands(object json.RawMessage) json.RawMessage {
	members, err := platform.ParseFragments(object)
	if err != nil {
		return object
	}
	prototype, _ := platform.ParsePrototype(members.Get("operationPrototype")) // an entry may have no prototype
	for i, m := range members {
		text, _ := members.Text(m.Name)
		switch m.Name {
		case "operationPrototype":
			members[i].Raw = command.BlankJSON(m.Raw, a.registry)
		case "text":
			members[i].Raw, _ = json.Marshal(command.Blank(text, a.registry))
		case "note":
			members[i].Raw, _ = json.Marshal(command.BlankNote(text, prototype.Text, a.registry))
		case "details": // the failure reasons may contain a secret, and are not a user's change
			if details, err := platform.ParseFragments(m.Raw); err == nil {
				members[i].Raw = details.Without("failureReasons").Append(nil)
			}
		}
	}
	return members.Append(nil)
}

// readableProfile returns the named profile (a saved set of resource values), without the values that must
// not be copied to devices, such as secrets. A stored profile can contain such values if an older release
// saved it, or if the tenant's object definitions excluded them only later.
func (s *site) readableProfile(r *http.Request, name string) (profile.Profile, error) {
	p, err := s.Profiles.Get(callerOf(r), name)
	registry := s.definitionsOf(callerOf(r))
	p.Values = slices.DeleteFunc(p.Values, func(v profile.Setting) bool { return profile.Excluded(v.Path, registry) })
	return p, err
}

// checkProfile returns an error if a profile contains a value that must not be copied to devices,
// according to the tenant's object definitions.
func (s *site) checkProfile(r *http.Request, p *profile.Profile) error {
	registry := s.definitionsOf(callerOf(r))
	for _, v := range p.Values {
		if profile.Excluded(v.Path, registry) {
			return api.Refuse(api.ErrUnprocessable, "The profile was not saved because the value of %s cannot be copied to devices.", v.Path)
		}
	}
	return nil
}
