package app_test

import "testing"

func TestHandshakeRateIsSetAndFollowsAgain(t *testing.T) {
	t.Parallel()
	r := startRereading(t, settings(t.TempDir()))
	rateAfter := func(set int) float64 {
		t.Helper()
		r.next.HandshakeRate = set
		check(t, r.Reload())
		return must[map[string]float64](t)(r.api.Metrics())["dormouse_dtls_handshake_rate"]
	}
	base := rateAfter(0)
	if set, again := rateAfter(7), rateAfter(0); base <= 7 || set != 7 || again != base {
		t.Errorf("the rate is %v at first, %v when set to 7, and %v when set no more", base, set, again)
	}
}
