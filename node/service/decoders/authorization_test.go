package decoders

import (
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
)

// plainSealer stores secrets as they are.
type plainSealer struct{ nodeenv.Sealer }

func (plainSealer) Seal(dst, secret, _ []byte) []byte { return append(dst, secret...) }

func TestAuthorizationIsStoredAndRemoved(t *testing.T) {
	s := &Service{shared: &shared{o: Options{Env: &endpoint.Env{Seal: plainSealer{}}}}}
	var r record
	for _, header := range []string{"Bearer token", ""} {
		err := s.changeAuthorization(&r, "", nil, &header)
		if err != nil || string(r.Authorization) != header {
			t.Errorf("%q is stored as %q: %v", header, r.Authorization, err)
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
		effects := c.changed.exposure(&c.old)
		if (len(effects) > 0) != c.asks {
			t.Errorf("from %q to %q: %v", c.old.URL, c.changed.URL, effects)
		}
	}
}
