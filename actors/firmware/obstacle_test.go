package firmware

import (
	"testing"

	"dormouse/codec/lwm2m"
)

func TestNeedsPlainDownload(t *testing.T) {
	const coap, coaps, http = 0, 1, 2
	const pull, both = 0, 2
	for name, c := range map[string]struct {
		device           Device
		protocol, method int64
		want             bool
	}{
		"only http":           {Device{IsEncrypted: true}, http, pull, true},
		"http is allowed":     {Device{IsEncrypted: true, Settings: Settings{protocol: "HTTP"}}, http, pull, false},
		"a push is possible":  {Device{IsEncrypted: true}, http, both, false},
		"coaps":               {Device{IsEncrypted: true}, coaps, pull, false},
		"coaps will be tried": {Device{IsEncrypted: true}, coap, pull, false},
		"no DTLS":             {Device{}, http, pull, false},
	} {
		c.device.URL = func(scheme string, _ Token) string { return scheme + "://node/f" }
		values := []lwm2m.Node{
			{Path: lwm2m.NewPath(5, 0, 8, 0), Value: lwm2m.Integer(c.protocol)},
			{Path: lwm2m.NewPath(5, 0, 9), Value: lwm2m.Integer(c.method)},
		}
		if c.device.NeedsPlainDownload(values) != c.want {
			t.Errorf("%s: the result is not %t", name, c.want)
		}
	}
}

func TestFailsVersionCheck(t *testing.T) {
	for _, c := range []struct {
		before, now, installed string
		isCheckOff, want       bool
	}{
		{"3.0", "build 7", "4.0", false, true},
		{"3.0", "build 7", "4.0", true, false},
		{"3.0", "4.0", "4.0.0", false, false},
		{"3.0", "4.0.0", "4.0", false, false},
		{"3.0", "4.0", "4.0.1", false, true},
		{"4.0", "4.0", "4.0.0", false, false},
		{"meter-4.0.0", "meter-4.0.0", "4.0", false, false},
		{"4.0-hotfix", "4.0-hotfix", "4.0.0", false, true},
	} {
		j := Job{Stage: Done, Package: Package{Version: c.installed}, versionBefore: c.before, versionNow: c.now}
		if j.FailsVersionCheck(&Device{Settings: Settings{fixedVersion: c.isCheckOff}}) != c.want {
			t.Errorf("the result is wrong for %+v", c)
		}
	}
}
