package alarmrules

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/groups"
)

// parse validates the JSON fields of an alarm rule in a request, and converts them to the record to store. It
// binds the group names in the rule's device filter. It ignores the "status" field that a GET adds.
// The argument name is used if the body has no name.
func (s *Service) parse(ctx context.Context, members platform.Fragments, name string) (record ruleRecord, err error) {
	if given, err := members.Text("name"); err == nil && given == "" {
		members = members.With("name", jsontext.AppendString(nil, name))
	}
	record.Rule, err = alarmrule.Parse(members.Without("status"))
	if err == nil {
		err = CheckPath(&record.Rule, s.env.ModelOf(s.tenant), s.env.ProtocolsOf(s.tenant))
	}
	if err != nil {
		return record, api.Refuse(api.ErrUnprocessable, "%v", err)
	}
	record.Created = time.Now().UTC().Truncate(time.Millisecond)
	var earlier search.Selections
	_, stored, err := s.find(record.Rule.Name)
	if err == nil {
		earlier = append(earlier, stored.Record.selection())
	}
	if stored.Record.Rule.Filter != record.Rule.Filter { // an earlier release may have accepted what these checks reject
		_, err = groups.ParseSelection(groups.InFilterField, record.Rule.Filter)
		err = cmp.Or(err, search.CheckLevelForMessages(record.Rule.Filter, s.env.FormatLevel()))
		if err != nil {
			return record, err
		}
	}
	binding, err := s.use.In(ctx, s.tenant).Bind(earlier, record.selection())
	record.setBinding(binding)
	return record, err
}

// resourceOf returns the definition of the LwM2M resource at the rule's path. It returns nil if the
// rule has no path or the resource is unknown.
func (s *Service) resourceOf(d *alarmrule.Definition) *model.Resource {
	return resourceIn(s.env.ModelOf(s.tenant), d)
}

func resourceIn(registry *model.Registry, d *alarmrule.Definition) *model.Resource {
	if d.Path.IsZero() {
		return nil
	}
	return registry.Resource(d.Path.First().Object(), lwm2m.Version{}, d.Path.First().Resource())
}

// CheckPath returns an error if the rule's resource is secret, or if the rule could never get a usable
// reading from that resource.
func CheckPath(d *alarmrule.Definition, registry *model.Registry, types *devicetype.Set) error {
	p := d.Path.First()
	why := ""
	switch r := resourceIn(registry, d); {
	case registry.Secret(d.Source().First()):
		return jsonobject.Invalid("path", "%s cannot be used because it holds a secret, which an alarm could reveal", d.Source())
	case d.Path.IsZero(), r == nil && types.InRegistry(p, lwm2m.Version{}):
	case r == nil:
		why = "is not a resource of any known device type; add the object's definition first"
	case r.Operations&model.Execute != 0:
		why = "is an executable resource, which has no value"
	case d.Measure != alarmrule.OfSilence && d.Field == "" && (r.Type == lwm2m.KindOpaque || r.Type == lwm2m.KindObjlnk || r.Type == lwm2m.KindCorelnk):
		why = "has the type " + r.Type.String() + `, which is not numeric; set "field" to the name of a field that its decoder extracts`
	case r.Multiple && p.IsResource():
		why = fmt.Sprintf("has multiple instances; use %s/0 for the first instance, or %s/* for every instance", d.Path, p)
	case !r.Multiple && p.IsResourceInstance():
		why = "names a resource instance, but the resource has only a single value"
	}
	if why == "" {
		return nil
	}
	return jsonobject.Invalid("path", "%s %s", d.Path, why)
}

// Create validates and stores a new alarm rule, and returns it with its status. It returns a conflict
// error if a rule with the same name exists.
func (s *Service) Create(ctx context.Context, by *access.Principal, members platform.Fragments) (Rule, error) {
	record, err := s.parse(ctx, members, "")
	if err != nil {
		return Rule{}, err
	}
	b, err := s.readRuleSnapshot()
	if name := record.Rule.Name; err == nil && b.rules[name].Revision != 0 {
		err = api.Refuse(api.ErrConflict, "An alarm rule named %q already exists. Choose another name, or edit the existing rule.", name)
	}
	if err == nil {
		err = b.checkRuleLimits(&record.Rule)
	}
	if err == nil {
		err = s.commitAndResetRule(ctx, by, b, record.Rule.Name, ruleKind.Creating(record.Rule.Name, record))
	}
	return s.showChanged(ctx, record.Rule.Name, err)
}

// Replace overwrites the whole definition of an existing alarm rule, and returns the rule with its status.
// Any temporary suppression (shelving) of the rule's alarms stays in effect. A rule cannot be renamed.
func (s *Service) Replace(ctx context.Context, by *access.Principal, name string, members platform.Fragments) (Rule, error) {
	b, stored, missing := s.find(name)
	record, err := s.parse(ctx, members, name)
	err = cmp.Or(missing, err)
	if err == nil && record.Rule.Name != name {
		err = api.RefuseField(api.ErrUnprocessable, "name", "the rule %q cannot be renamed, because its alarms are identified by its name. Create a new rule instead.", name)
	}
	if err == nil {
		err = b.checkRuleLimits(&record.Rule)
	}
	if err == nil {
		record.Created = stored.Record.Created
		_, err = ruleKind.Put(ctx, s.Group, by, name, record, 0)
	}
	return s.showChanged(ctx, name, err)
}

// checkRuleLimits returns api.ErrLimit if storing the rule d would exceed the maximum number of rules per
// tenant or per resource.
func (b *book) checkRuleLimits(d *alarmrule.Definition) error {
	others := make(map[string]alarmrule.Definition, len(b.rules))
	for name, other := range b.rules {
		others[name] = other.Record.Rule
	}
	return CheckLimits(d, others)
}

