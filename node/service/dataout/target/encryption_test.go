package target

import (
	"reflect"
	"testing"
)

func TestCredentialsTravelOverTLS(t *testing.T) {
	const password, tls, plain = `,"user":"u","password":"p"`, `,"tls":true`, `,"tls":false`
	const plainHook, headers = `HOOK,"url":"http://a.test"`, `,"headers":{"Authorization":"Bearer x"}`
	const localKafka = `KAFKA,"url":"kafka://localhost"` + password
	for _, c := range []struct{ old, changed, want, field string }{
		{changed: `PG` + password, want: `PG` + password + tls},
		{changed: `MQTT` + password, want: `MQTT` + password + tls},
		{changed: `NATS,"token":"t"`, want: `NATS,"token":"t"` + tls},
		{changed: localKafka + `,"brokers":["b.test:1"]`, want: localKafka + `,"brokers":["b.test:1"]` + tls},
		{changed: plainHook + headers, field: "url"},

		{changed: `MQTT`, want: `MQTT`},
		{changed: localKafka, want: localKafka},
		{changed: `PG,"url":"postgresql://[::1]/iot"` + password, want: `PG,"url":"postgresql://[::1]/iot"` + password},
		{changed: `PG` + password + plain, want: `PG` + password + plain},
		{changed: plainHook + headers + plain, want: plainHook + headers + plain},
		{changed: `HOOK` + headers, want: `HOOK` + headers},
		{changed: `"type":"unknown"` + password, want: `"type":"unknown"` + password},

		{old: `PG` + password + tls, changed: `PG`, want: `PG` + password + tls},
		{old: `PG` + password + tls, changed: `PG` + plain, field: "password"},
		{old: `PG` + password, changed: `PG,"schema":"s"`, want: `PG,"schema":"s"` + password},
		{old: `PG` + password, changed: `PG,"url":"postgresql://b.test/iot"` + password, want: `PG,"url":"postgresql://b.test/iot"` + password + tls},
		{old: `MQTT`, changed: `MQTT` + password, want: `MQTT` + password + tls},
	} {
		got, err := parseConfig(t, c.changed).ProtectCredentials(parseConfig(t, c.old))
		if fieldOf(err) != c.field || !reflect.DeepEqual(got, parseConfig(t, c.want)) {
			t.Errorf("from %s to %s: got %+v, %v", c.old, c.changed, got, err)
		}
	}
}

func TestIsUnencryptedByDefault(t *testing.T) {
	for _, c := range []struct {
		config Config
		want   bool
	}{
		{Config{Type: "mqtt", URL: "mqtt://broker.example"}, true},
		{Config{Type: "webhook", URL: "http://hook.example"}, true},
		{Config{Type: "mqtt", URL: "mqtt://broker.example", TLS: new(false)}, false},
		{Config{Type: "mqtt", URL: "mqtts://broker.example"}, false},
		{Config{Type: "mqtt", URL: "mqtt://127.0.0.1"}, false},
		{Config{Type: "mail"}, false},
	} {
		if c.config.IsUnencryptedByDefault() != c.want {
			t.Errorf("the result for %+v is not %t", c.config, c.want)
		}
	}
}
