package api

import (
	"fmt"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/jsonobject"
)

func TestFieldErrorsSurviveTheWayBetweenNodes(t *testing.T) {
	rejected := func(err error) error { return Refuse(ErrUnprocessable, "%v", err) }
	unknownField := func(body string) error {
		members, _ := platform.ParseFragments([]byte(body))
		return rejected(jsonobject.Read(members, func(r *jsonobject.Reader) { r.Get("name") }))
	}
	for _, c := range []struct {
		err  error
		want string
	}{
		{rejected(jsonobject.Invalid("waves[1].percent", "too large: 101")), "[{waves[1].percent too large: 101}]"},
		{rejected(jsonobject.Invalid("filter", "did you mean state?")), "[{filter did you mean state?}]"},
		{Refuse(ErrConflict, "%s: is taken.", platform.Field("name")), "[{name is taken}]"},
		{Refuse(ErrConflict, "%s: is the user's text.", "name"), "[]"},
		{rejected(platform.Messagef("%s cannot be changed.", platform.Field("endpointId"))), "[{endpointId cannot be changed}]"},
		{rejected(fmt.Errorf("%w", jsonobject.Unknown("output.", "x", nil))), `[{output Unknown field "output.x". The object must be empty}]`},
		{unknownField(`{"colour":1}`), "[]"},
		{RefuseFaults(provision.Faults{
			{Column: "ID", Name: "endpointId", Reason: "is missing"}, {Reason: "something else is wrong"},
			{Name: "servers[1].uri", Reason: "must be a URL"},
		}), "[{endpointId is missing} {servers[1].uri must be a URL}]"},
		{Refuse(ErrUnprocessable, "The plan: is wrong."), "[]"},
		{Refuse(ErrUnprocessable, "line 3: is wrong."), "[]"},
		{RefuseField(ErrBusy, "externalId", "try again."), "[]"},
		{ErrNotFound, "[]"},
	} {
		if got := fmt.Sprint(FaultOf(c.err).FieldErrors); got != c.want {
			t.Errorf("%v: got %s on the same node, want %s", c.err, got, c.want)
		}
		kind, sentence := Describe(c.err)
		received, _ := Described(kind, sentence)
		if got := fmt.Sprint(FaultOf(WithDetails(received, DetailsOf(c.err))).FieldErrors); got != c.want {
			t.Errorf("%v: got %s, want %s", c.err, got, c.want)
		}
	}
}