// CheckLimits returns api.ErrLimit if a tenant that has the given rules, by name, has no room for the rule d.
func CheckLimits(d *alarmrule.Definition, others map[string]alarmrule.Definition) error {
	all := 1
	onResource := 1
	p := d.Source().First()
	for name, other := range others {
		if q := other.Source().First(); name != d.Name {
			all++
			if !p.IsRoot() && q.Object() == p.Object() && q.Resource() == p.Resource() && other.Field == d.Field {
				onResource++
			}
		}
	}
	if all > alarmrule.MaxRules || onResource > alarmrule.MaxPerResource {
		return api.Refuse(api.ErrLimit, "A tenant can have at most %d alarm rules, and at most %d rules for the same resource. "+
			"To reduce the number of rules, let one rule read its threshold from a field of each device.", alarmrule.MaxRules, alarmrule.MaxPerResource)
	}
	return nil
}

// Remove deletes the named alarm rule. A background scan of the devices then clears the rule's open alarms.
func (s *Service) Remove(ctx context.Context, by *access.Principal, name string) error {
	b, _, err := s.find(name)
	if err == nil {
		err = s.commitAndResetRule(ctx, by, b, name, ruleKind.Removing(name, 0))
	}
	if err != nil {
		return err
	}
	if b, err := s.readRuleSnapshot(); err == nil { // otherwise the sweep notices the change by itself
		s.gatherCounts(ctx, countArgs{Version: b.version}, changeWait)
	}
	return nil
}

// commitAndResetRule commits the edits that create or remove an alarm rule. In the same commit, it deletes any
// records of shelving (alarm suppression) and of floods (mass outages) that are stored under the rule's name.
func (s *Service) commitAndResetRule(ctx context.Context, by *access.Principal, b *book, name string, edits ...system.Edit) error {
	if _, found := b.shelves[name]; found {
		edits = append(edits, shelfKind.Removing(name, 0))
	}
	if _, found := b.floods[name]; found {
		edits = append(edits, floodKind.Removing(name, 0))
	}
	author := *by
	author.Permissions |= access.DataWrite
	_, err := s.Group.Define(ctx, &author, edits...)
	return err
}

// System returns the system group, the cluster-wide store that holds the alarm rules. It implements
// system.Service.
func (s *Service) System() *system.Group { return s.Group }

type shelveArgs struct {
	Rule   string             `json:"rule"`
	Device ids.Object         `json:"device,omitzero"`
	For    alarmrule.Duration `json:"for"`
}

var shelveMethod = system.NewVoidMethod("shelveAlarmRule", owner.Again, (*Service).shelve)

// Shelve temporarily suppresses the named rule's alarms for one device, or for all devices if device is 0.
// The suppression lasts for the duration length, and replaces an existing suppression for the same device. A
// length of 0 ends the suppression.
func (s *Service) Shelve(ctx context.Context, by *access.Principal, name string, device ids.Object, length alarmrule.Duration) (Rule, error) {
	err := shelveMethod.Do(ctx, s, by, shelveArgs{name, device, length})
	return s.showChanged(ctx, name, err)
}

// shelve updates the periods for which a rule's alarms are suppressed. It runs on a single node, the leader
// of the system group that stores the rules, so that concurrent changes by several users do not overwrite
// each other.
func (s *Service) shelve(ctx context.Context, _ owner.Here, by *access.Principal, a *shelveArgs) error {
	s.shelving.Lock()
	defer s.shelving.Unlock()
	b, _, err := s.find(a.Rule)
	now := time.Now().UTC().Truncate(time.Millisecond)
	stored := b.shelves[a.Rule]
	before := currentShelves(stored.Record.Shelves, now)
	shelves := slices.DeleteFunc(slices.Clone(before), func(one alarmrule.Shelf) bool { return one.Device == a.Device })
	switch {
	case err != nil:
		return err
	case a.For > 0 && len(shelves) >= max(len(before), alarmrule.MaxShelves) && a.Device != 0:
		return api.Refuse(api.ErrLimit, "A rule can have at most %d shelving periods. Shelve the rule for all devices, or narrow its filter.", alarmrule.MaxShelves)
	case a.For > 0:
		shelves = append(shelves, alarmrule.Shelf{Device: a.Device, From: now, Until: now.Add(time.Duration(a.For)), By: by.User})
	case len(shelves) == len(before):
		return nil
	}
	_, err = shelfKind.Put(ctx, s.Group, by, a.Rule, shelfRecord{shelves}, stored.Revision)
	return err
}

func currentShelves(all []alarmrule.Shelf, now time.Time) []alarmrule.Shelf {
	return slices.DeleteFunc(slices.Clone(all), func(s alarmrule.Shelf) bool { return !s.Until.After(now) })
}

// ParseShelving parses the body of a POST …/shelve request, which temporarily suppresses a rule's alarms.
// It rejects an empty deviceId, which would otherwise suppress the alarms of all devices.
func ParseShelving(body []byte) (s Shelving, err error) {
	members, err := platform.ParseFragments(body)
	if err != nil {
		return s, err
	}
	err = jsonobject.Read(members, func(r *jsonobject.Reader) {
		alarmrule.ReadDuration(r, "for", &s.For)
		if !r.Gives("for") {
			r.Fail("for", `must be a duration such as "8h", or "0s" to end the shelving period`)
		}
		r.Text("deviceId", &s.Device)
		if members.Get("deviceId") != nil && strings.Trim(s.Device, "0") == "" {
			r.Fail("deviceId", "must be the ID of a device; omit the field to shelve the rule for all devices")
		}
	})
	if err != nil {
		err = api.Refuse(api.ErrUnprocessable, "%v", err)
	}
	return s, err
}
