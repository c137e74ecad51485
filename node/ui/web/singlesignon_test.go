package web

import (
	"net/http/httptest"
	"testing"
)

func TestCallbackURL(t *testing.T) {
	for _, c := range []struct{ public, proto, host, want string }{
		{want: "http://node:8080"},
		{proto: "https", want: "https://node:8080"},
		{proto: "https, http", host: "iot.example, inner", want: "https://iot.example"},
		{public: "https://iot.example/api", proto: "http", host: "other.example", want: "https://iot.example"},
	} {
		r := httptest.NewRequest("GET", "http://node:8080"+singleSignOnPath, nil)
		r.Header.Set("X-Forwarded-Proto", c.proto)
		r.Header.Set("X-Forwarded-Host", c.host)
		if got := (&Site{Options: Options{PublicURL: c.public}}).callbackURL(r); got != c.want+"/ui/signin/callback" {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestSignInLeadsToNoOtherSite(t *testing.T) {
	for _, to := range []string{
		"//other.example/ui/", "///other.example/../ui/", "https://other.example/ui/", `/ui/../\other.example`,
		"/ui/..//other.example", "/%2Fother.example/../ui/",
	} {
		if got := LocalAddress(to); got != "" {
			t.Errorf("%s leads to %s", to, got)
		}
	}
}
