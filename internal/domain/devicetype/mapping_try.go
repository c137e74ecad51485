package devicetype

import (
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/rule"
)

// Try previews what the mapping m would produce for the single value n of the object o, so that users can
// test a mapping before saving it. It assumes that no alarm is open, so a value that would clear an alarm has
// no effect. The callback last looks up the last known values of other resources, like Device.Last.
func Try(now time.Time, o *model.Object, m Mapping, n lwm2m.Node, last rule.Last) *MappingResult {
	return TryBeside(now, o, m, n, n.Path, last)
}

// TryBeside is like [Try], but previews a mapping for a resource that has several instances. The argument
// first is the path of the instance whose series name has no suffix (T). If n belongs to another instance,
// its series name gets a suffix (T_1).
func TryBeside(now time.Time, o *model.Object, m Mapping, n lwm2m.Node, first lwm2m.Path, last rule.Last) *MappingResult {
	set := NewSet(&Uploads{
		Objects:  []*model.Object{o},
		Mappings: map[Key]Mappings{KeyOf(o): {{Resource: n.Path.Resource(), Mapping: m}}},
	}, nil)
	n.At = 0
	var out MappingResult
	owners := &Owners{list: []owner{{source: sourceOf(first)}}}
	Map(now, &Device{Protocols: set, Owners: owners, Last: last, Version: func(uint16) lwm2m.Version { return o.Version }}, []lwm2m.Node{n}, MappingState{}, &out)
	return &out
}
