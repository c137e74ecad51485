package provision

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
)

// read is a store in words: a line for each device, and how it ended.
func read(s *SecurityStore, err error) string {
	var b strings.Builder
	for err == nil {
		var line Line
		if line, err = s.Next(); err != nil {
			break
		}
		if line.Faults != nil {
			fmt.Fprintf(&b, "%d %s\n", line.Number, line.Faults.Error())
			continue
		}
		d := line.Device
		fmt.Fprintf(&b, "%d %s %s %q %x", line.Number, d.Endpoint, d.Mode, d.PSKID, d.PSKKey.Bytes())
		if d.BootstrapMode != "" {
			fmt.Fprintf(&b, " bootstrap %s %q %x", d.BootstrapMode, d.BootstrapPSKID, d.BootstrapPSKKey.Bytes())
		}
		for _, s := range d.LwM2MServers() {
			fmt.Fprintf(&b, " %s=%d/%v", s.URI, s.ShortServerID.Value, s.Lifetime.Value)
		}
		b.WriteByte('\n')
	}
	if err != io.EOF {
		fmt.Fprintln(&b, err)
	}
	return b.String()
}

// The base point of P-256, as a public key.
const (
	baseX = "6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296"
	baseY = "4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5"
)

func TestLeshan(t *testing.T) {
	for file, want := range map[string]string{
		// Today's, of the demo server's API.
		`[{"endpoint":"a","tls":{"mode":"psk","details":{"identity":"i","key":"01FF"}}},
		  {"endpoint":"b","tls":{"mode":"rpk","details":{"key":"` + p256Prefix + baseX + baseY + `"}}},{"endpoint":"c","tls":{"mode":"x509"}},
		  {"endpoint":"d","oscore":{"rid":"01","sid":"02","msec":"03"}},{"endpoint":"e","tls":{"mode":"psk","details":{"identity":"i","key":"0"}}}]`: "1 a PSK \"i\" 01ff\n" +
			"2 b RPK \"\" \n3 c X509 \"\" \n" +
			"4 securityMode is OSCORE, which is not supported yet\n5 lwm2m psk_key has an odd number of hex digits; lwm2m psk_id is already used in line 1\n",
		// That of releases before 2.0.
		`[{"endpoint":"a","psk":{"identity":"i","key":"01"}},{"endpoint":"b","rpk":{"x":"` + baseX + `","y":"` + baseY + `","params":"secp256r1"}},{"endpoint":"c","x509":true},{"endpoint":"a","psk":{"identity":"j","key":"01"}}]`: "1 a PSK \"i\" 01\n" +
			"2 b RPK \"\" \n3 c X509 \"\" \n4 endpoint id is already used in line 1\n",
		// Records of Redis.
		"\xef\xbb\xbf{\"ep\":\"a\",\"id\":\"i\",\"psk\":\"01\"}\n{\"ep\":\"b\"}": "1 a PSK \"i\" 01\n2 b NO_SEC \"\" \n",
		`[]`:                                    "",
		`[{"endpoint":7},{"endpoint":"a"},{}]`:  "1 has a field of the wrong type: endpoint; endpoint id is missing; securityMode is missing\n2 a NO_SEC \"\" \n3 endpoint id is missing\n",
		`[{"endpoint":"a"}`:                     "1 a NO_SEC \"\" \nthe file ends in the middle of a list\n",
		`[{"endpoint":"a"},{"endpoint":"secret`: "1 a NO_SEC \"\" \nthe file contains invalid JSON after byte 17, in device 2\n",
		"":                                      "the file is empty\n",
		`[{"endpoint":"caf` + "\xe9" + `"}]`: "the file cannot be read, because line 1 is not valid UTF-8: save the file as UTF-8, " +
			"or name its encoding, such as windows-1252 (Western Europe) or windows-1250 (Central Europe)\n",
		"a;b\n": "the file is not a Leshan security store: it is neither JSON nor a Java serialization stream\n",
	} {
		if got := read(Leshan([]byte(file), Rules{})); got != want {
			t.Errorf("%s\n got %s\nwant %s", file, got, want)
		}
	}
}

