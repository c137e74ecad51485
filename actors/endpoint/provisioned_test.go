package endpoint

import (
	"bytes"
	"encoding/hex"
	"errors"
	"testing"

	"dormouse/internal/domain/provision"
)

// provisionForm is the golden bytes of docs/formats/provision.md.
const provisionForm = "01" + "ac02" + "f4dbd8efb268" + "0c" + "0101016105064e4f5f534543" + "aabb"

func TestProvisionBothWaysAndCut(t *testing.T) {
	p := Provision{Serial: 300, Changed: at, Device: provision.Device{Endpoint: "a", Mode: provision.NoSec}, Keys: []byte{0xaa, 0xbb}}
	raw := p.Append([]byte{0xee})[1:]
	if got := hex.EncodeToString(raw); got != provisionForm {
		t.Errorf("\n got %s\nwant %s", got, provisionForm)
	}
	got, err := ParseProvision(raw)
	if err != nil || got.Serial != 300 || !got.Changed.Equal(at) || got.Device.Endpoint != "a" || !bytes.Equal(got.Keys, p.Keys) {
		t.Errorf("%+v, %v", got, err)
	}
	for n := range len(raw) - len(p.Keys) {
		if _, err := ParseProvision(raw[:n]); !errors.Is(err, ErrRecord) {
			t.Errorf("cut at %d: %v", n, err)
		}
	}
}
