package admin

import (
	"errors"
	"net/http"
	"slices"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// identityRoutes keep external IDs. The platform's client leaves a slash in an ID as it is, so
// the last wildcard takes the rest of the path.
func (s *site) identityRoutes() []route {
	return inArea("identity", []route{
		{id: "getExternalID", method: "GET", path: platform.ExternalIDsPath + "/{type}/{externalId...}", serve: need(access.InventoryRead, s.getExternalID), scope: filtered,
			summary: "Find a managed object by an external ID; a device's endpoint name is its external ID of type c8y_Serial", answer: shared("ExternalID")},
		{id: "deleteExternalID", method: "DELETE", path: platform.ExternalIDsPath + "/{type}/{externalId...}", serve: need(access.InventoryWrite, s.deleteExternalID), scope: denied,
			summary: "Delete an external ID", audit: "externalId.removed", before: s.getExternalID},
		{id: "searchExternalIDs", method: "POST", path: platform.IdentitySearchPath, serve: need(access.InventoryRead, withJSON(s.searchExternalIDs)), scope: denied,
			summary: "Find the managed objects of many external IDs; the response omits unknown IDs", body: shared("ExternalIDSearch"),
			example: `{"externalIds":[{"type":"c8y_Serial","externalId":"meter-1"}]}`, answer: shared("ExternalIDs"), quotaFree: true},
		{id: "listExternalIDs", method: "GET", path: platform.GlobalIDsPath + "/{id}/externalIds", serve: need(access.InventoryRead, onObject(s.listExternalIDs)), scope: filtered,
			summary: "List the external IDs of a managed object", answer: shared("ExternalIDs")},
		{id: "createExternalID", method: "POST", path: platform.GlobalIDsPath + "/{id}/externalIds", serve: need(access.InventoryWrite, onObject(s.createExternalID)), scope: denied,
			summary: "Assign an external ID to a managed object", body: shared("NewExternalID"), example: `{"externalId":"4711","type":"inventory_number"}`,
			status: http.StatusCreated, answer: shared("ExternalID"), audit: "externalId.created"},
	})
}

func (s *site) getExternalID(_ http.ResponseWriter, r *http.Request) (answer, error) {
	e, err := s.in(r).ExternalID(r.Context(), r.PathValue("type"), r.PathValue("externalId"))
	return itemOf(r, platform.MediaExternalID, &e, platform.AppendExternalID, err)
}

// lookupsAtOnce is the number of external IDs that one request looks up concurrently, because each may be on another node.
const lookupsAtOnce = 32

// searchExternalIDs responds with the external IDs of the request that exist, each once and in the same order.
func (s *site) searchExternalIDs(_ http.ResponseWriter, r *http.Request, wanted platform.ExternalIDSearch) (answer, error) {
	if len(wanted.IDs) > platform.MaxPageSize {
		return answer{}, api.Refuse(api.ErrTooLarge, "The request has %d external IDs, but the limit is %d.", len(wanted.IDs), platform.MaxPageSize)
	}
	wanted.IDs = distinct(wanted.IDs)
	inventory := s.in(r)
	found := make([]platform.ExternalID, len(wanted.IDs))
	lookups, ctx := errgroup.WithContext(r.Context())
	lookups.SetLimit(lookupsAtOnce)
	for i, name := range wanted.IDs {
		lookups.Go(func() (err error) {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			found[i], err = inventory.ExternalID(ctx, name.Type, name.ID)
			if errors.Is(err, api.ErrNotFound) {
				return nil
			}
			return err
		})
	}
	if err := lookups.Wait(); err != nil {
		return answer{}, err
	}
	found = slices.DeleteFunc(found, func(e platform.ExternalID) bool { return e.Object == 0 })
	return answer{status: http.StatusOK, media: platform.MediaExternalIDs, body: platform.AppendFoundExternalIDs(nil, found, baseOf(r))}, nil
}

func (s *site) listExternalIDs(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	list, err := s.in(r).ExternalIDs(r.Context(), id)
	if err != nil {
		return answer{}, err
	}
	return answer{status: http.StatusOK, media: platform.MediaExternalIDs, body: platform.AppendExternalIDs(nil, id, list, baseOf(r))}, nil
}

func (s *site) createExternalID(w http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	wanted, err := parseBody(w, r, func(body []byte) (platform.ExternalID, error) { return platform.ParseNewExternalID(body, id) })
	if err != nil {
		return answer{}, err
	}
	err = s.in(r).AddExternalID(r.Context(), wanted)
	a, err := itemOf(r, platform.MediaExternalID, &wanted, platform.AppendExternalID, err)
	return a.createdAt(r, platform.ExternalIDAddress(wanted.Type, wanted.ID)), err
}

func (s *site) deleteExternalID(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, s.in(r).RemoveExternalID(r.Context(), r.PathValue("type"), r.PathValue("externalId"))
}
