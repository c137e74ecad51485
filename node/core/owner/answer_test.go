package owner

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/internal/util/errortext"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
)

// A refusal of one node reaches the caller on another as the same error.
func TestRefusalsTravel(t *testing.T) {
	d := NewDoor(Options{Logger: slog.New(slog.DiscardHandler)})
	travel := func(err error) error {
		_, got := parseAnswer(7, d.appendErrorAnswer(nil, 3, err))
		return got
	}
	for _, sentinel := range []error{
		api.ErrBadRequest, api.ErrNotFound, api.ErrConflict, api.ErrUnprocessable, api.ErrKeyReused, api.ErrLimit,
		api.ErrBusy, api.ErrFull, api.ErrUnknown, platform.ErrSyntax, platform.ErrBounds, platform.ErrShape,
		keyring.ErrTaken, keyring.ErrReserved, keyring.ErrPending, endpoint.ErrCredentials, endpoint.ErrFull, endpoint.ErrBusy,
	} {
		for _, err := range []error{sentinel, fmt.Errorf("trying: %w", sentinel), api.Refuse(sentinel, "A %s.", "sentence")} {
			got := travel(err)
			kind, sentence := api.Describe(err)
			if k, s := api.Describe(got); !errors.Is(got, sentinel) || k != kind || s != sentence {
				t.Errorf("%v became %v: %q, %q", err, got, k, s)
			}
		}
	}
	var away *Elsewhere
	for _, err := range []error{endpoint.ErrElsewhere, endpoint.ErrClosed, fmt.Errorf("%w (%w)", api.ErrBusy, endpoint.ErrElsewhere)} {
		if got := travel(err); !errors.As(got, &away) || away.Hint != 0 {
			t.Errorf("%v became %v", err, got)
		}
	}
	if got := travel(fmt.Errorf("%w: %v", api.ErrUnknown, endpoint.ErrElsewhere)); !errors.Is(got, api.ErrUnknown) || errors.As(got, &away) {
		t.Errorf("what may have been done became %v", got)
	}
	if kind, _ := api.Describe(travel(errors.New("disk"))); kind != "" {
		t.Errorf("a fault became %q", kind)
	}
	for _, answer := range []string{"", "\x20", "\x11", "\x11\x01a", "\x11\x01a\x01bc", "\x12\x00", "\x12\x00\x00\x00\x00\x00\x00\x00\x00\x00"} {
		if _, err := parseAnswer(7, []byte(answer)); !errors.Is(err, ErrAnswer) {
			t.Errorf("%q: %v", answer, err)
		}
	}
}

func TestRejectedFieldsTravel(t *testing.T) {
	cause := msgcode.RejectField("name", errors.New("is taken."))
	cause.Text = "name taken."
	const want = "\x11\x08conflict\x0bname taken." + `{"code":"INVALID_FIELD","mentions":[{"field":"name","offset":0}],"fields":[{"field":"name","reason":"is taken"}]}`
	d := NewDoor(Options{Logger: slog.New(slog.DiscardHandler)})
	answer := d.appendErrorAnswer(nil, 0, api.Refuse(api.ErrConflict, "%v", cause))
	_, err := parseAnswer(7, answer)
	if got := api.FaultOf(err).FieldErrors; string(answer) != want || !slices.Equal(got, cause.Fields) {
		t.Errorf("%q names the fields %v", answer, got)
	}
}

func TestOnlyThePublicCauseOfAFailureTravels(t *testing.T) {
	const sentence = "The data is damaged."
	d := NewDoor(Options{Logger: slog.New(slog.DiscardHandler)})
	private := errors.New("cannot read /var/lib/dormouse/000012.sst")
	for _, c := range []struct {
		err  error
		want string
	}{
		{private, "An internal error occurred. See the node's log for details."},
		{fmt.Errorf("listing: %w", errortext.WithPublicSentence(private, sentence)), sentence},
	} {
		_, received := parseAnswer(7, d.appendErrorAnswer(nil, 3, c.err))
		for _, err := range []error{c.err, received} {
			kind, got := api.Describe(err)
			if kind != "" || got != c.want {
				t.Errorf("%v is described as %q, %q", err, kind, got)
			}
		}
	}
}
