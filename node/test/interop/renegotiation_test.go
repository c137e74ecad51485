package interop

import (
	"context"
	"encoding/hex"
	"io"
	"os/exec"
	"strings"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
)

// OpenSSL renegotiates when it reads the line "R", and ends when that is declined.
func TestRenegotiationIsDeclined(t *testing.T) {
	suite.Integration(t)
	openssl := tool(t, "openssl", "openssl")
	n := start(t)
	if err := n.Provision("meter", "meter", []byte(key)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	client := exec.CommandContext(ctx, openssl, "s_client", "-dtls1_2", "-connect", n.coaps.String(),
		"-cipher", "PSK-AES128-GCM-SHA256", "-psk", hex.EncodeToString([]byte(key)), "-psk_identity", "meter")
	in, err := client.StdinPipe() // stays open: its end would end the client
	if err != nil {
		t.Fatal(err)
	}
	io.WriteString(in, "R\n")
	if out, _ := client.CombinedOutput(); !strings.Contains(string(out), "no renegotiation") {
		t.Errorf("the client printed:\n%s", out)
	}
}
