package telemetry

import (
	"cmp"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// tenantObjects describes which managed objects in a shard belong to a tenant.
type tenantObjects struct {
	sorted  []ids.Object // includes all of the tenant's LwM2M devices, unless ownsAll or isCut is set
	ownsAll bool         // no other tenant has any objects in the shard
	isCut   bool         // there were too many objects to read
}

func (o *tenantObjects) mayOwn(id ids.Object) bool {
	_, found := slices.BinarySearch(o.sorted, id)
	return found || o.ownsAll || o.isCut
}

// objectsOfTenant determines a tenant's managed objects in a shard. It gives up after it has read limit objects.
func objectsOfTenant(state wire.Reader, shard ids.Shard, tenant string, limit int) (o tenantObjects, err error) {
	appendIDs := func(list *[]ids.Object, class wire.Class, prefix []byte) error {
		return state.Scan(shard, class, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
			if id, err := ids.ParseEndpoint(key[len(prefix):]); err == nil {
				*list = append(*list, id.Object())
			}
			limit--
			o.isCut = limit < 0
			return !o.isCut
		})
	}
	if tenant != "" {
		err = appendIDs(&o.sorted, wire.ClassOwned, wire.OwnedPrefix(tenant, wire.ClassObject))
		return o, err
	}
	// The management tenant owns whatever is not listed for another tenant.
	var foreign []ids.Object
	for other := ""; !o.isCut; {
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
	o.ownsAll = len(foreign) == 0 && !o.isCut
	if err != nil || o.ownsAll || o.isCut {
		return o, err
	}
	slices.Sort(foreign)
	err = appendIDs(&o.sorted, wire.ClassContact, nil)
	o.sorted = slices.DeleteFunc(o.sorted, func(id ids.Object) bool {
		_, isForeign := slices.BinarySearch(foreign, id)
		return isForeign
	})
	return o, err
}
