package target

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"dormouse/node/core/outbound"
)

const testSecret = "whsec_c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0"

// parseConfig reads the members of a JSON object. HOOK, MQTT, NATS, KAFKA and PG stand for those of a valid target.
func parseConfig(t *testing.T, members string) (c Config) {
	t.Helper()
	members = strings.NewReplacer(
		"HOOK", `"type":"webhook","url":"https://a.test/x"`, "MQTT", `"type":"mqtt","url":"mqtt://a.test"`, "NATS", `"type":"nats","url":"nats://a.test"`,
		"KAFKA", `"type":"kafka","url":"kafka://a.test"`, "PG", `"type":"postgresql","url":"postgresql://a.test/iot","user":"u"`, "SECRET", testSecret,
	).Replace(members)
	if err := json.Unmarshal([]byte("{"+members+"}"), &c); err != nil {
		t.Fatal(members, err)
	}
	return c
}

func fieldOf(err error) string {
	if wrong, ok := errors.AsType[*FieldError](err); ok {
		return wrong.Field
	}
	return ""
}

func TestCheck(t *testing.T) {
	for field, configs := range map[string][]string{
		"": {
			`HOOK`, `HOOK,"format":"data"`, `HOOK,"secret":"SECRET","previousSecret":"SECRET","batch":500,"connections":1,"headers":{"Authorization":"Bearer x"}`,
			`MQTT,"topic":"$aws/rules/r/{tenant}-{endpoint} x"`, `MQTT,"url":"mqtts://[2600::1]:1/"`, `NATS,"token":"t","tls":true,"topic":"a/b.{kind}"`,
			`KAFKA,"brokers":["b.test:1"],"user":"u","password":"p","sasl":"plain","compression":"lz4"`, `PG,"schema":"iot"`,
		},
		"type": {``, `"type":"Webhook"`},
		"url": {
			`"type":"mqtt"`, `HOOK,"url":"ftp://a.test"`, `HOOK,"url":"https://u:hunter2@a.test"`, `HOOK,"url":"https://u:hunter2%@a.test"`, `HOOK,"url":"http://127.0.0.1"`,
			`HOOK,"url":"http://[::1]"`, `HOOK,"url":"http://a.test:0"`, `HOOK,"url":"http://a.test:65536"`, `HOOK,"url":"http://a.test/\r\n"`, `HOOK,"url":"http:///x"`,
			`MQTT,"url":"unix:///a.sock"`, `MQTT,"url":"mqtt://a.test/topic"`, `NATS,"url":"nats://a.test,b.test"`, `NATS,"url":"ws://a.test"`,
			`PG,"url":"postgresql://a.test"`, `PG,"url":"postgresql:///iot"`, `PG,"url":"postgresql://a.test/iot?passfile=x"`,
			`PG,"url":"postgresql://%2Ftmp/iot"`, `PG,"url":"postgresql://a.test/iot%00options"`, `PG,"url":"host=a.test password=hunter2"`,
		},
		"secret":         {`HOOK,"secret":"hunter2"`, `HOOK,"secret":"whsec_aHVudGVyMg=="`, `HOOK,"previousSecret":"SECRET"`, `MQTT,"secret":"SECRET"`},
		"previousSecret": {`HOOK,"secret":"SECRET","previousSecret":"hunter2"`},
		"headers": {
			`HOOK,"headers":{"A":"hunter2\r\nB: c"}`, `HOOK,"headers":{"A: hunter2":""}`, `HOOK,"headers":{"Webhook-Id":"x"}`, `HOOK,"headers":{"host":"x"}`,
			`HOOK,"headers":{"Content-Length":"1"}`, `HOOK,"headers":{"ce-id":"1"}`, `HOOK,"headers":{"a":"1","A":"2"}`,
		},
		"batch": {`HOOK,"batch":501`, `HOOK,"batch":-1`, `NATS,"batch":1`, `HOOK,"batch":1,"format":"data"`}, "connections": {`HOOK,"connections":9`},
		"format": {`HOOK,"format":"xml"`, `PG,"format":"data"`},
		"topic": {
			`HOOK,"topic":"a"`, `MQTT,"topic":"a/+"`, `MQTT,"topic":"#"`, `MQTT,"topic":"$SYS/a"`, `MQTT,"topic":"a/{device}"`, `MQTT,"topic":"a/{kind"`, `MQTT,"topic":"a}"`,
			`MQTT,"topic":"a\uffff"`, `MQTT,"topic":"a\u0000"`, `MQTT,"topic":"` + strings.Repeat("a", 257) + `"`, `NATS,"topic":"a..b"`, `NATS,"topic":"a b"`,
			`NATS,"topic":"a.>"`, `NATS,"topic":"a."`, `NATS,"topic":"$JS.API.x"`, `KAFKA,"topic":"a.{kind}"`, `KAFKA,"topic":".."`,
		},
		"brokers": {`KAFKA,"brokers":["b.test"]`, `KAFKA,"brokers":["127.0.0.1:9092"]`},
		"user":    {`PG,"user":""`, `PG,"user":"u\u0000options"`, `KAFKA,"sasl":"plain"`, `NATS,"password":"hunter2"`},
		"sasl":    {`KAFKA,"user":"u","password":"hunter2"`}, "compression": {`KAFKA,"compression":"rar"`}, "schema": {`PG,"schema":"a\".b"`},
		"token": {`NATS,"user":"u","token":"hunter2"`}, "credentials": {`NATS,"credentials":"hunter2.creds"`},
		"ca": {`HOOK,"ca":"ca.pem"`, `HOOK,"ca":"PRIVATE KEY hunter2"`}, "certificate": {`HOOK,"key":"hunter2"`}, "key": {`HOOK,"certificate":"x","key":"hunter2"`},
	} {
		for _, members := range configs {
			err := parseConfig(t, members).Check(&outbound.Guard{})
			if fieldOf(err) != field || (err == nil) != (field == "") || err != nil && strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%s: got %v, want an error about %q", members, err, field)
			}
		}
	}
}

