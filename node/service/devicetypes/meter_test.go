package devicetypes_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// meterClients are clients whose service can create decoders. created has the decoders that Record creates, by stored tenant.
func meterClients(t *testing.T) (management, acme client, created map[string][]string) {
	management, acme = clients(t)
	s := acme.s
	created = map[string][]string{}
	s.Decode(func(tenant string) ([]string, error) {
		return slices.Concat(created[tenant], created[access.Stored(access.Management)]), nil
	})
	s.CreateDecodersWith(func(_ context.Context, by *access.Principal, name string, c api.DecoderChange, create bool) (api.Decoder, error) {
		if !create || *c.Builtin != "oma-meter" || string(c.Output) != `{"type":"meter"}` {
			t.Errorf("decoder %s: %+v", name, c)
		}
		created[access.Stored(by.Tenant)] = append(created[access.Stored(by.Tenant)], name)
		return api.Decoder{}, nil
	})
	return management, acme, created
}

func TestRecordCreatesTheMeterDecoderOnce(t *testing.T) {
	_, acme, created := meterClients(t)
	acme.record(3303, lwm2m.V1_0)
	if _, err := acme.s.Record(t.Context(), acme.by, 10266, lwm2m.V1_0, true); err != nil || len(created) > 0 {
		t.Errorf("a thermometer and a dry run create %v, %v", created, err)
	}
	acme.record(10272, lwm2m.V1_0)
	if text := acme.record(10266, lwm2m.V1_0)[0].Text; !strings.Contains(text, "oma-meter unpacks") || fmt.Sprint(created) != "map[acme:[oma-meter]]" {
		t.Errorf("%s %v", text, created)
	}
	if got := fmt.Sprint(acme.s.Decoded("acme", "oma-meter")); got != "[10266/6009 10266/6029 10272/6025]" {
		t.Errorf("decoded: %s", got)
	}

	management, acme, created := meterClients(t)
	management.record(10262, lwm2m.V1_0)
	if acme.record(10266, lwm2m.V1_0); created["acme"] != nil {
		t.Error("the inherited decoder is hidden by a new one")
	}
}

func TestARecordedDeliveryObjectIsObservedInstead(t *testing.T) {
	_, acme, _ := meterClients(t)
	acme.record(10272, lwm2m.V1_0)
	for _, step := range []struct {
		record    uint16
		has, want string
	}{
		{10266, "/10262/0 /10266/0 /10266/1", "/10266/0/6029 /10266/1/6029"},
		{10262, "/10262/0 /10263/0 /10266/1 /10272/0", "/10262/0/2 /10272/0/6025"},
		{10263, "/10262/0 /10262/1 /10263/0 /10266/1 /10272/0", "/10262/0/2 /10262/1/2 /10263/0/2"},
		{10263, "/10262 /10266/1 /10272/0", "/10266/1/6029 /10272/0/6025"},
	} {
		acme.record(step.record, lwm2m.V1_0)
		var list link.ObjectList
		for text := range strings.FieldsSeq(step.has) {
			p, _ := lwm2m.ParsePath(text)
			list.Objects = append(list.Objects, link.Object{Path: p})
		}
		var got []string
		for _, o := range acme.s.Set("acme").Observed(list, lwm2m.V1_0) {
			got = append(got, o.Path.String())
		}
		if strings.Join(got, " ") != step.want {
			t.Errorf("of %s: %v, want %s", step.has, got, step.want)
		}
	}
}

// unchanged is the past of a device whose values are all the same again.
type unchanged struct{ devicetype.Past }

func (unchanged) Compare(lwm2m.Path, lwm2m.Value) (known, same bool) { return true, true }

func TestEqualPayloadsReachTheMeterDecoder(t *testing.T) {
	_, acme, _ := meterClients(t)
	acme.record(10262, lwm2m.V1_0)
	var nodes []lwm2m.Node
	for i, payload := range []string{"\x02a", "", "\x02b"} {
		nodes = append(nodes, lwm2m.Node{Path: lwm2m.NewPath(10262, 0, 2, uint16(i)), Value: lwm2m.Opaque([]byte(payload))})
	}
	var out devicetype.MappingResult
	devicetype.Map(time.Now(), &devicetype.Device{Protocols: acme.s.Set("acme"), Cause: devicetype.Observed, Past: unchanged{}}, nodes, devicetype.MappingState{}, &out)
	if len(out.Jobs) != 2 {
		t.Errorf("jobs: %+v", out.Jobs)
	}
}
