package app_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/bench/device/secure"
	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

const registrations = platform.RegistrationsPath

// announced registers a device by the API, and is its answer.
func (n node) announced(t testing.TB, body string) string {
	t.Helper()
	return string(must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, registrations, body)).Body)
}

// unprovisioned is a mouse that has its key from somebody else.
func unprovisioned(t testing.TB, n node, name string) *mouse {
	m := &mouse{t: t, name: name, server: n.CoAPS()[0]}
	t.Cleanup(func() { _ = m.conn.Close() })
	m.rebind()
	return m
}

// TestRegisteredDevices: what an operator registers is a managed object before it
// speaks, speaks as he said, and leaves nothing behind.
func TestRegisteredDevices(t *testing.T) {
	c := settings(t.TempDir())
	c.AcceptUnknown = false
	n := start(t, c, app.Options{})
	shown := n.announced(t, `{"endpointId":"secured","name":"Meter","securityMode":"PSK","lwm2mPskId":"secured","lwm2mPskKey":"`+hex.EncodeToString(mouseKey)+`"}`)
	if strings.Contains(shown, hex.EncodeToString(mouseKey)) || !strings.Contains(shown, `"name":"Meter"`) {
		t.Error(shown)
	}
	objects := string(must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, platform.ObjectsPath, "")).Body)
	for _, part := range []string{`"name":"Meter"`, `"type":"c8y_lwm2m"`, `"UNAVAILABLE"`, `"registered":false`} {
		if !strings.Contains(objects, part) {
			t.Errorf("%s is not in %s", part, objects)
		}
	}
	m := unprovisioned(t, n, "secured")
	check(t, m.handshake(secure.Options{}))
	check(t, m.register())
	check(t, reach(n.api, m, "read /3/0/0"))

	stranger, known := must[*apptest.Device](t)(apptest.NewDevice(n.CoAP()[0], "stranger")), must[*apptest.Device](t)(apptest.NewDevice(n.CoAP()[0], "known"))
	defer stranger.Close()
	defer known.Close()
	if err := errors.Join(stranger.Register(), known.Register()); err == nil {
		t.Error("strangers may register")
	}
	n.announced(t, `{"endpointId":"known","serverSecurity":{"securityMode":"NO_SEC"}}`)
	check(t, known.Register())

	must[apptest.Reply](t)(n.api.Expect(http.StatusNoContent, http.MethodDelete, registrations+"/secured", ""))
	if err := m.handshake(secure.Options{}); !errors.Is(err, secure.ErrRefused) {
		t.Errorf("a handshake of a device that is no more: %v", err)
	}
	n.refused(t, http.StatusNotFound, "", http.MethodGet, registrations+"/secured", "")
	n.announced(t, `{"endpointId":"other","securityMode":"PSK","lwm2mPskId":"secured","lwm2mPskKey":"00"}`)

	device := platform.DevicesPath + "/known"
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPut, device+"/suspension", `{"suspended":true}`))
	if code := must[coap.Code](t)(known.Update()); code != coap.Forbidden {
		t.Errorf("suspended: %s", code)
	}
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPut, device+"/suspension", `{"suspended":false}`))
	if code := must[coap.Code](t)(known.Update()); code != coap.Changed {
		t.Errorf("resumed: %s", code)
	}
	must[apptest.Reply](t)(n.api.Expect(http.StatusNoContent, http.MethodPost, device+"/invalidate", ""))
	if code := must[coap.Code](t)(known.Update()); code != coap.NotFound {
		t.Errorf("invalid: %s", code)
	}
}

// TestOneOfTwoRegisters: two nodes are asked at once to register the same endpoint, or
// two with the same identity. One of them does each time, and the other one says whose
// it is.
func TestOneOfTwoRegisters(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	rounds := 1000
	if testing.Short() || raced {
		rounds = 100
	}
	first := start(t, memberOf(t.TempDir(), "a"), app.Options{})
	nodes := []node{first, start(t, memberOf(t.TempDir(), "b", first.ClusterAddress().String()), app.Options{})}
	awaitBalance(t, nodes)
	body := func(endpoint, identity, account string) string {
		return fmt.Sprintf(`{"endpointId":%q,"securityMode":"PSK","lwm2mPskId":%q,"lwm2mPskKey":"00","bootstrapPskId":%q,"bootstrapPskKey":"01"}`, endpoint, identity, account)
	}
	forms := []struct {
		field string
		body  func(round, by int) string
	}{
		{"endpointId", func(i, by int) string {
			return body(fmt.Sprint("e", i), fmt.Sprintf("e%d-%d", i, by), fmt.Sprintf("E%d-%d", i, by))
		}},
		{"lwm2mPskId", func(i, by int) string {
			return body(fmt.Sprintf("i%d-%d", i, by), fmt.Sprint("i", i), fmt.Sprintf("I%d-%d", i, by))
		}},
		{"PskId", func(i, by int) string { // of one it is the account, of the other one the server's
			names := []string{fmt.Sprint("x", i), fmt.Sprint("y", i)}
			return body(fmt.Sprintf("x%d-%d", i, by), names[by], names[1-by])
		}},
		{"endpointId", func(i, _ int) string { return body(fmt.Sprint("s", i), fmt.Sprint("s", i), fmt.Sprint("s", i)) }},
	}
	var wait sync.WaitGroup
	places := make(chan struct{}, 16)
	for i := range rounds {
		places <- struct{}{}
		wait.Go(func() {
			defer func() { <-places }()
			form := forms[i%len(forms)]
			var replies [2]apptest.Reply
			var faults [2]error
			var both sync.WaitGroup
			for by, n := range nodes {
				both.Go(func() {
					faults[by] = apptest.Eventually(func() (err error) {
						replies[by], err = n.api.Do(http.MethodPost, registrations, form.body(i, by))
						if err == nil && replies[by].Status == http.StatusServiceUnavailable { // the other one is slow
							err = errors.New("it is to try again")
						}
						return err
					})
				})
			}
			both.Wait()
			won, lost := replies[0], replies[1]
			if won.Status != http.StatusCreated {
				won, lost = lost, won
			}
			if err := errors.Join(faults[:]...); err != nil || won.Status != http.StatusCreated || lost.Status != http.StatusConflict || !strings.Contains(string(lost.Body), form.field+" ") {
				t.Errorf("round %d: %d %s, %d %s, %v", i, won.Status, won.Body, lost.Status, lost.Body, err)
			}
		})
	}
	wait.Wait()
}

