package interop

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

func post(t testing.TB, api *apptest.API, path string, members map[string]string) {
	t.Helper()
	body, _ := json.Marshal(members)
	if _, err := api.Expect(http.StatusCreated, http.MethodPost, path, string(body)); err != nil {
		t.Fatal(err)
	}
}

func trustCA(t testing.TB, api *apptest.API, ca *pkitest.Pair) {
	t.Helper()
	post(t, api, pki.Path("management"), map[string]string{"certInPemFormat": ca.PEM(), "status": pki.Enabled})
}

// serversCA returns the CA of the LwM2M server's certificate, as PEM.
func serversCA(t *testing.T, n node) string {
	t.Helper()
	var view pki.ServerView
	reply, err := n.Expect(http.StatusOK, http.MethodGet, pki.ServerCertificatesPath+"/lwm2m", "")
	if err == nil {
		err = json.Unmarshal(reply.Body, &view)
	}
	if err != nil {
		t.Fatal(err)
	}
	return view.CA
}

// wantMode checks that a Register has made the device registered with a security mode.
func (c libcoap) wantMode(n node, name, mode string) {
	c.t.Helper()
	location := c.locationOf(c.last("2.01", registering("&ep="+name)...))
	if got := registration(c.t, n.device(c.t, location, name)).Get("securityMode"); string(got) != strconv.Quote(mode) {
		c.t.Errorf("%s is registered with %s, want %s", name, got, mode)
	}
	c.last("2.04", "-m", "post", "/"+location)
	c.last("4.03", registering("&ep=another")...)
}

// wantRefused checks that the handshake fails, and that the node counts it under a kind.
func (c libcoap) wantRefused(n node, kind string) {
	c.t.Helper()
	if all, printed := c.run(registering("")...); len(all) > 0 || n.log.count("kind="+kind) != 1 {
		c.t.Errorf("want %s; heard %+v\n%s", kind, all, printed)
	}
}

func TestLibcoapWithACertificate(t *testing.T) {
	suite.Integration(t)
	sealed(t, func(t *testing.T, c libcoap, n node) {
		maker := pkitest.NewCA("maker", nil)
		trustCA(t, n.API, maker)
		post(t, n.API, platform.RegistrationsPath, map[string]string{"endpointId": "meter", "securityMode": "X509", "bootstrapSecurityMode": "X509"})
		with := func(p *pkitest.Pair) libcoap {
			c := c
			c.proof = []string{"-c", c.file(p.PEM()), "-j", c.file(p.KeyPEM()), "-C", c.file(serversCA(t, n))}
			return c
		}
		with(pkitest.NewCA("stranger", nil).Issue("meter")).wantRefused(n, "unknown_ca")
		device := with(maker.Issue("meter"))
		device.wantMode(n, "meter", "X509")
		device.base = "coaps://" + n.bootstraps.String()
		device.last("2.04", "-m", "post", "/bs?ep=meter")
	})
}

func TestLibcoapWithARawKey(t *testing.T) {
	suite.Integration(t)
	program := tool(t, "coap-client-gnutls", "libcoap3-bin") // over OpenSSL, libcoap has no raw keys
	n, maker := start(t), pkitest.NewCA("maker", nil)
	key := maker.Issue("")
	post(t, n.API, platform.RegistrationsPath, map[string]string{"endpointId": "meter", "securityMode": "RPK", "bootstrapSecurityMode": "RPK", "rawPublicKey": key.PublicKeyPEM()})
	with := func(p *pkitest.Pair) libcoap {
		c := libcoap{t: t, tool: program, base: "coaps://" + n.coaps.String()}
		c.proof = []string{"-M", c.file(p.PublicKeyPEM() + p.KeyPEM())}
		return c
	}
	with(maker.Issue("")).wantRefused(n, "unknown_key")
	device := with(key)
	device.wantMode(n, "meter", "RPK")
	device.base = "coaps://" + n.bootstraps.String()
	device.last("2.04", "-m", "post", "/bs?ep=meter")
}

// OpenSSL and GnuTLS carry a Register. The device sends an intermediate CA that the tenant has
// not uploaded, in datagrams for an MTU of 256, and asks for records of 512 bytes.
func TestRegisterWithAChain(t *testing.T) {
	suite.Integration(t)
	n, root := start(t), pkitest.NewCA("root", nil)
	trustCA(t, n.API, root)
	plant, file := pkitest.NewCA("plant", root), libcoap{t: t}.file
	ours := file(serversCA(t, n))
	for program, debian := range map[string]string{"openssl": "openssl", "gnutls-cli": "gnutls-bin"} {
		t.Run(program, func(t *testing.T) {
			post(t, n.API, platform.RegistrationsPath, map[string]string{"endpointId": program, "securityMode": "X509"})
			device := plant.Issue(program)
			chain, key := file(device.PEM()+plant.PEM()), file(device.KeyPEM())
			arguments := []string{
				"s_client", "-dtls1_2", "-quiet", "-connect", n.coaps.String(), "-mtu", "256", "-maxfraglen", "512",
				"-cert", chain, "-cert_chain", file(plant.PEM()), "-key", key, "-CAfile", ours, "-verify_return_error", "-verify_ip", "127.0.0.1",
			}
			if program == "gnutls-cli" {
				arguments = []string{
					"--udp", "--mtu", "256", "--recordsize", "512", "--x509certfile", chain, "--x509keyfile", key, "--x509cafile", ours,
					"--port", fmt.Sprint(n.coaps.Port()), "127.0.0.1",
				}
			}
			m := coap.Message{Code: coap.POST, MessageID: 0x0101, Token: []byte("token"), Payload: []byte("</3/0>")}
			m.AddPath("rd")
			m.AddUint(coap.OptContentFormat, 40)
			m.AddString(coap.OptUriQuery, "ep="+program)
			m.AddString(coap.OptUriQuery, "lwm2m=1.1")
			request, _ := m.Append(nil)
			const created = "\x65\x41\x01\x01token" // ACK 2.01
			if out := converse(t, tool(t, program, debian), arguments, request, created); !strings.Contains(out, created) {
				t.Errorf("no 2.01 in %q", out)
			}
		})
	}
}

// converse gives a program some input, and returns what it has printed up to a text or its end.
func converse(t *testing.T, program string, arguments []string, input []byte, until string) (printed string) {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	cmd := exec.CommandContext(ctx, program, arguments...)
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer cancel()
	in.Write(input)
	for b := make([]byte, 4096); !strings.Contains(printed, until); {
		k, err := io.ReadAtLeast(out, b, 1)
		if printed += string(b[:k]); err != nil {
			break
		}
	}
	return printed
}
