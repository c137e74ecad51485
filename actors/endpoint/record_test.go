package endpoint

import (
	"bytes"
	"encoding/hex"
	"errors"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/actors/desired"
	"dormouse/actors/observe"
	"dormouse/codec/exchange"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/reading"
)

// at is a time as records keep it: whole milliseconds.
var at = time.UnixMilli(1_793_534_400_250)

func path(t testing.TB, s string) lwm2m.Path {
	t.Helper()
	p, err := lwm2m.ParsePath(s)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// registrations are the golden bytes of docs/formats/endpoint.md.
func registrations(t testing.TB) []struct {
	name string
	reg  Registration
	hex  string
} {
	plain := Settings{Format: lwm2m.FormatNone}
	return []struct {
		name string
		reg  Registration
		hex  string
	}{
		{"ended", Registration{Name: "a", Created: at, Count: 7, Since: at, Version: lwm2m.V1_0, Lifetime: 86400, Binding: "U", Settings: plain}, "010109f4dbd8efb2680161000213000007f4dbd8efb268010080c60a0001550000"},
		{"full", Registration{
			Name: "urn:dev:1", Tenant: "t1", Created: at,
			Registered: true, Count: 0x0102, Since: at.Add(time.Second), Version: lwm2m.V1_1, Lifetime: 60,
			Binding: "UT", Queue: true, SMS: "49123", Profile: "6:1234abcd", AwakeTime: 5 * time.Second, HasAwake: true,
			Extra: []query.Pair{{Name: "hb", Flag: true}, {Name: "x", Value: "y"}},
			Objects: link.ObjectList{Root: "/lwm2m", Formats: []lwm2m.Format{lwm2m.FormatSenMLCBOR, lwm2m.FormatTLV},
				Objects: []link.Object{{Path: path(t, "/3/0")}, {Path: path(t, "/5"), Version: lwm2m.Version{Major: 1, Minor: 1}}}},
			Settings: Settings{AwakeTime: 20 * time.Second, HasAwake: true, RequestTimeout: 10 * time.Second,
				Format: lwm2m.FormatTLV, Interval: 30, Fragments: `{"note":"x"}`, Log: provision.LogVerbose}, Events: 300,
			Observations: observe.Set{
				{Token: ids.Token{1, 2, 3, 4, 5, 6, 7, 8}, Paths: []lwm2m.Path{path(t, "/3/0/9")}, Format: lwm2m.FormatTLV, Query: "pmin=5", Since: at},
				{Token: ids.Token{9}, Paths: []lwm2m.Path{path(t, "/1/0"), path(t, "/3")}, Composite: true, Format: lwm2m.FormatSenMLCBOR, Pending: true},
			},
			Attributes: []Attributes{{Path: path(t, "/3/0/9"), Text: "pmin=5&pmax=10", Pending: true}, {Path: path(t, "/3"), Text: "con=1"}},
			Refused:    []lwm2m.Format{lwm2m.FormatSenMLJSON},
		}, "010113f4dbd8efb2680975726e3a6465763a310274310225070102c4ebd8efb26801017880c8afa025025554053439313233" +
			"0a363a3132333461626364030a010268620000017801790418062f6c776d326d0200702d1602000300000000010005010105" +
			"0f0480a0be8195018090dfc04a2d163c060c7b226e6f7465223a2278227d07360001020304050607082d16f4dbd8efb26806" +
			"706d696e3d35010300030000000903090000000000000000700000020200010000010003082101030003000000090e706d69" +
			"6e3d3526706d61783d31300001000305636f6e3d310902006e100304ac02"},
	}
}

func TestRegistrationBothWaysAndCut(t *testing.T) {
	for _, tc := range registrations(t) {
		raw := tc.reg.Append([]byte{0xee})[1:]
		if got := hex.EncodeToString(raw); got != tc.hex {
			t.Errorf("%s:\n got %s\nwant %s", tc.name, got, tc.hex)
		}
		got, err := ParseRegistration(raw)
		if err != nil || !reflect.DeepEqual(got, &tc.reg) {
			t.Errorf("%s: %+v, %v\nwant %+v", tc.name, got, err, tc.reg)
		}
		whole := sectionEnds(raw)
		for n := range raw {
			if got, err := ParseRegistration(raw[:n]); whole[n] != (err == nil) || err != nil && (got != nil || !errors.Is(err, ErrRecord)) {
				t.Errorf("%s cut at %d: %v, %v", tc.name, n, got, err)
			}
		}
	}
}

// sectionEnds are where a record may end: the sections before are whole.
func sectionEnds(raw []byte) map[int]bool {
	ends := map[int]bool{1: true}
	f := wire.NewFields(raw[1:])
	for f.Len() > 0 {
		f.Section()
		ends[len(raw)-f.Len()] = true
	}
	return ends
}

// TestRegistrationOfNewerVersion: sections that are not known are skipped, another
// version of the whole is not read.
func TestRegistrationOfNewerVersion(t *testing.T) {
	for _, tc := range registrations(t) {
		raw := wire.CloseSection(append(tc.reg.Append(nil), "new"...), len(tc.reg.Append(nil)), 200)
		if got, err := ParseRegistration(raw); err != nil || !reflect.DeepEqual(got, &tc.reg) {
			t.Errorf("%s: %+v, %v", tc.name, got, err)
		}
		raw[0]++
		if _, err := ParseRegistration(raw); !errors.Is(err, ErrRecord) {
			t.Errorf("%s: version %d: %v", tc.name, raw[0], err)
		}
	}
}

// TestRegistrationOfNextLevel: a program that reads the next level reads both, any
// other only the ordinary form.
func TestRegistrationOfNextLevel(t *testing.T) {
	next := format.Range{Oldest: format.OldestOpened, Newest: format.Synthetic}
	for _, tc := range registrations(t) {
		raw := tc.reg.AppendAt(format.Synthetic, nil)
		if got := hex.EncodeToString(raw); got != "ee0973796e746865746963"+tc.hex[2:] {
			t.Errorf("%s: %s", tc.name, got)
		}
		for _, b := range [][]byte{raw, tc.reg.Append(nil)} {
			if got, err := parseRegistration(b, next); err != nil || !reflect.DeepEqual(got, &tc.reg) {
				t.Errorf("%s: %x: %+v, %v", tc.name, b, got, err)
			}
		}
		for n := range 11 {
			if _, err := parseRegistration(raw[:n], next); !errors.Is(err, ErrRecord) {
				t.Errorf("%s cut at %d: %v", tc.name, n, err)
			}
		}
		if _, err := parseRegistration(raw, format.Program()); !errors.Is(err, ErrRecord) {
			t.Errorf("%s, read by this program: %v", tc.name, err)
		}
	}
}

func TestTimeOfChange(t *testing.T) {
	r := Registration{Name: "a", Created: at, Settings: Settings{Format: lwm2m.FormatNone, Fragments: `{"x":1}`}}
	first := r.Append(nil)
	r.Settings.Changed = at
	second := r.Append(nil)
	if got, want := hex.EncodeToString(second), hex.EncodeToString(first)+"1106"+hex.EncodeToString(wire.AppendTime(nil, at)); got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got, err := ParseRegistration(second); err != nil || !reflect.DeepEqual(got, &r) {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err := ParseRegistration(first); err != nil || !got.Settings.Changed.IsZero() {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestRegistrationOfAnEndDevice(t *testing.T) {
	r, want := &Registration{}, EndDevice{"A", "d1", 7}
	r.learn().endDevice = want
	record := r.Append(nil)
	if got, err := ParseRegistration(record); err != nil || got.EndDevice() != want || !strings.HasSuffix(hex.EncodeToString(record), "1a07"+"0141"+"026431"+"0007") {
		t.Errorf("%x: %v", record, err)
	}
}

func TestRestless(t *testing.T) {
	r := Registration{Name: "a", Created: at, Settings: Settings{Format: lwm2m.FormatNone}}
	first := r.Append(nil)
	r.Restless = true
	second := r.Append(nil)
	if got, want := hex.EncodeToString(second), hex.EncodeToString(first)+"120101"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got, err := ParseRegistration(second); err != nil || !reflect.DeepEqual(got, &r) {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err := ParseRegistration(first); err != nil || got.Restless {
		t.Errorf("%+v, %v", got, err)
	}
}

func contacts() []struct {
	name    string
	contact Contact
	hex     string
} {
	v4 := wire.ReturnPath{Peer: netip.MustParseAddrPort("192.0.2.1:5683")}
	var answers exchange.Answers
	answers.Remember(at, 0x01020304, 7, true, []byte("abc"))
	return []struct {
		name    string
		contact Contact
		hex     string
	}{
		{"least", Contact{LastContact: at, LastUpdate: at, Path: v4}, "0100f4dbd8efb268000000c00002011633000000000000"},
		{"for ever", Contact{LastContact: at, LastUpdate: at.Add(-time.Second), Path: v4, Registered: true, Count: 3, MessageID: 0xabcd,
			HasWindow: true, Signposted: true}, "0158f4dbd8efb268d00f0000c0000201163300030000abcd00"},
		{"full", Contact{
			LastContact: at, LastUpdate: at.Add(-time.Minute),
			Path:       wire.ReturnPath{Peer: netip.MustParseAddrPort("[2001:db8::1]:5683"), Local: netip.MustParseAddr("2001:db8::2"), Listener: 1},
			Registered: true, Count: 0xffff, Lifetime: 1 << 32, HasWindow: true, Window: 5 * time.Second, Queue: true, Restore: true,
			MessageID: 1, Timer: at.UnixMilli() + 60000, Signposted: true, Asleep: true, Active: 3, Redelivered: 1, Values: 300,
			Marks:   []observe.Mark{{Sequence: 1<<24 - 1, At: at}, {}},
			Answers: answers.Append(nil, at, 2),
		}, "01fff4dbd8efb268c0a907070120010db8000000000000000000000001163320010db8000000000000000000000002ffff80" +
			"8080801088270001b485e0efb2680301ac02000cffffff07f4dbd8efb268000001016ae729c00102030400070103616263"},
		{"not responding", Contact{LastContact: at, LastUpdate: at, Path: v4, Reach: 94, NotResponding: true},
			"060000000000035e" + "f4dbd8efb268000000c00002011633000000000000"},
		{"with a stopped clock", Contact{LastContact: at, LastUpdate: at, Path: v4, StoppedAt: 64},
			"06000000000004" + "8001" + "f4dbd8efb268000000c00002011633000000000000"},
		{"credentials alone", Contact{LastContact: at, LastUpdate: at, Bare: true, Secured: true}, "020013f4dbd8efb26800000000000000"},
		{"session alone", Contact{LastContact: at, LastUpdate: at, Path: v4, Bare: true, Secured: true, Unproven: true, Session: []byte{0x12, 0xc1, 7, 0xe8, 7}, Secret: []byte("sealed")}, "02000ff4dbd8efb268000000c000020116330000000000000512c107e807067365616c6564"},
		{"registered by DTLS", Contact{LastContact: at, LastUpdate: at, Path: v4, Registered: true, Lifetime: 60, Secured: true, Session: []byte{0x12, 64, 0}, Secret: []byte{1}}, "02100af4dbd8efb268000000c0000201163300003c000000031240000101"},
		{"with a secret of its own", Contact{LastContact: at, LastUpdate: at, Path: v4, Registered: true, Lifetime: 60, Secured: true, Session: []byte{0x12, 64, 0}, SecretApart: true}, "05100a000010f4dbd8efb268000000c0000201163300003c00000003124000"},
		{"to be read, and missing", Contact{LastContact: at, LastUpdate: at, Path: v4, Registered: true, Lifetime: 60, Unread: true, Missing: true}, "03100003f4dbd8efb268000000c0000201163300003c000000"},
		{"signed off, with beats", Contact{LastContact: at, LastUpdate: at, Path: v4, Lifetime: 60, SignedOff: true, Beats: busyBeats()}, "0300000cf4dbd8efb268000000c0000201163300003c0000007f589d627589d62704081627ff7f"},
		{"under alarm rules", Contact{LastContact: at, LastUpdate: at, Path: v4, Registered: true, Lifetime: 60, Rules: true, RulesSilence: true}, "0410000060f4dbd8efb268000000c0000201163300003c000000"},
		{"a gateway", Contact{LastContact: at, LastUpdate: at, Path: v4, Registered: true, Lifetime: 60, AsGateway: 3}, "051000000003f4dbd8efb268000000c0000201163300003c000000"},
		{"an end device", Contact{LastContact: at, LastUpdate: at, Registered: true, Lifetime: 60, Gateway: 7, Overdue: true}, "05101000000c0000000000000007f4dbd8efb2680000003c000000"},
		{"in a campaign", Contact{LastContact: at, LastUpdate: at, Path: v4, Registered: true, Lifetime: 60, Campaigns: true}, "0410000010f4dbd8efb268000000c0000201163300003c000000"},
		{"drifted from its profile", Contact{LastContact: at, LastUpdate: at, Path: v4, Registered: true, Lifetime: 60, Desired: desired.Drifted, DesiredDue: true}, "041000000bf4dbd8efb268000000c0000201163300003c000000"},
		{"with what it reported", Contact{LastContact: at, LastUpdate: at, Path: v4, Registered: true, Lifetime: 60, Missing: true, Data: []byte{1, 2}}, "03108002f4dbd8efb268000000c0000201163300003c000000020102"},
	}
}

func TestContactBothWaysAndCut(t *testing.T) {
	for _, tc := range contacts() {
		raw := tc.contact.Append([]byte{0xee})[1:]
		if got := hex.EncodeToString(raw); got != tc.hex {
			t.Errorf("%s:\n got %s\nwant %s", tc.name, got, tc.hex)
		}
		var got Contact
		if err := got.Parse(raw); err != nil || !bytes.Equal(got.Append(nil), raw) {
			t.Errorf("%s: %+v, %v", tc.name, got, err)
		}
		if len(got.Answers) == 0 {
			got.Answers = nil
		}
		if !reflect.DeepEqual(got, tc.contact) {
			t.Errorf("%s: %+v\nwant %+v", tc.name, got, tc.contact)
		}
		version := byte(contactVersion1)
		if tc.contact.sixth() != 0 {
			version = contactVersion6
		} else if tc.contact.fifth() != 0 {
			version = contactVersion5
		} else if tc.contact.fourth() != 0 {
			version = contactVersion4
		} else if tc.contact.last() != 0 || len(tc.contact.Data) > 0 {
			version = contactVersion3
		} else if tc.contact.more() != 0 {
			version = contactVersion2
		}
		if raw[0] != version {
			t.Errorf("%s: version %d", tc.name, raw[0])
		}
		for n := range len(raw) - len(tc.contact.Answers) {
			if err := got.Parse(raw[:n]); !errors.Is(err, ErrRecord) {
				t.Errorf("%s cut at %d: %v", tc.name, n, err)
			}
		}
	}
}

// TestContactCutInItsAnswers: what is left of the answers is theirs to judge,
// and an endpoint is not built from a part of them.
func TestContactCutInItsAnswers(t *testing.T) {
	shard := &Shard{Env: newWorld(t).env}
	full := contacts()[2].contact
	raw := full.Append(nil)
	for n := 1; n < len(full.Answers); n++ {
		if _, err := Load(shard, 1, raw[:len(raw)-n]); err == nil {
			t.Errorf("%d bytes cut", n)
		}
	}
	if _, err := Load(shard, 1, raw); err != nil {
		t.Error(err)
	}
}

func TestContactRefusesAFifthByteThatItNeverWrites(t *testing.T) {
	gateway := (&Contact{LastContact: at, LastUpdate: at, AsGateway: 1}).Append(nil)
	endDevice := (&Contact{LastContact: at, LastUpdate: at, Gateway: 7}).Append(nil)
	for name, tc := range map[string]struct {
		record []byte
		fifth  byte
	}{
		"no flag":                    {gateway, 0},
		"an unknown flag":            {gateway, 1 | 128},
		"a secret without a session": {gateway, 1 | contactSecretApart},
		"an overdue gateway":         {gateway, 1 | contactOverdue},
		"a gateway behind another":   {endDevice, 1 | contactEndDevice},
	} {
		tc.record[5] = tc.fifth
		if err := new(Contact).Parse(tc.record); err == nil {
			t.Errorf("%s is taken", name)
		}
	}
}

func values(t testing.TB) []struct {
	name  string
	value LastValue
	hex   string
} {
	return []struct {
		name  string
		value LastValue
		hex   string
	}{
		{"text", LastValue{Value: lwm2m.String("abc"), At: at, Received: at}, "00f4dbd8efb2680103616263"},
		{"integer, stamped", LastValue{Value: lwm2m.Integer(-750), At: time.Unix(0, at.UnixNano()-1), Stamped: true, Received: at}, "01f4dbd8efb268fec9c1b59a82f5e33102db0b"},
		{"disputed", LastValue{Value: lwm2m.Integer(-750), At: time.Unix(0, at.UnixNano()-1), Stamped: true, Received: at,
			setback: reading.Setback{First: reading.Time{Stamp: 1, Arrival: 2}, Messages: 3, Doubt: reading.Still, Sum: 5}},
			"11f4dbd8efb268fec9c1b59a82f5e331" + "030204030a" + "02db0b"},
		{"float", LastValue{Value: lwm2m.Float(22.5), At: at, Received: at}, "00f4dbd8efb26804808080808080a09b40"},
		{"outdated", LastValue{Value: lwm2m.String("abc"), At: at, Received: at, Outdated: true}, "02f4dbd8efb2680103616263"},
		{"none", LastValue{At: at, Received: at}, "00f4dbd8efb26800"},
	}
}

func TestLastValueBothWaysAndCut(t *testing.T) {
	for _, tc := range values(t) {
		raw := tc.value.Append([]byte{0xee})[1:]
		if got := hex.EncodeToString(raw); got != tc.hex {
			t.Errorf("%s:\n got %s\nwant %s", tc.name, got, tc.hex)
		}
		got, err := ParseLastValue(raw)
		if err != nil || !reflect.DeepEqual(got, tc.value) {
			t.Errorf("%s: %+v, %v; want %+v", tc.name, got, err, tc.value)
		}
		for n := range raw {
			if _, err := ParseLastValue(raw[:n]); !errors.Is(err, ErrRecord) {
				t.Errorf("%s cut at %d: %v", tc.name, n, err)
			}
		}
		if _, err := ParseLastValue(append(raw, 0)); !errors.Is(err, ErrRecord) {
			t.Errorf("%s: a byte too many: %v", tc.name, err)
		}
	}
}

func TestMalformedContacts(t *testing.T) {
	full := contacts()[2].contact
	good := hex.EncodeToString(full.Append(nil))
	for name, raw := range map[string]string{
		"empty":           "",
		"version 2":       "02" + good[2:],
		"unknown address": good[:4] + "00" + "00" + "08" + strings.Repeat("00", 40),
		"broken marks":    strings.Replace(good, "ffffff07", "ffffffff", 1),
	} {
		b, err := hex.DecodeString(raw)
		if err != nil {
			t.Fatal(name, err)
		}
		var c Contact
		if err := c.Parse(b); !errors.Is(err, ErrRecord) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzParseRegistration(f *testing.F) {
	for _, tc := range registrations(f) {
		f.Add(tc.reg.Append(nil))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := ParseRegistration(data)
		if err != nil {
			return
		}
		once := r.Append(nil)
		again, err := ParseRegistration(once)
		if err != nil || !bytes.Equal(again.Append(nil), once) {
			t.Fatalf("%x became %x: %v", data, once, err)
		}
	})
}

func FuzzParseContact(f *testing.F) {
	for _, tc := range contacts() {
		f.Add(tc.contact.Append(nil))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var c, again Contact
		if c.Parse(data) != nil {
			return
		}
		once := c.Append(nil)
		if err := again.Parse(once); err != nil || !bytes.Equal(again.Append(nil), once) {
			t.Fatalf("%x became %x: %v", data, once, err)
		}
	})
}

func FuzzParseLastValue(f *testing.F) {
	for _, tc := range values(f) {
		f.Add(tc.value.Append(nil))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		v, err := ParseLastValue(data)
		if err != nil {
			return
		}
		once := v.Append(nil)
		again, err := ParseLastValue(once)
		if err != nil || !bytes.Equal(again.Append(nil), once) {
			t.Fatalf("%x became %x: %v", data, once, err)
		}
	})
}

func TestRedeliveriesEndBeforeTheirCounterOverflows(t *testing.T) {
	for limit, want := range map[int]uint16{10: 10, 65535: 65535, 65536: 65535, 1 << 30: 65535} {
		var c, stored Contact
		for i := 0; i < 1<<17 && c.MayRedeliver(limit); i++ {
			c.Redelivered++
		}
		err := stored.Parse(c.Append(nil))
		if err != nil || stored.Redelivered != want || stored.MayRedeliver(limit) {
			t.Errorf("with the limit %d, the record counts %d redeliveries: %v", limit, stored.Redelivered, err)
		}
	}
}
