package binaries

import (
	"bytes"
	"encoding/hex"
	"strings"
	"testing"
	"time"
)

// The bytes are those of docs/formats/binary.md.
func TestImageIsGolden(t *testing.T) {
	image := Image{7, Head{Upload: 0x0102030405060708, Part: PartSize, Length: 300}, bytes.Repeat([]byte{0xab}, 32), time.UnixMilli(5), true}
	raw := image.Append(nil)
	if got, want := hex.EncodeToString(raw), "01010a"+strings.Repeat("ab", 32)+"010102030405060708808008ac02"; got != want {
		t.Fatalf("%s, want %s", got, want)
	}
	if again, err := ParseImage(7, raw); err != nil || !bytes.Equal(again.Append(nil), raw) {
		t.Errorf("%+v, %v", again, err)
	}
	for cut := range raw {
		if _, err := ParseImage(7, raw[:cut]); err == nil {
			t.Errorf("%d bytes are read as an image", cut)
		}
	}
}
