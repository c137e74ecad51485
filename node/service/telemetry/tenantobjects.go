package telemetry

import (
	"cmp"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// objectsOfTenant returns a sorted list of a tenant's managed objects in a shard that includes all of its LwM2M devices.
// If no other tenant has any objects there, it may instead return true and no list.
func objectsOfTenant(state wire.Reader, shard ids.Shard, tenant string) (objects []ids.Object, ownsAll bool, err error) {
	appendIDs := func(list *[]ids.Object, class wire.Class, prefix []byte) error {
		return state.Scan(shard, class, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
			if id, err := ids.ParseEndpoint(key[len(prefix):]); err == nil {
				*list = append(*list, id.Object())
			}
			return true
		})
	}
	if tenant != "" {
		err = appendIDs(&objects, wire.ClassOwned, wire.OwnedPrefix(tenant, wire.ClassObject))
		return objects, false, err
	}
	// The management tenant owns whatever is not listed for another tenant.
	var foreign []ids.Object
	for other := ""; ; {
		from := append([]byte(other), 1)
		other = ""
		err = state.Scan(shard, wire.ClassOwned, from, nil, false, func(key, _ []byte) bool {
			other, _, _ = strings.Cut(string(key), "\x00")
			return false
		})
		if other == "" {
			break
		}
		scanErr := appendIDs(&foreign, wire.ClassOwned, wire.OwnedPrefix(other, wire.ClassObject))
		if err = cmp.Or(err, scanErr); err != nil {
			break
		}
	}
	if err != nil || len(foreign) == 0 {
		return nil, err == nil, err
	}
	slices.Sort(foreign)
	err = appendIDs(&objects, wire.ClassContact, nil)
	return slices.DeleteFunc(objects, func(id ids.Object) bool {
		_, isForeign := slices.BinarySearch(foreign, id)
		return isForeign
	}), false, err
}
