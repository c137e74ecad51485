package session

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
)

var (
	goldenID     = ids.SessionID{0x20, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15}
	goldenMaster = [48]byte(bytes.Repeat([]byte{0x11}, 48))
	goldenKeys   = "200102030405060708090a0b0c0d0e0f" + strings.Repeat("11", 48)
)

var goldenResumptions = []struct {
	hex string
	Resumption
}{
	{
		"01" + "01" + goldenKeys + "e3b0c44298fc1c14" + "c0a8" + "0000" + "0161" + "00" + "07" + "d00f" + "00",
		Resumption{
			ID: goldenID, Master: goldenMaster, Suite: dtlsrec.CCM8, ExtendedMaster: true, ServerName: HashServerName(""),
			Identity: "a", Serial: 7, Created: time.UnixMilli(1000),
		},
	},
	{
		"01" + "00" + goldenKeys + "ca978112ca1bbdca" + "c0ae" + "0200" + "00" + "02aabb" + "ac02" + "d00f" + "8101",
		Resumption{
			ID: goldenID, Master: goldenMaster, Suite: dtlsrec.ECDSACCM8, ServerName: HashServerName("A"), RecordLimit: 512,
			Proof: []byte{0xaa, 0xbb}, Serial: 300, Created: time.UnixMilli(1000), Turn: 129,
		},
	},
}

func TestResumptionsAreGolden(t *testing.T) {
	for _, tc := range goldenResumptions {
		raw := unhex(t, tc.hex)
		if got := tc.Append(nil); !bytes.Equal(got, raw) {
			t.Errorf("%x, want %x", got, raw)
		}
		for cut := range raw {
			if _, err := ParseResumption(raw[:cut]); !errors.Is(err, ErrRecord) {
				t.Errorf("%d of %d bytes: %v", cut, len(raw), err)
			}
		}
		got, err := ParseResumption(raw)
		if err != nil || !got.Created.Equal(tc.Created) {
			t.Fatalf("%+v, %v", got, err)
		}
		clear(raw)
		if got.Created = tc.Created; !reflect.DeepEqual(*got, tc.Resumption) {
			t.Errorf("%+v, want %+v", got, tc.Resumption)
		}
	}
}

func TestMalformedResumptions(t *testing.T) {
	good := goldenResumptions[1].hex
	for name, text := range map[string]string{
		"version":      "02" + good[2:],
		"flag":         "0102" + good[4:],
		"suite":        strings.Replace(good, "c0ae", "1301", 1),
		"record limit": strings.Replace(good, "c0ae0200", "c0ae003f", 1),
		"long proof":   strings.Replace(good, "02aabb", "51"+strings.Repeat("aa", MaxProof+1), 1),
	} {
		if _, err := ParseResumption(unhex(t, text)); !errors.Is(err, ErrRecord) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestResumptionExpiresInTheLastQuarterOfItsAge(t *testing.T) {
	for random, want := range map[[2]byte]time.Duration{{0, 0}: 720, {0x80, 0}: 630, {0xff, 0xff}: 540} {
		r := Resumption{ID: ids.SessionID{14: random[0], 15: random[1]}, Created: time.UnixMilli(1000)}
		if got := r.Expires(720 * time.Hour).Sub(r.Created); got.Round(time.Minute) != want*time.Hour {
			t.Errorf("an ID that ends in %x expires after %v", random, got)
		}
	}
}

func FuzzParseResumption(f *testing.F) {
	for _, tc := range goldenResumptions {
		f.Add(unhex(f, tc.hex))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := ParseResumption(b)
		if err != nil {
			return
		}
		again, err := ParseResumption(r.Append(nil))
		if err != nil || !bytes.Equal(again.Append(nil), r.Append(nil)) {
			t.Fatalf("%x is read as %+v, and then as %+v, %v", b, r, again, err)
		}
		secrets := dtlsrec.Secrets{Suite: r.Suite, Master: r.Master[:]}
		_, err = New(Established{Secrets: secrets, Proof: r.Proof, RecordLimit: r.RecordLimit})
		if err != nil {
			t.Fatalf("%x cannot be resumed: %v", b, err)
		}
	})
}
