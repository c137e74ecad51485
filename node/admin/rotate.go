package admin

import (
	"context"
	"net/http"
	"sync"

	"dormouse/actors/keyring"
	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// atOnce is how many devices of a selection get their new keys at the same time.
const atOnce = 16

// rotateCredentials gives new keys beside those that there are. With a body it is the one
// of an endpoint, whose operator brings it the key; with the parameters of an inventory
// list it is those of a page of devices, each of which gets its key by bootstrap.
func (s *site) rotateCredentials(w http.ResponseWriter, r *http.Request) (answer, error) {
	if len(r.URL.Query()) > 0 {
		if hasContent(r) {
			return answer{}, api.Refuse(api.ErrBadRequest, "No key was rotated, because the request has both a body and "+
				"query parameters. Name one endpoint in the body, or select devices with query parameters.")
		}
		return s.rotateSelected(r)
	}
	wanted, err := parseBody(w, r, func(body []byte) (platform.NewCredentials, error) { return s.rotation(r, body) })
	if err != nil {
		return answer{}, err
	}
	return planned(api.Plan{}, func(consent api.Consent) (answer, error) {
		c, err := s.in(r).Credentials().Rotate(r.Context(), wanted, consent...)
		if err != nil {
			return answer{}, err
		}
		return s.credentialsAnswer(r, c.Endpoint)
	})
}

// rotation is a body in which the identity may be left out: it stays then.
func (s *site) rotation(r *http.Request, body []byte) (platform.NewCredentials, error) {
	f, err := platform.ParseFragments(body)
	if err != nil {
		return platform.NewCredentials{}, err
	}
	name, err := f.Text("endpointId")
	if err == nil && name != "" && f.Get("lwm2mPskId") == nil {
		has, err := s.in(r).Credentials().Get(r.Context(), name)
		if err != nil {
			return platform.NewCredentials{}, err
		}
		body = f.With("lwm2mPskId", jsontext.AppendString(nil, has.Identity)).Append(nil)
	}
	return platform.ParseNewCredentials(body, "")
}

// rotated is what became of one device of a selection.
type rotated struct {
	object platform.ManagedObject
	err    error
}

func (s *site) rotateSelected(r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	selection, g := q.selection(s.ignoresCase(q)), q.paging(platform.MaxPageSize)
	if q.err != nil {
		return answer{}, q.err
	}
	b := s.in(r)
	objects, err := b.Objects(r.Context(), selection, g.page())
	if err != nil {
		return answer{}, err
	}
	if objects.Cut {
		return answer{}, refusePage(maxPageBytes, len(objects.Items), 1)
	}
	return planned(planRenewal(r.Context(), b, objects.Items), func(consent api.Consent) (answer, error) {
		return s.renewAll(r, g, objects, consent)
	})
}

func (s *site) renewAll(r *http.Request, g paging, objects api.List[platform.ManagedObject], consent api.Consent) (answer, error) {
	b := s.in(r)
	list := api.List[rotated]{Items: make([]rotated, len(objects.Items)), Cursor: objects.Cursor, Total: objects.Total}
	var wait sync.WaitGroup
	places := make(chan struct{}, atOnce)
	for i, m := range objects.Items {
		places <- struct{}{}
		wait.Go(func() {
			defer func() { <-places }()
			list.Items[i] = rotated{m, renew(r.Context(), b, &m, callerOf(r).Actor(), consent)}
		})
	}
	wait.Wait()
	return pageOf(r, "devices", mediaRotated, g, list, s.appendRotated, nil)
}

// planRenewal asks for the whole request, rather than for single devices, if it opens plain bootstrap.
func planRenewal(ctx context.Context, b api.Backend, objects []platform.ManagedObject) (plan api.Plan) {
	var exposed []string
	for _, m := range objects {
		plan.Targets = append(plan.Targets, api.DeviceTarget(m.ID, m.Name))
		registration, err := b.Registration(ctx, m.ID) // after an error, the rotation of that device gives the reason
		if err == nil && registration.Device.Identity() != "" && keyring.ExposesSecrets(&registration.Device) {
			exposed = append(exposed, registration.Device.Endpoint)
		}
	}
	if len(exposed) > 0 {
		effect := keyring.TriggerEffect(int64(len(exposed)))
		effect.Devices = exposed
		plan.Effects = []platform.Effect{effect}
	}
	return plan
}

func renew(ctx context.Context, b api.Backend, m *platform.ManagedObject, by string, consent api.Consent) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return b.RenewKey(ctx, m.ID, by, consent...)
}

// appendRotated appends {"id","name","rotated","reason"}.
func (s *site) appendRotated(dst []byte, d *rotated, _ string) []byte {
	shown := api.RotatedDevice{ID: d.object.ID.String(), Name: d.object.Name, Rotated: d.err == nil}
	if d.err == nil {
		const note = "The old key stays valid until the device uses the new one. If the device has a bootstrap key, that key is replaced too: " +
			"the delivery then waits for a successful backup, and the old bootstrap key stays valid until you retire it."
		shown.Note = note
		return appendPlain(dst, &shown, "")
	}
	v, sentence := api.Judge(d.err)
	if v.Kind == nil {
		s.Logger.Error("could not rotate the key of a device", "device", d.object.ID.String(), "err", d.err)
	}
	shown.Reason = sentence
	return appendPlain(dst, &shown, "")
}
