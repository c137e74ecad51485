package admin

import (
	"context"
	"net/http"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/admission"
)

// loginsPerRequest is the ratio between the requests that may wait for the check of their login and Options.InFlight.
// Their tenant is still unknown, so the limit must be well above what one tenant may send.
const loginsPerRequest = 4

// slots limits the requests that a node serves at the same time. Each request holds one slot of one pool.
type slots struct {
	logins                   chan struct{}
	requests, files, uploads *admission.Pool
}

func newSlots(inFlight int) slots {
	return slots{
		logins:   make(chan struct{}, loginsPerRequest*inFlight),
		requests: admission.New(admission.Limits{Noun: "requests", Share: inFlight}),
		files:    admission.New(admission.Limits{Noun: "file transfers", Share: maxFiles}),
		// These files are held in memory, several times over.
		uploads: admission.New(admission.Limits{Noun: "uploads of devices or definitions", Share: 4, Queue: 64, Patience: 5 * time.Minute}),
	}
}

// loginWithinLimit is login, unless too many requests are waiting for theirs.
func (s *site) loginWithinLimit(res resource, r *http.Request, m *route) (*http.Request, error) {
	if res.limit == unlimited {
		return s.login(r, m)
	}
	select {
	case s.slots.logins <- struct{}{}:
		defer func() { <-s.slots.logins }()
		return s.login(r, m)
	default:
		return r, api.Refuse(api.ErrBusy, "The node has reached its limit of %d concurrent logins. Try again later.", cap(s.slots.logins))
	}
}

// heldSlot is the slot of one request.
type heldSlot struct {
	share   string // whose share of a pool the request uses
	release func() // nil while the request has no slot
}

type heldSlotKey struct{}

// takeSlot gives a request that has logged in the slot with which it begins. The caller must free the slot.
func (s *site) takeSlot(res resource, w http.ResponseWriter, r *http.Request) (*http.Request, *heldSlot, error) {
	slot := &heldSlot{share: shareOf(res, callerOf(r))}
	r = r.WithContext(context.WithValue(r.Context(), heldSlotKey{}, slot))
	switch res.limit {
	case unlimited:
		return r, slot, nil
	case fileTransfer:
		return r, slot, moveToPool(s.slots.files, w, r)
	}
	return r, slot, moveToPool(s.slots.requests, w, r)
}

// shareOf returns the name of the share from which a request gets its slots. Strangers have a share, and so does the
// operation of the cluster, so that backups and archives do not wait for the exports of the management tenant.
func shareOf(res resource, caller *access.Principal) string {
	switch {
	case caller == nil:
		return "/strangers"
	case res.area == "cluster" && caller.Home == access.Management:
		return "/cluster"
	}
	return caller.Tenant
}

// moveToPool exchanges the slot of a request for one of the given pool, for which it may wait. A handler calls it
// when its request turns out to be a long one.
func moveToPool(pool *admission.Pool, w http.ResponseWriter, r *http.Request) (err error) {
	slot := r.Context().Value(heldSlotKey{}).(*heldSlot)
	slot.free()
	slot.release, err = pool.Admit(w, r, slot.share)
	return err
}

func (h *heldSlot) free() {
	if h.release != nil {
		h.release()
		h.release = nil
	}
}
