package decoders

import (
	"errors"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
)

// plainSealer stores secrets as they are.
type plainSealer struct{ endpoint.Sealer }

func (plainSealer) Seal(dst, secret, _ []byte) []byte { return append(dst, secret...) }

// Nodes of the second release do not know the header, and would call without it.
func TestAuthorizationNeedsTheThirdLevel(t *testing.T) {
	for _, c := range []struct {
		level         format.Level
		given, stored string
		err           error
	}{
		{format.Second, "Bearer token", "", format.ErrUpgrade},
		{format.Second, "", "", nil},
		{format.Third, "Bearer token", "Bearer token", nil},
	} {
		s := &Service{shared: &shared{o: Options{Env: &endpoint.Env{Seal: plainSealer{}}, Level: func() format.Level { return c.level }}}}
		var r record
		if err := s.changeAuthorization(&r, "", nil, &c.given); !errors.Is(err, c.err) || string(r.Authorization) != c.stored {
			t.Errorf("%q at level %d: stored %q, %v", c.given, c.level, r.Authorization, err)
		}
	}
}

func TestAnUnencryptedAuthorizationNeedsAConfirmation(t *testing.T) {
	withHeader := func(url string) record { return record{URL: url, Authorization: []byte("Bearer token")} }
	for _, c := range []struct {
		old, changed record
		asks         bool
	}{
		{changed: withHeader("http://a.test"), asks: true},
		{old: record{URL: "http://a.test"}, changed: withHeader("http://a.test"), asks: true},
		{old: withHeader("http://a.test"), changed: withHeader("http://b.test"), asks: true},
		{old: withHeader("http://a.test"), changed: withHeader("http://a.test/v2")},
		{changed: withHeader("https://a.test")},
		{changed: withHeader("http://127.0.0.1:8000")},
		{changed: record{URL: "http://a.test"}},
	} {
		err := c.changed.confirmExposure(t.Context(), &c.old)
		if (err != nil) != c.asks {
			t.Errorf("from %q to %q: %v", c.old.URL, c.changed.URL, err)
		}
	}
}