// TestJavaStream reads testdata/security.data, which java.io.ObjectOutputStream wrote of
// five objects with the fields of Leshan's SecurityInfo.
func TestJavaStream(t *testing.T) {
	file, err := os.ReadFile("testdata/security.data")
	if err != nil {
		t.Fatal(err)
	}
	want := "1 urn:dev:1 PSK \"meter-1\" 010203ff\n2 urn:dev:2 PSK \"café 😀\\x00\" 09\n" +
		"3 urn:dev:3 RPK \"\" \n4 urn:dev:4 X509 \"\" \n5 lwm2m psk_id is already used in line 1\n"
	if got := read(Leshan(file, Rules{})); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
	for n := range file { // an end in the middle is told, whatever was read before
		if got := read(Leshan(file[:n], Rules{})); !strings.Contains(got, "the file ") {
			t.Fatalf("%d bytes: %s", n, got)
		}
	}
}

const accounts = `# accounts
[Server]
id=1
uri=coap://localhost:5783
lifetime = 300
security=NoSec
[server]
 ID=3
uri=coaps://localhost:5784
security=psk
public=4f75724964656e74697479
secret=4F7572536563726574
[Server]
id=9
bootstrap=YES
uri=coaps://localhost:5684
security=PSK
public=62
secret=01
[Server]
id=5
uri=coaps://h
security=RPK
; any client
[Endpoint]
Delete=/0
Server=1
[Endpoint]
Name=one
Server=3
Server=9
[Endpoint]
Name=two
Server=1
Server=3
[Endpoint]
Name=three
Server=5
Server=7
[Endpoint]
Name=nothing
`

func TestWakaama(t *testing.T) {
	want := "25 endpoint id is missing\n" +
		"28 one PSK \"OurIdentity\" 4f7572536563726574 bootstrap PSK \"b\" 01 coaps://localhost:5784=3/0s\n" +
		"32 two NO_SEC \"\"  coap://localhost:5783=1/5m0s coaps://localhost:5784=3/0s\n" +
		"36 refers to a server that has no [Server] section; securityMode is a raw public key, which is not supported yet\n" +
		"40 securityMode is missing\n"
	for _, file := range []string{accounts, "\xef\xbb\xbf" + strings.ReplaceAll(accounts, "\n", "\r\n")} {
		if got := read(Wakaama([]byte(file), Rules{})); got != want {
			t.Errorf("got %s\nwant %s", got, want)
		}
	}
	for file, want := range map[string]string{
		"":                   "no [Endpoint] section",
		"[Server]\nid=1\n":   "no [Endpoint] section",
		"a;b\n":              "line 1 is not",
		"[Endpoint]\nsecret": "line 2 is not",
	} {
		if _, err := Wakaama([]byte(file), Rules{}); !errors.Is(err, ErrSecurityStore) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", file, err)
		}
	}
}

func fuzz(t *testing.T, s *SecurityStore, err error) {
	for range 100_000 {
		if err != nil {
			return
		}
		_, err = s.Next()
	}
	t.Fatal("it does not end")
}

func FuzzLeshan(f *testing.F) {
	file, err := os.ReadFile("testdata/security.data")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(file)
	f.Add([]byte(`[{"endpoint":"a","tls":{"mode":"psk","details":{"identity":"i","key":"01FF"}}}]`))
	f.Add([]byte(`{"ep":"a","id":"i","psk":"01"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := Leshan(b, Rules{})
		fuzz(t, s, err)
	})
}

func FuzzWakaama(f *testing.F) {
	f.Add([]byte(accounts))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := Wakaama(b, Rules{})
		fuzz(t, s, err)
	})
}
