package suggest

import (
	"context"
	"fmt"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/omameter"
	"dormouse/node/backend"
)

// RegistryPath lists the objects of the built-in registry.
const RegistryPath = "/service/lwm2m-agent/registryObjects"

// RecordPath returns the path to which a POST stores the suggested mappings of an object.
func RecordPath(object string) string { return backend.ProtocolsPath + "/" + object + "/record" }

// Recorder stores suggested mappings for the tenant in which a user acts.
type Recorder interface {
	// Record makes a device type of an object, unless the tenant has one, and maps each suggested
	// resource that has no mapping. The zero version stands for the newest of each major number.
	Record(ctx context.Context, by *access.Principal, object uint16, v lwm2m.Version, dryRun bool) (Recorded, error)
}

// RegistryObject is an object of the built-in registry.
type RegistryObject struct {
	ObjectID uint16   `json:"objectId"`
	Name     string   `json:"name"`
	Versions []string `json:"versions"`
	Records  []string `json:"records"`
}

// Registry lists the objects of the built-in registry, ascending.
func Registry() (list []RegistryObject) {
	for _, o := range model.Core().Objects() {
		if len(list) == 0 || list[len(list)-1].ObjectID != o.ID {
			list = append(list, RegistryObject{ObjectID: o.ID})
		}
		last := &list[len(list)-1]
		last.Name, last.Versions, last.Records = o.Name, append(last.Versions, o.Version.String()), []string{}
		resources := Payloads(o)
		if resources == nil {
			resources = Resources(o)
		}
		for _, r := range resources {
			last.Records = append(last.Records, r.Name)
		}
	}
	return list
}

// Recorded is what Record did, or would do.
type Recorded struct {
	Types []RecordedType `json:"deviceProtocols"`
}

// RecordedType is one version of an object in Recorded.
type RecordedType struct {
	ObjectID  uint16             `json:"objectId"`
	Version   string             `json:"version"`
	Name      string             `json:"name"`
	Created   bool               `json:"created"`
	Resources []RecordedResource `json:"resources"`
	Text      string             `json:"text"`
}

// RecordedResource is a suggested resource. If it is Kept, it had a mapping, which stays as it is.
type RecordedResource struct {
	ID      uint16 `json:"id"`
	Name    string `json:"name"`
	Series  string `json:"series,omitempty"`
	Decoder string `json:"decoder,omitempty"`
	Kept    bool   `json:"kept"`
}

// Describe returns the sentences that tell a user what becomes of the object's values.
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
			sentences = append(sentences, fmt.Sprintf("A meter that has object %d uploads by that one, so it must be recorded too.", delivery))
		}
	}
	if len(kept) > 0 {
		sentences = append(sentences, "Mapped already, and left unchanged: "+strings.Join(kept, ", ")+".")
	}
	if len(sentences) == 0 {
		return fmt.Sprintf("Object %d measures no number, so nothing is recorded. You can map its resources to events or alarms.", t.ObjectID)
	}
	return strings.Join(sentences, " ")
}
