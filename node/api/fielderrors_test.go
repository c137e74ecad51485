package api

import (
	"errors"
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
		{Refuse(ErrConflict, "name: is taken."), "[{name is taken}]"},
		{rejected(errors.New(`Unknown field "output.x".`)), `[{output Unknown field "output.x"}]`},
		{unknownField(`{"colour":1}`), "[]"},
		{RefuseFaults(provision.Faults{
			{Column: "ID", Name: "endpointId", Reason: "is missing"}, {Reason: "something else is wrong"},
			{Name: "servers[1].uri", Reason: "must be a URL"},
		}), "[{endpointId is missing} {servers[1].uri must be a URL}]"},
		{Refuse(ErrUnprocessable, "The plan: is wrong."), "[]"},
		{Refuse(ErrUnprocessable, "line 3: is wrong."), "[]"},
		{Refuse(ErrBusy, "externalId: try again."), "[]"},
		{ErrNotFound, "[]"},
	} {
		if got := fmt.Sprint(RejectedFields(c.err)); got != c.want {
			t.Errorf("%v: got %s on the same node, want %s", c.err, got, c.want)
		}
		kind, sentence := Describe(c.err)
		received, _ := Described(kind, sentence)
		if got := fmt.Sprint(RejectedFields(WithDetails(received, DetailsOf(c.err)))); got != c.want {
			t.Errorf("%v: got %s, want %s", c.err, got, c.want)
		}
	}
}