// TestRotatedKey: the device goes on in its session, and comes with either key until it
// has come with the new one.
func TestRotatedKey(t *testing.T) {
	n := start(t, settings(t.TempDir()), app.Options{})
	n.announced(t, `{"endpointId":"rotated","securityMode":"PSK","lwm2mPskId":"rotated","lwm2mPskKey":"`+hex.EncodeToString(mouseKey)+`","bootstrapSecurityMode":"NO_SEC","lwm2mServerUri":"coaps://h"}`)
	m := unprovisioned(t, n, "rotated")
	check(t, m.handshake(secure.Options{}))
	check(t, m.register())
	next := []byte("another 16 bytes")
	rotate := platform.CredentialsPath + "/rotate"
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPost, rotate, `{"endpointId":"rotated","lwm2mPskKey":"`+hex.EncodeToString(next)+`"}`))
	check(t, m.update())
	for i, try := range []struct {
		key   []byte
		taken bool
	}{{mouseKey, true}, {mouseKey, true}, {[]byte("neither"), false}, {next, true}, {mouseKey, false}, {mouseKey, false}, {next, true}} {
		if err := m.handshake(secure.Options{Key: try.key}); (err == nil) != try.taken || err != nil && !errors.Is(err, secure.ErrRefused) {
			t.Errorf("handshake %d: %v", i, err)
		}
		if try.taken {
			check(t, m.update())
		}
	}

	// All that are selected get theirs by bootstrap.
	rotate += "?fragmentType=c8y_IsDevice"
	must[apptest.Reply](t)(n.api.Expect(http.StatusConflict, http.MethodPost, rotate, ""))
	r := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPost, rotate, "", platform.ConfirmHeader, "plain-bootstrap"))
	if !strings.Contains(string(r.Body), `"name":"rotated","rotated":true`) {
		t.Errorf("%s", r.Body)
	}
	check(t, apptest.Eventually(func() error {
		if _, err := m.wait(50*time.Millisecond, func(*coap.Message) bool { return false }); err != nil {
			return err
		}
		if len(m.served) == 0 || !strings.Contains(m.served[len(m.served)-1], "1/0/9") {
			return fmt.Errorf("it was asked %q", m.served)
		}
		return nil
	}))
}

// TestDevicesSealedAgain: when the key of stored secrets was changed, the old one may go:
// credentials, those on notice and the registration are all under the new one.
func TestDevicesSealedAgain(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	data := t.TempDir()
	var log words
	run := func(keys ...string) node {
		c := sealed(t, data, keys...)
		c.HTTP = "127.0.0.1:0"
		return start(t, c, app.Options{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	}
	n := run(keyOf(1))
	n.announced(t, `{"endpointId":"old","securityMode":"PSK","lwm2mPskId":"old","lwm2mPskKey":"`+hex.EncodeToString(mouseKey)+`"}`)
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPost, platform.CredentialsPath+"/rotate", `{"endpointId":"old","lwm2mPskId":"new","lwm2mPskKey":"00"}`))
	check(t, n.Stop())
	n = run(keyOf(2), keyOf(1))
	check(t, apptest.Eventually(func() error {
		if !strings.Contains(log.String(), "the old key may be removed") {
			return errors.New("not all is sealed again")
		}
		return nil
	}))
	check(t, n.Stop())
	n = run(keyOf(2))
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPut, registrations+"/old", `{"name":"x"}`)) // which opens its keys
	m := unprovisioned(t, n, "old")
	check(t, m.handshake(secure.Options{}))
	m.name = "new"
	check(t, m.handshake(secure.Options{Key: []byte{0}}))
}
