package settings

import (
	"encoding/json"
	"strings"
	"testing"

	"dormouse/actors/endpoint"
)

func TestValues(t *testing.T) {
	for _, c := range []struct{ name, value, want, refusal string }{
		{"lwm2mRequestTimeout", `"30000"`, `30000`, ""},
		{"lwm2mRequestTimeout", `30`, "", "whole number of ms from"},
		{"lwm2mRequestTimeout", `"30s"`, "", "whole number of ms from"},
		{"lwm2mRequestTimeout", `null`, "", ""},
		{"awakeTimeRegistrationParameter", `0`, `0`, ""},
		{"serializationFormat", `"tlv"`, `"TLV"`, ""},
		{"serializationFormat", `"XML"`, "", "one of TLV"},
		{"binaryDeliveryEncoding", `"HEX"`, "", "one of OPAQUE"},
		{"fwResetStateMachineOnStart", `"false"`, `false`, ""},
		{"name", `"x"`, "", "cannot have a default"},
	} {
		got, err := Canonical(c.name, []byte(c.value))
		if string(got) != c.want || (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s %s: %s, %v", c.name, c.value, got, err)
		}
	}
	for _, name := range endpoint.Defaultable {
		if _, err := Canonical(name, []byte(`{}`)); err == nil {
			t.Errorf("%s takes an object", name)
		}
	}
}

// The JSON is that of docs/formats/device-defaults.md.
func TestRecordIsGolden(t *testing.T) {
	if got, _ := json.Marshal(record{"lwm2mRequestTimeout", []byte("30000")}); string(got) != `{"name":"lwm2mRequestTimeout","value":30000}` {
		t.Errorf("%s", got)
	}
}
