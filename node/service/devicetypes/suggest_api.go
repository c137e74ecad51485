package devicetypes

import (
	"context"
	"fmt"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/omameter"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// RegistryPath is the API path that lists the LwM2M objects in the built-in registry.
const RegistryPath = "/service/lwm2m-agent/registryObjects"

// RecordPath returns the API path at which a POST request stores the suggested mappings for an LwM2M
// object.
func RecordPath(object string) string { return api.ProtocolsPath + "/" + object + "/record" }

// Recorder stores the suggested mappings for an LwM2M object in the calling user's tenant.
type Recorder interface {
	// Record creates a device type for the object unless the tenant already has one, and adds the
	// suggested mapping to each resource that has no mapping yet. If v is zero, it uses the newest
	// version of each major version. If dryRun is true, nothing is stored.
	Record(ctx context.Context, by *access.Principal, object uint16, v lwm2m.Version, dryRun bool) (Recorded, error)
}

// RegistryObject describes an LwM2M object in the built-in registry. The field Records lists the names of the
// resources for which mappings are suggested.
type RegistryObject struct {
	ObjectID uint16   `json:"objectId"`
	Name     string   `json:"name"`
	Versions []string `json:"versions"`
	Records  []string `json:"records"`
}

// Registry returns the LwM2M objects in the built-in registry, in ascending order of object ID.
func Registry() (list []RegistryObject) {
	for _, o := range model.Core().Objects() {
		if len(list) == 0 || list[len(list)-1].ObjectID != o.ID {
			list = append(list, RegistryObject{ObjectID: o.ID})
		}
		last := &list[len(list)-1]
		last.Name = o.Name
		last.Versions = append(last.Versions, o.Version.String())
		last.Records = []string{}
		resources := SuggestPayloads(o)
		if resources == nil {
			resources = SuggestResources(o)
		}
		for _, r := range resources {
			last.Records = append(last.Records, r.Name)
		}
	}
	return list
}

// Recorded is the API response that lists the device types and suggested mappings that [Recorder.Record] has
// stored, or would store in a dry run.
type Recorded struct {
	Types []RecordedType `json:"deviceProtocols"`
}

// RecordedType reports the suggested mappings that [Recorder.Record] has stored for one version of an LwM2M
// object.
type RecordedType struct {
	ObjectID  uint16             `json:"objectId"`
	Version   string             `json:"version"`
	Name      string             `json:"name"`
	Created   bool               `json:"created"`
	Resources []RecordedResource `json:"resources"`
	Text      string             `json:"text"`
}

// RecordedResource describes a resource for which a mapping was suggested. The field Kept is true if the
// resource already had a mapping, which was left unchanged.
type RecordedResource struct {
	ID      uint16 `json:"id"`
	Name    string `json:"name"`
	Series  string `json:"series,omitempty"`
	Decoder string `json:"decoder,omitempty"`
	Kept    bool   `json:"kept"`
}

// Describe returns sentences that tell a user which of the object's resources are recorded or decoded,
// and which existing mappings were kept.
func (t *RecordedType) Describe() string {
	var added, decoded, kept []string
	for _, r := range t.Resources {
		switch {
		case !r.Kept && r.Decoder != "":
			decoded = append(decoded, r.Name)
		case !r.Kept:
			added = append(added, r.Name+" as "+r.Series)
		case r.Series == "" && r.Decoder == "":
			kept = append(kept, r.Name+" (not as a measurement)")
		default:
			kept = append(kept, r.Name)
		}
	}
	var sentences []string
	if len(added) > 0 {
		sentences = append(sentences, "The server observes and records "+strings.Join(added, ", ")+".")
	}
	if len(decoded) > 0 {
		sentences = append(sentences, "The decoder "+omameter.Name+" unpacks "+strings.Join(decoded, ", ")+".")
		if delivery, ok := omameter.DeliveryOf(t.ObjectID); ok {
			sentences = append(sentences, fmt.Sprintf("A meter that has object %d uploads its data through that object, so that object must be recorded too.", delivery))
		}
	}
	if len(kept) > 0 {
		sentences = append(sentences, "These resources already have mappings, which were not changed: "+strings.Join(kept, ", ")+".")
	}
	if len(sentences) == 0 {
		return fmt.Sprintf("Object %d has no numeric measurements, so nothing is recorded. You can map its resources to events or alarms.", t.ObjectID)
	}
	return strings.Join(sentences, " ")
}
