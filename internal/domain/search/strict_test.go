package search

import (
	"testing"
	"time"
)

func TestParseStrict(t *testing.T) {
	for typed, isValid := range map[string]bool{
		"group:North -group:North/Hospital":    true,
		`-hw:"M ""200""" -"region:north"`:      true,
		"-urn:imei:1 -urn:x -aa:bb:cc":         true,
		"-group:'s-Hertogenbosch -O'Brien":     true,
		`"CN=pump" CN"=pump" "imei:35" *`:      true,
		"endpoint:acme-0,urn:imei:1 sort:name": true,
		"urn:imei:1,urn:imei:2":                true,
		"CN=pump":                              false,
		"imei:35":                              false,
		"ep:acme-0,acme-1":                     false,
		`ep:"acme-0",acme-1`:                   false,
		"ep:urn:imei:1,acme-1":                 false,
		"acme-1,name:acme-0":                   false,
		"acme-1,-acme-10":                      false,
		"name：acme-0,acme-1":                   false,
		"hw = M200":                            false,
		"-(hw:M200)":                           false,
		"-endpoint:acme-0, acme-1":             false,
		`group:North ""`:                       false,
		"- group:Hospital":                     false,
		"-grop:Hospital":                       false,
		"-region:north":                        false,
		"-device_group:Hospital":               false,
		"--group:Hospital":                     false,
		"–group:Hospital":                      false,
		"not group:Hospital":                   false,
		`-hw:"M200 state:late`:                 false,
		"-hw:“M200”":                           false,
		"-attr.use:*are":                       false,
		`-hw:A*,B* -hw:"*C"`:                   true,
		"-hw:A,'B'":                            false,
	} {
		if s, err := ParseStrict(typed); (err == nil) != isValid || s.Mode != Act {
			t.Errorf("%s: %v, mode %d", typed, err, s.Mode)
		}
	}
}

func TestEndpointTermIsExact(t *testing.T) {
	d := Device{Name: "acme-2", Endpoint: "acme-10", Serial: "acme-3"}
	for typed, want := range map[string]bool{
		"endpoint:acme-10": true, "endpoint:acme-0,acme-10": true, "endpoint=acme-10": true, "endpoint:acme-1*": true, "-endpoint:acme-1": true,
		"endpoint:acme-1": false, "endpoint:ACME-10": false, "endpoint:10": false, "endpoint:acme-2,acme-3": false, "endpoint!=acme-10": false,
	} {
		s, err := ParseStrict(typed)
		if err != nil || s.Match(&d, nil, time.Time{}) != want {
			t.Errorf("%s: %v, want the result %t", typed, err, want)
		}
	}
}
