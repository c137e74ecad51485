package devicetypes

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// An uploaded definition decides which resources of its object are secrets. Stored commands and values outlive the
// definition, so a resource stays a secret until a user confirms an upload that says otherwise.

// revealSecrets is the code that confirms that secret resources become ordinary ones.
const revealSecrets = "reveal-secrets"

// keptSecrets is the stored record of the secret resources of an object whose definition has been removed. Its name is
// the object's ID.
type keptSecrets struct {
	Object    uint16   `json:"object"`
	Resources []uint16 `json:"resources"`
}

var secretsKind = system.NewKind[keptSecrets]("secretResources", access.ProtocolWrite, maxDefinitions, nil).KeptByRestore()

func secretsName(object uint16) string { return strconv.Itoa(int(object)) }

// keepSecrets returns the edits that keep the secrets of a definition redacted after its removal.
func (s *Service) keepSecrets(tenant string, removed *model.Object) ([]system.Edit, error) {
	resources := model.Core().With(removed).UploadedSecrets()[removed.ID]
	if len(resources) == 0 {
		return nil, nil
	}
	name := secretsName(removed.ID)
	kept, _, err := secretsKind.Get(s.group, tenant, name)
	if err != nil {
		return nil, err
	}
	resources = slices.Compact(slices.Sorted(slices.Values(slices.Concat(resources, kept.Record.Resources))))
	return []system.Edit{secretsKind.Storing(name, keptSecrets{removed.ID, resources}, 0)}, nil
}

// releaseSecrets requires a confirmation if uploaded definitions turn secret resources into ordinary ones. It returns the
// edits that forget the secrets of earlier definitions of these objects.
func (s *Service) releaseSecrets(consent api.Consent, tenant string, uploaded []*model.Object) (edits []system.Edit, err error) {
	set := s.Set(access.Stored(tenant))
	var current []*model.Object
	for _, p := range set.Protocols() {
		if p.Origin != devicetype.BuiltIn {
			current = append(current, p.Object)
		}
	}
	before := set.Registry().UploadedSecrets()
	after := model.Core().With(model.NewRegistry(current...).With(uploaded...).Objects()...)
	var revealed []string
	for _, o := range uploaded {
		lost := lostSecrets(o.ID, before[o.ID], after)
		delete(before, o.ID) // the file may have further versions of the object
		if len(lost) == 0 {
			continue
		}
		revealed = append(revealed, lost...)
		_, isKept, err := secretsKind.Get(s.group, tenant, secretsName(o.ID))
		if err != nil {
			return nil, err
		}
		if isKept {
			edits = append(edits, secretsKind.Removing(secretsName(o.ID), 0))
		}
	}
	return edits, confirmRevelation(consent, revealed)
}

// lostSecrets names those resources of an object that are no secrets in a registry.
func lostSecrets(object uint16, resources []uint16, registry *model.Registry) (names []string) {
	for _, resource := range resources {
		if !registry.Secret(lwm2m.NewPath(object, 0, resource)) {
			names = append(names, fmt.Sprintf("/%d/x/%d", object, resource))
		}
	}
	return names
}

func confirmRevelation(consent api.Consent, resources []string) error {
	if len(resources) == 0 {
		return nil
	}
	return consent.Require(platform.Effect{
		Code: revealSecrets,
		Message: fmt.Sprintf("These resources would stop being secrets: %s. Every reader could then see their values in commands, "+
			"results and the audit log.", strings.Join(resources, ", ")),
		Counts: map[string]int64{"resources": int64(len(resources))},
	})
}
