package admin

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// manyTimeout limits the total time of a request that changes any number of items.
const manyTimeout = time.Hour

// selectionTimeout is the further time that a request gets to determine the devices to which a token is bound.
const selectionTimeout = 2 * time.Minute

// withTimeout returns the context that limits the duration of a request to Options.Timeout. For a request that changes
// many items, that limit applies to each batch of items instead. A streamed table has no such limit.
// An audited change of one item continues if its client disconnects, because it could otherwise be committed after its
// handler has failed, and would have no audit entry.
func (s *site) withTimeout(res resource, w http.ResponseWriter, r *http.Request) (limited context.Context, cancel func()) {
	m := res.methods[r.Method]
	if m != nil && m.streamsTable(r) {
		return context.WithCancel(r.Context())
	}
	limit := s.Timeout
	if m != nil && m.plans && mayBindToken(r) {
		limit += selectionTimeout
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(limit + writeTimeout)) // where it can be set
	}
	if m != nil && m.audit != "" && !m.changesMany {
		return context.WithTimeout(context.WithoutCancel(r.Context()), limit)
	}
	if m == nil || !m.changesMany {
		return context.WithTimeout(r.Context(), limit)
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(manyTimeout + writeTimeout)) // where it can be set
	ctx, cancelTotal := context.WithTimeout(r.Context(), manyTimeout)
	ctx, cancelStall := owner.WithStallTimeout(ctx, s.Timeout)
	return ctx, func() {
		cancelStall()
		cancelTotal()
	}
}

// requestKeyOf returns the Idempotency-Key of a request that changes many items. The query counts as part of the body,
// because it selects the items. The same query selects other items for a user who is limited to device groups, so such a
// user does not share keys with anybody.
func requestKeyOf(r *http.Request, body []byte) (api.IdempotencyKey, error) {
	collection := " " + r.Method + " " + r.URL.Path
	if caller := callerOf(r); caller.Scope.Limited() {
		collection += " " + caller.Actor()
	}
	return keyOf(r, collection, append([]byte(r.URL.Query().Encode()+"\n"), body...))
}

// changeOnce calls change, unless a request with the same Idempotency-Key has been completed. The function change must
// be able to continue the work of an interrupted request. If it is rejected before it has used its argument for a call to
// a shard's leader, then it has changed nothing, and the key is freed.
func (s *site) changeOnce(r *http.Request, body []byte, change func(*http.Request) error) error {
	key, err := requestKeyOf(r, body)
	if err != nil {
		return err
	}
	if key.IsZero() {
		return change(r)
	}
	keys := s.requestKeys(r)
	isCompleted, err := keys.BeginRequest(r.Context(), key)
	if err != nil || isCompleted {
		return err
	}
	watched, mayHaveChanged := owner.WatchCalls(r.Context())
	err = change(r.WithContext(watched))
	if api.IsClientError(err) && !mayHaveChanged() {
		return cmp.Or(keys.ReleaseRequest(r.Context(), key), err)
	}
	if err != nil {
		return err
	}
	return keys.CompleteRequest(r.Context(), key)
}

// requestKeys returns the keys of the caller's tenant. They reveal no item, so a user's device groups do not limit them.
func (s *site) requestKeys(r *http.Request) api.RequestKeys { return s.Backend(callerOf(r).Tenant) }

// distinct returns the first occurrence of each item, in the original order.
func distinct[T comparable](items []T) (firsts []T) {
	seen := make(map[T]bool, len(items))
	for _, item := range items {
		if !seen[item] {
			seen[item] = true
			firsts = append(firsts, item)
		}
	}
	return firsts
}
