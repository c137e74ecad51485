package admin

import (
	"encoding/json"
	"net/http"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// checkServerFragments rejects a request that tries to change a managed object's fragment (top-level JSON
// field) that the server maintains, because such a change would be lost. The argument id is 0 for a new
// object. A body with the field "self" passes that check: the client evidently read it from the API, so
// differing fragments may simply be outdated. A fragment with a device's key is always rejected.
func (s *site) checkServerFragments(r *http.Request, id ids.Object, body []byte) error {
	f, err := platform.ParseFragments(body)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(f, platform.Fragment.HoldsDeviceKey); i >= 0 {
		return api.RefuseField(api.ErrUnprocessable, f[i].Name, "a managed object cannot hold a device's key, because every reader "+
			"can see its fragments. Set the key in the device configuration, at %s.", platform.RegistrationsPath)
	}
	if f.Get("self") != nil {
		return nil
	}
	if relation := wantedRelation(f); relation != "" {
		return api.RefuseField(api.ErrUnprocessable, relation, "references cannot be changed together with the object. "+
			"Send them to a list of the parent's children, such as %s/{id}/childAssets.", platform.ObjectsPath)
	}
	if !f.HasServers() {
		return nil
	}
	var m platform.ManagedObject
	if id != 0 {
		if m, err = s.in(r).Object(r.Context(), id); err != nil {
			return err
		}
	}
	return f.KeptBy(&m)
}

// wantedRelation returns the name of a field in which a client has listed children or parents, or "" if there is no such
// field. A list that the client has read from the API has a self link, and does not count.
func wantedRelation(f platform.Fragments) string {
	for r := platform.ChildDevices; r <= platform.AdditionParents; r++ {
		var list struct {
			Self       string
			References []json.RawMessage
		}
		raw := f.Get(r.String())
		if raw == nil {
			continue
		}
		err := json.Unmarshal(raw, &list)
		if err != nil || list.Self == "" && len(list.References) > 0 {
			return r.String()
		}
	}
	return ""
}
