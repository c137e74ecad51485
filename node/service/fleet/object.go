package fleet

import (
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/core/present"
)

// appendObject appends the record of a managed object that is no device:
//
//	version(1) [tenant] created updated type name owner fragments (JSON, to the end)
//
// Management's has version 1 and no tenant.
func appendObject(dst []byte, m *platform.ManagedObject, tenant string) []byte {
	if tenant == "" {
		dst = append(dst, present.ObjectVersion1)
	} else {
		dst = wire.AppendText(append(dst, present.ObjectVersion2), tenant)
	}
	dst = wire.AppendTime(wire.AppendTime(dst, m.Created), m.Updated)
	for _, s := range []string{m.Type, m.Name, m.Owner} {
		dst = wire.AppendText(dst, s)
	}
	return m.Fragments.Without(activeAlarmsFragment).Append(dst)
}

func parseObject(id ids.Object, value []byte) (m platform.ManagedObject, tenant string, err error) {
	return present.Object(id, value)
}
