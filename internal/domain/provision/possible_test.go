package provision

import (
	"strings"
	"testing"
)

// TestImpossible: what could never work is refused, with the way out.
func TestImpossible(t *testing.T) {
	const device = `{"endpointId":"e","securityMode":"NO_SEC","lwm2mServerUri":"coap://h:5783"`
	here := Rules{ServerKnown: true, Bootstrap: []string{"lwm2m.example.com:5683", "lwm2m.example.com:5684"}}
	for _, tt := range []struct {
		body  string
		rules Rules
		want  string // "" for none
	}{
		{device + `,"generateBootstrapServerConfig":true}`, Rules{Unreachable: true}, "--public-host"},
		{device + `,"generateBootstrapServerConfig":false}`, Rules{Unreachable: true}, ""},
		{device + `,"generateBootstrapServerConfig":true}`, here, ""},
		{device + `,"generateBootstrapServerConfig":true}`, Rules{Off: Listeners{BootstrapCoAP: true}}, "--bootstrap-coap is off"},
		{device + `,"generateBootstrapServerConfig":true,"bootstrapSecurityMode":"PSK","bootstrapPskId":"b","bootstrapPskKey":"00"}`, Rules{Off: Listeners{BootstrapCoAPS: true}}, "--bootstrap-coaps is off"},
		{`{"endpointId":"e","securityMode":"PSK_GENERATED"}`, here, ""},
		{`{"endpointId":"e","securityMode":"PSK_GENERATED"}`, Rules{ServerKnown: true, Off: Listeners{CoAPS: true}}, "lwm2m server uri is required"},
		{`{"endpointId":"e","securityMode":"NO_SEC","lwm2mServerUri":"coap://LWM2M.example.com"}`, here, "use the port of the LwM2M server"},
		{`{"endpointId":"e","securityMode":"NO_SEC","lwm2mServerUri":"coap://lwm2m.example.com:5783"}`, here, ""},
		{`{"endpointId":"e","securityMode":"NO_SEC","lwm2mServerUri":"coap://[2001:db8::1]"}`, Rules{Bootstrap: []string{"[2001:db8::1]:5683"}}, "use the port"},
		{`{"endpointId":"e","securityMode":"NO_SEC","lwm2mServerUri":"coap://other.example.com"}`, here, ""},
		{`{"endpointId":"e","securityMode":"NO_SEC","servers":[{"uri":"coap://lwm2m.example.com:5683"}]}`, here, "servers[0].uri is the address of the bootstrap server"},
		{device + `,"securityInstanceOffset":65534}`, here, ""},
		{device + `,"securityInstanceOffset":65534,"generateBootstrapServerConfig":true}`, here, "is too high: bootstrap writes 2 Security instances"},
	} {
		_, _, err := Parse([]byte(tt.body), tt.rules)
		if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %q", tt.body, err, tt.want)
		}
	}
}

func TestColumnsAsPeopleWriteThem(t *testing.T) {
	r, err := NewReader(strings.NewReader("Endpoint-ID;SecurityMode;lwm2mServerUri;Registration\u00a0Lifetime;colour;remark;;\nx3;NO_SEC;coap://h:1;600;red;;;\nx4;NO_SEC;;;;;;lost\n"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	line, err := r.Next()
	if d := line.Device; err != nil || d.ServerURI != "coap://h:1" || d.Lifetime.Value.Seconds() != 600 {
		t.Errorf("%+v, %v", line, err)
	}
	if got := strings.Join(r.Unknown(), "|"); got != "colour" {
		t.Error(got)
	}
	if _, err := r.Next(); err != nil {
		t.Error(err)
	}
	if got := strings.Join(r.Unknown(), "|"); got != "colour|column 8, which has no name" {
		t.Error(got)
	}
}

// The platform's guide has true and false for disableTimeout.
func TestBooleanDisableTimeout(t *testing.T) {
	for cell, seconds := range map[string]bool{"true": false, "FALSE": false, "0": true, "1": true, "86400": true} {
		r, err := NewReader(strings.NewReader("endpoint id;securityMode;disableTimeout\ne;NO_SEC;"+cell+"\n"), Options{})
		if err != nil {
			t.Fatal(err)
		}
		line, err := r.Next()
		if given := line.Device.DisableTimeout != (Device{}).DisableTimeout; err != nil || len(line.Faults) > 0 || given != seconds || (len(r.Warnings()) == 0) != seconds {
			t.Errorf("%s: %v, %v, given %v, warnings %q", cell, err, line.Faults, given, r.Warnings())
		}
	}
}
