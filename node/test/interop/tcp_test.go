package interop

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/service/pki/pkitest"
)

// registerOverTCP registers "meter" with an object list that needs several frames, and updates the registration. Each
// run of the client makes a connection of its own.
func (c libcoap) registerOverTCP(n node, securityMode string) (location string) {
	c.t.Helper()
	links, paths := manyObjects()
	all := c.ask("-m", "post", "-t", "40", "-b", "256", "-f", c.file(links), "/rd?ep=meter&lt=300&lwm2m=1.1&b=T")
	if all[0].code != "CSM" || !slices.ContainsFunc(all, func(h heard) bool { return h.code == "2.31" }) {
		c.t.Errorf("heard %+v, want a CSM first, and 2.31 for the first blocks", all)
	}
	location = c.locationOf(all[len(all)-1])
	c.last("2.04", "-m", "post", "/"+location+"?lt=600")
	r := registration(c.t, n.device(c.t, location, "meter"))
	for name, want := range map[string]string{
		"objects": `["` + strings.Join(paths, `","`) + `"]`, "lifetime": "600", "securityMode": `"` + securityMode + `"`,
	} {
		if got := string(r.Get(name)); got != want {
			c.t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
	return location
}

func TestLibcoapOverTCP(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c, n := startLibcoap(t)
	c.base = "coap+tcp://" + n.tcp.String()
	location := c.registerOverTCP(n, "NO_SEC")
	// An unencrypted connection belongs to a device only after its Register or Update.
	c.last("4.04", "-m", "post", "-t", "110", "-e", `[{"n":"/3303/0/5700","v":21.5}]`, "/dp")
	c.last("4.04", "-m", "post", "/rd/aaaaaaaaaaaa")
	c.last("4.00", "-m", "post", "-t", "40", "-e", "</3/0>", "/rd?lt=300")
	c.last("2.05", "-m", "get", "/.well-known/core")
	c.last("2.02", "-m", "delete", "/"+location)
	c.last("4.04", "-m", "post", "/"+location)
}

func TestLibcoapOverTLS(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	sealed(t, func(t *testing.T, c libcoap, n node) {
		device := addCertifiedMeter(t, n)
		c.base = "coaps+tcp://" + n.tls.String()
		c.proof = []string{"-c", c.file(device.PEM()), "-j", c.file(device.KeyPEM()), "-C", c.file(serversCA(t, n))}
		location := c.registerOverTCP(n, "X509")
		c.last("2.04", "-m", "post", "-t", "110", "-e", `[{"n":"/3303/0/5700","v":21.5}]`, "/dp")
		n.value(t, n.device(t, location, "meter").ID, "/3303/0/5700", "21.5")
		c.last("4.03", registering("&ep=another")...)

		plain := libcoap{t: t, tool: c.tool, base: "coap+tcp://" + n.tcp.String()}
		plain.last("4.03", registering("&ep=meter")...)
		plain.last("4.03", "-m", "delete", "/"+location)
		c.last("2.02", "-m", "delete", "/"+location)
	})
}

// wantRejection waits until the list of rejected devices has an entry with the cause.
func (n node) wantRejection(t *testing.T, cause string) {
	t.Helper()
	err := apptest.Eventually(func() error {
		var rejections api.Refusals
		reply, err := n.Expect(http.StatusOK, http.MethodGet, platform.RefusalsPath, "")
		if err == nil {
			err = json.Unmarshal(reply.Body, &rejections)
		}
		if err == nil && !slices.ContainsFunc(rejections.List, func(r api.Refusal) bool { return r.Cause == cause }) {
			err = fmt.Errorf("no rejection has the cause %s: %s", cause, reply.Body)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// OpenSSL sends a CSM and a Register. Only the device's own certificate gets a response.
func TestOpenSSLOverTLS(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	openssl := tool(t, "openssl", "openssl")
	const created, aborted, alert = "\x41token", "the server does not accept the device's certificate", "SSL alert number"
	register := registerMeter().request
	frames, _ := (&coap.Message{Code: coap.CSM}).AppendFrame(nil)
	frames, _ = register.AppendFrame(frames)
	for version, rejected := range map[string]string{"-tls1_2": alert + " 42", "-tls1_3": aborted} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			n, file := start(t), libcoap{t: t}.file
			device := addCertifiedMeter(t, n)
			certificate := func(p *pkitest.Pair) []string {
				return []string{"-cert", file(p.PEM()), "-key", file(p.KeyPEM())}
			}
			connect := []string{
				"s_client", version, "-quiet", "-connect", n.tls.String(), "-alpn", "coap",
				"-CAfile", file(serversCA(t, n)), "-verify_return_error", "-verify_ip", "127.0.0.1",
			}
			for _, c := range []struct {
				name        string
				credentials []string
				want, cause string
			}{
				{"no certificate", nil, alert, "tls_handshake"},
				{"a pre-shared key", []string{"-psk", hex.EncodeToString([]byte(key)), "-psk_identity", "meter"}, alert, "tls_handshake"},
				{"an unknown CA", certificate(pkitest.NewCA("stranger", nil).Issue("meter")), rejected, "unknown_ca"},
				{"its own certificate", certificate(device), created, ""},
			} {
				// A rejected client runs until the server closes the connection.
				printed := converse(t, openssl, slices.Concat(connect, c.credentials), frames, created)
				if !strings.Contains(printed, c.want) || c.want != created && strings.Contains(printed, created) {
					t.Errorf("with %s, want %q, but the client printed %q", c.name, c.want, printed)
				}
				if c.cause != "" {
					n.wantRejection(t, c.cause)
				}
			}
		})
	}
}
