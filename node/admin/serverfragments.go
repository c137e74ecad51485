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
	err = s.checkRelations(r, id, f)
	if err != nil || f.Get("self") != nil || !f.HasServers() {
		return err
	}
	var m platform.ManagedObject
	if id != 0 {
		if m, err = s.in(r).Object(r.Context(), id); err != nil {
			return err
		}
	}
	return f.KeptBy(&m)
}

// checkRelations rejects a request in which a client has written a list of children or parents, unless both that list and
// the stored one are empty. A list that the client has read from the API has a self link, and does not count.
func (s *site) checkRelations(r *http.Request, id ids.Object, f platform.Fragments) error {
	for relation := platform.ChildDevices; relation <= platform.AdditionParents; relation++ {
		var list struct {
			Self       string
			References []json.RawMessage
		}
		raw := f.Get(relation.String())
		if raw == nil {
			continue
		}
		malformed := json.Unmarshal(raw, &list)
		if list.Self != "" {
			continue
		}
		isChange := malformed != nil || len(list.References) > 0
		if isChange && f.Get("self") != nil { // the client may have removed the links from the lists that it has read
			continue
		}
		if !isChange && id != 0 {
			stored, err := s.in(r).Related(r.Context(), id, relation, api.Page{Size: 1})
			if err != nil {
				return err
			}
			isChange = len(stored.Items) > 0
		}
		if isChange {
			return api.RefuseField(api.ErrUnprocessable, relation.String(), "references cannot be changed together with the object. "+
				"Add or remove them in a list of the parent's children, such as %s/{id}/childAssets.", platform.ObjectsPath)
		}
	}
	return nil
}
