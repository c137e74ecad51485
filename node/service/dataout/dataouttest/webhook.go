//go:build servers

package dataouttest

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http"
	"strings"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"dormouse/node/service/dataout/target"
)

// Secret is the signing secret with which the Webhook test server verifies requests.
const Secret = "whsec_ZG9ybWljZSBzbGVlcCBmb3Igc2V2ZW4gbW9udGhzISE="

// Webhook is an HTTP server for tests that receives webhook requests. It responds with 401 unless the
// Standard Webhooks reference library accepts the signature. If the body is a JSON array, it records
// each element as a separate message.
type Webhook struct {
	inbox
	t            testing.TB
	port         int
	certificates *Certificates
	verifier     *standardwebhooks.Webhook
	server       *http.Server
}

// StartWebhook starts a webhook receiver that runs until the test ends.
func StartWebhook(t testing.TB, o Options) *Webhook {
	verifier, err := standardwebhooks.NewWebhook(Secret)
	must(t, err)
	w := &Webhook{t: t, port: freePort(t), certificates: certificatesFor(t, o), verifier: verifier}
	w.Start()
	t.Cleanup(w.Stop)
	return w
}

// Config implements Server.
func (w *Webhook) Config() target.Config {
	scheme := "http://"
	if w.certificates != nil {
		scheme = "https://"
	}
	return w.certificates.addTo(target.Config{Type: "webhook", URL: scheme + loopback(w.port) + "/hook", Secrets: target.Secrets{Secret: Secret}})
}

// Start implements Server.
func (w *Webhook) Start() {
	var listener net.Listener
	Eventually(w.t, func() (err error) { // retry, because after Stop a starting child process may still hold the socket
		listener, err = net.Listen("tcp", loopback(w.port))
		return err
	})
	if w.certificates != nil {
		listener = tls.NewListener(listener, w.certificates.serverTLS(w.t))
	}
	w.server = &http.Server{Handler: http.HandlerFunc(w.receive), ErrorLog: log.New(io.Discard, "", 0)}
	go w.server.Serve(listener)
}

// Stop implements Server.
func (w *Webhook) Stop() { w.server.Close() }

func (w *Webhook) receive(response http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(request.Body)
	if err != nil || w.verifier.Verify(body, request.Header) != nil {
		response.WriteHeader(http.StatusUnauthorized)
		return
	}
	payloads := []json.RawMessage{body}
	if len(body) > 0 && body[0] == '[' {
		payloads = nil
		if json.Unmarshal(body, &payloads) != nil {
			response.WriteHeader(http.StatusBadRequest)
			return
		}
	}
	header := lowerNames(request.Header)
	for _, payload := range payloads {
		w.add(Received{request.URL.Path, header, payload})
	}
}

func lowerNames(header map[string][]string) map[string]string {
	lower := map[string]string{}
	for name, values := range header {
		lower[strings.ToLower(name)] = strings.Join(values, ",")
	}
	return lower
}
