package endpoint

import "testing"

func TestOperationStoresItsCreator(t *testing.T) {
	const want = "acme/ann"
	w := newWorld(t)
	w.start()
	w.receive(w.peer, `CON POST mid=1 token=a1 path=rd query=ep=urn:dev:1&lt=600&lwm2m=1.1 payload=</3/0>`)
	var made OperationView
	w.handle(&Submit{Text: "read /3/0/0", Creator: want, Reply: func(op OperationView, err error) {
		made = op
		if err != nil {
			t.Error(err)
		}
	}})
	stored, err := w.e.stored(made.ID)
	if err != nil || made.Creator != want || stored.Creator != want {
		t.Errorf("the reply has %q, and the store has %+v, %v; want %q", made.Creator, stored, err, want)
	}
}
