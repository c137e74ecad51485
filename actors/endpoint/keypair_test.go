package endpoint

import (
	"encoding/hex"
	"fmt"
	"slices"
	"testing"

	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

func TestGoldenCredentialsOfAKeyPair(t *testing.T) {
	const golden = "03" + "0161" + "02ff01" + "0174" + "00" + "0352504b" + "07" + "00" + "aabb"
	raw, _ := hex.DecodeString(golden)
	c, err := ParseCredentials(raw)
	if err != nil || c.Mode != provision.RPK || c.Tenant != "t" || c.Serial != 7 || hex.EncodeToString(c.Append(nil)) != golden {
		t.Fatalf("%+v, %v", c, err)
	}
	if c.Has(c.Identity) || !slices.Equal(c.Identities(), []string{"\xff\x01"}) {
		t.Error("a raw key is claimed, and is no PSK identity")
	}
	c.Mode = provision.PSK
	if _, err := ParseCredentials(c.Append(nil)); err != ErrRecord {
		t.Errorf("version 3 without a key pair: %v", err)
	}
}

func TestGoldenCredentialsOfAKeyPairWithAReplacedBootstrapKey(t *testing.T) {
	const ring = "0003" + "0000" + "0000" + "00" + "00" + "0000" + "00" + "00" + "00" + "01" + "05" + "0162" + "01cc"
	const golden = "05" + "0161" + "02ff01" + "0174" + "0506" + "02ff02" + "dd" + "0352504b" + ring + "07" + "00" + "aabb"
	raw, _ := hex.DecodeString(golden)
	c, err := ParseCredentials(raw)
	if err != nil || c.Mode != provision.RPK || c.Serial != 7 || hex.EncodeToString(c.Append(nil)) != golden {
		t.Fatalf("%+v, %v", c, err)
	}
	r := c.Ring()
	if !r.Server.Accepts(6) || len(r.Bootstrap.Ended) != 1 || r.Bootstrap.Ended[0].Identity != "b" {
		t.Errorf("the former public key or the ended bootstrap key is missing: %+v", r)
	}
}

func TestTheContactHasTheSecurityMode(t *testing.T) {
	for i, want := range []provision.SecurityMode{provision.PSK, provision.X509, provision.RPK, provision.EST} {
		var read Contact
		raw := (&Contact{Secured: true, KeyPair: KeyPairMode(i)}).Append(nil)
		if err := read.Parse(raw); err != nil || read.SecurityMode() != want || i > 0 && raw[3] != byte(i<<6) {
			t.Errorf("%x is %s, %v", raw, read.SecurityMode(), err)
		}
	}
}

func TestGoldenConfigurationWithEndedKeys(t *testing.T) {
	const ring = "0003" + "0000" + "0000" + "00" + "00" + "0000" + "00" + "00" + "00" + "01" + "05" + "0162" + "01cc"
	golden := "02" + ring + provisionForm[2:]
	raw, _ := hex.DecodeString(golden)
	p, err := ParseProvision(raw)
	if err != nil || p.Serial != 300 || hex.EncodeToString(p.Append(nil)) != golden {
		t.Fatalf("%+v, %v", p, err)
	}
	sealed, err := Sealed(wire.ClassProvision, raw)
	if got := fmt.Sprintf("%x", sealed); err != nil || got != "[aabb cc]" {
		t.Errorf("the encrypted parts are %s, %v", got, err)
	}
}