func TestSplitLeavesNoSecret(t *testing.T) {
	c := parseConfig(t, `HOOK,"secret":"x1","previousSecret":"x2","headers":{"a":"x3"},"password":"x4","token":"x5","credentials":"x6","key":"x7"`)
	public, secrets := c.Split()
	if text, _ := json.Marshal(public); string(text) != `{"type":"webhook","url":"https://a.test/x"}` {
		t.Errorf("the public part is %s", text)
	}
	if want := strings.Fields("secret previousSecret headers password token credentials key"); !slices.Equal(secrets.Names(), want) {
		t.Errorf("the secrets are %v", secrets.Names())
	}
}

func TestKeepSecrets(t *testing.T) {
	const hook, login = `HOOK,"secret":"s","previousSecret":"p","headers":{"a":"b"}`, `NATS,"user":"u","password":"p","certificate":"c","key":"k"`
	for _, c := range []struct{ old, changed, want, field string }{
		{old: hook, changed: `HOOK,"batch":5`, want: hook + `,"batch":5`},
		{old: hook, changed: `HOOK,"secret":"n","headers":{}`, want: `HOOK,"secret":"n","headers":{}`},
		{old: hook, changed: `HOOK,"url":"https://a.test/y"`, field: "secret"},
		{old: hook, changed: `HOOK,"ca":"other","secret":"n"`, field: "headers"},
		{old: hook, changed: `MQTT`, want: `MQTT`},
		{old: login, changed: `NATS,"user":"u","certificate":"c"`, want: login},
		{old: login, changed: `NATS,"token":"t"`, want: `NATS,"token":"t"`},
		{old: login + `,"tls":true`, changed: `NATS,"user":"u"`, field: "password"},
		{old: `KAFKA,"user":"u","password":"p"`, changed: `KAFKA,"user":"u","brokers":["b.test:1"]`, field: "password"},
	} {
		got, err := parseConfig(t, c.changed).KeepSecrets(parseConfig(t, c.old))
		if fieldOf(err) != c.field || !reflect.DeepEqual(got, parseConfig(t, c.want)) {
			t.Errorf("from %s to %s: got %+v, %v", c.old, c.changed, got, err)
		}
	}
}
