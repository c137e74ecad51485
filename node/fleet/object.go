package fleet

import (
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// Versions of the record. The second is written where there is something that the
// first cannot say.
const (
	objectVersion1 = 1
	objectVersion2 = 2
)

// appendObject appends the record of a managed object that is no device:
//
//	version(1) [tenant] created updated type name owner fragments (JSON, to the end)
//
// Management's has version 1 and no tenant.
func appendObject(dst []byte, m *platform.ManagedObject, tenant string) []byte {
	if tenant == "" {
		dst = append(dst, objectVersion1)
	} else {
		dst = wire.AppendText(append(dst, objectVersion2), tenant)
	}
	dst = wire.AppendTime(wire.AppendTime(dst, m.Created), m.Updated)
	for _, s := range []string{m.Type, m.Name, m.Owner} {
		dst = wire.AppendText(dst, s)
	}
	return m.Fragments.Without(activeAlarmsFragment).Append(dst)
}

func parseObject(id ids.Object, value []byte) (m platform.ManagedObject, tenant string, err error) {
	f := wire.NewFields(value)
	version := f.Byte()
	if version == objectVersion2 {
		tenant = f.Text()
	}
	m.ID = id
	m.Created, m.Updated = f.Time(), f.Time()
	m.Type, m.Name, m.Owner = f.Text(), f.Text(), f.Text()
	fragments := f.Rest()
	if err := f.Err(); err != nil || version != objectVersion1 && version != objectVersion2 {
		return m, tenant, fmt.Errorf("fleet: record of managed object %s: %w", id, wire.ErrFields)
	}
	if m.Fragments, err = platform.ParseFragments(fragments); err != nil {
		return m, tenant, fmt.Errorf("fleet: record of managed object %s: %w", id, err)
	}
	return m, tenant, nil
}
