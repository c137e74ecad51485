package objectview

import (
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/omameter"
	"dormouse/node/ui/web/words"
)

// ObjectType is an object that a device has registered, with its device type.
type ObjectType struct {
	Object    int
	Version   string
	Name      string
	Resources []TypeResource

	Instances []string // paths such as /3303/0
}

// IsMeasured reports whether the resource's values are stored as measurements.
func (r *TypeResource) IsMeasured() bool {
	return r.Mapping != nil && r.Mapping.Measurement != nil
}

// IsRecorded reports whether a resource produces measurements. In a meter object, only the resource whose
// payload is decoded counts.
func (t *ObjectType) IsRecorded(r TypeResource) bool {
	latest, isMeter := omameter.Latest(uint16(t.Object))
	if isMeter {
		return r.ID == latest && r.Mapping != nil && len(r.Mapping.Actions) > 0
	}
	return r.IsMeasured()
}

const (
	// maxTypes limits the objects of a device whose types are read.
	maxTypes = 40
	// FirstReusableResource is the lowest ID of the reusable resources, which many objects share. Their names
	// are ambiguous without the name of the object.
	FirstReusableResource = 2048
	// SensorValue is the ID of the main resource of a sensor object.
	SensorValue = 5700
	// SignalSeries is the series of /4/0/2, which the server creates without a mapping.
	SignalSeries = "rssi.rssi"
)

// ParseRegisteredObjects parses entries such as "/3303/0;ver=1.1", and returns one item for each
// object with all its instances.
func ParseRegisteredObjects(registered []string) (types []ObjectType) {
	for _, text := range registered {
		path, version, _ := strings.Cut(text, ";ver=")
		id, err := strconv.Atoi(strings.Split(path+"/", "/")[1])
		if err != nil {
			continue
		}
		i := slices.IndexFunc(types, func(t ObjectType) bool { return t.Object == id })
		if i < 0 && len(types) == maxTypes {
			break
		}
		if i < 0 {
			i = len(types)
			types = append(types, ObjectType{Object: id})
		}
		if version != "" {
			types[i].Version = version
		}
		if strings.Count(path, "/") > 1 {
			types[i].Instances = append(types[i].Instances, path)
		}
	}
	return types
}

// Title returns the name to show for the series of a resource.
func (t *ObjectType) Title(r *TypeResource) string {
	switch {
	case r.ID == SensorValue:
		return t.Name
	case r.ID >= FirstReusableResource:
		return t.Name + ", " + r.Name
	}
	return r.Name
}

// Path returns the paths of a resource in the object's instances, as text. If there are three or more
// instances, it gives the first path and the number of the others.
func (t *ObjectType) Path(r *TypeResource) string {
	resource := "/" + strconv.Itoa(int(r.ID))
	switch len(t.Instances) {
	case 0:
		return "/" + strconv.Itoa(t.Object) + "/0" + resource
	case 1, 2:
		return strings.Join(t.Instances, resource+", ") + resource
	}
	return t.Instances[0] + resource + " and " + words.Count(int64(len(t.Instances)-1), "other")
}

// CanBecomeSeries reports whether the resource is a readable number that is not yet mapped to a
// measurement.
func (r *TypeResource) CanBecomeSeries() bool {
	switch r.Type {
	case "Integer", "Unsigned Integer", "Float":
		return strings.Contains(r.Operations, "R") && !r.IsMeasured()
	}
	return false
}
