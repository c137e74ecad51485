package app_test

import (
	"encoding/json"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app"
	"dormouse/node/internal/campaigns/keyrotation"
)

func TestKeyStatusOmitsNoKey(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	const key = `"00112233445566778899aabbccddeeff"`
	api := caller{t, n.api}
	api.do("POST", platform.CredentialsPath, `{"endpointId":"spare","lwm2mPskId":"spare","lwm2mPskKey":`+key+`}`)
	api.do("POST", registrations, `{"endpointId":"plain","securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://h"}`)
	api.do("POST", registrations, `{"endpointId":"other","securityMode":"NO_SEC","lwm2mServerUri":"coap://h",`+
		`"bootstrapSecurityMode":"PSK","bootstrapPskId":"b","bootstrapPskKey":`+key+`}`)
	run := typed(t, n)
	status := func() (s keyrotation.Status) {
		out, _ := run(0, "", "credentials", "status", "--json")
		check(t, json.Unmarshal([]byte(out), &s))
		return s
	}
	run(0, "", "credentials", "rotate", "--filter", "*")
	run(1, "", "credentials", "retire", "--filter", "key:old")
	if s := status(); s.Old != 2 || s.States["noBootstrap"] != 1 || s.PlainBootstrap != 1 || s.OnlyBootstrapKey != 1 {
		t.Errorf("after the rotation: %+v", s)
	}
	run(0, "", "credentials", "retire", "--filter", "spa", "--yes")
	if s := status(); s.States["waiting"] != 1 || s.States["unused"] != 1 {
		t.Errorf("after the retirement: %+v", s)
	}
}
