package endpoint

import (
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
)

// What devices report of a secret is not stored, answered or logged.
func TestReportedSecretsAreBlanked(t *testing.T) {
	w := newWorld(t)
	w.receive(w.peer, "CON POST mid=1 token=a1 path=rd query=ep=urn:dev:1&lt=6000&lwm2m=1.1 ct=40 payload=</11/0>")
	w.receive(w.peer, `CON POST mid=2 token=a2 path=dp ct=110 payload=[{"n":"/11/0/6","vs":"hunter1"}]`)
	w.receive(w.peer, `CON POST mid=3 token=a3 path=dp ct=110 payload=[{"n":"/11/0/6","v":77123479}]`)
	w.showValues()
	if got := w.out.String(); strings.Contains(got, "hunter") || strings.Contains(got, "77123479") || !strings.Contains(got, "cannot be converted to String") {
		t.Error(got)
	}
}

// The new tenant has no definition that says what a secret is.
func TestMoveBlanksTheSecretsOfTheOldTenant(t *testing.T) {
	w := newWorld(t)
	w.receive(w.peer, "CON POST mid=1 token=a1 path=rd query=ep=urn:dev:1&lt=6000&lwm2m=1.1 ct=40 payload=</33000/0>")
	stored := func() string {
		w.out.Reset()
		w.showValues()
		all := w.out.String()
		for _, id := range w.ops {
			op, err := w.e.stored(id)
			if err != nil {
				t.Fatal(err)
			}
			all += op.Text + op.Extra
		}
		return all
	}
	submit := func(secret string) {
		w.handle(&Submit{Text: "write /33000/0/0 " + secret, Extra: `{"description":"` + secret + `"}`, Reply: func(OperationView, error) {}})
	}
	w.receive(w.peer, `CON POST mid=2 token=a2 path=dp ct=110 payload=[{"n":"/33000/0/0","vs":"hunter1"}]`)
	submit("hunter2")
	w.handle(&SetOperation{ID: w.ops[0], Status: "FAILED", Reply: func(OperationView, error) {}})
	submit("hunter3")
	if got := stored(); strings.Count(got, "hunter") != 5 {
		t.Fatalf("before the upload: %s", got)
	}

	login := &model.Object{ID: 33000, Version: lwm2m.V1_0, Resources: []model.Resource{{Name: "Password", Type: lwm2m.KindString}}}
	sets := map[string]*devicetype.Set{"": devicetype.NewSet(&devicetype.Uploads{Objects: []*model.Object{login}}, nil), "lamps": devicetype.NewSet(nil, nil)}
	w.env.Protocols = func(tenant string) *devicetype.Set { return sets[tenant] }
	w.handle(&Move{Tenant: "lamps", Reply: func(err error) {
		if err != nil {
			t.Error(err)
		}
	}})
	if got := stored(); strings.Contains(got, "hunter") || strings.Count(got, model.Blanked) != 5 {
		t.Errorf("after the move: %s", got)
	}
}
