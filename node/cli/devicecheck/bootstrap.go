package devicecheck

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/coap"
	"dormouse/codec/link"
	"dormouse/codec/trace"
)

// A device accepts requests of the bootstrap interface only during a bootstrap session that the device
// has started. Case 5 therefore triggers such a session, and the other bootstrap cases evaluate the
// most recent session in the message log.

func beginsBootstrap(x trace.Explained) bool {
	return x.From == "device" && strings.HasPrefix(x.What, "Bootstrap-")
}

// lastBootstrap returns the part of a message log that starts at the device's last bootstrap request,
// or nil if the log contains no such request.
func lastBootstrap(log []trace.Explained) []trace.Explained {
	for i, x := range slices.Backward(log) {
		if beginsBootstrap(x) {
			return log[i:]
		}
	}
	return nil
}

// stepsOf returns the exchanges in log that are of the given kind, such as "Register".
func stepsOf(log []trace.Explained, what string) []trace.Explained {
	return slices.DeleteFunc(slices.Clone(log), func(x trace.Explained) bool { return x.What != what })
}

// bootstrapRejection returns the reason why the server rejected the Bootstrap-Request in a recorded bootstrap session,
// or "" if the server did not reject it. A rejected Bootstrap-Pack-Request is ignored, because the device
// then falls back to a Bootstrap-Request.
func bootstrapRejection(session []trace.Explained) string {
	if len(session) == 0 || session[0].What != "Bootstrap-Request" {
		return ""
	}
	return session[0].Cause
}

// triggerBootstrap executes the Bootstrap-Request Trigger, and expects the device to complete a
// bootstrap and register again.
func triggerBootstrap(t *test) {
	trigger := t.account + "/9"
	t.skipUnless(t.discover(t.account)[trigger] != nil, "Bootstrap-Request Trigger, "+trigger)
	t.call("POST", trigger, coap.Changed)
	session := lastBootstrap(t.watch(t.last, t.options.Timeout, func(log []trace.Explained) bool {
		session := lastBootstrap(log)
		return bootstrapRejection(session) != "" || len(stepsOf(session, "Register")) > 0
	}))
	none := fmt.Sprintf("none within %v", t.options.Timeout)
	t.expect(session != nil, "a Bootstrap-Request to this server", none)
	if cause := bootstrapRejection(session); cause != "" {
		t.skip("the bootstrap was rejected. %s", cause)
	}
	t.expectFinish(session)
	t.expect(len(stepsOf(session, "Register")) > 0, "a Register after the bootstrap", none)
}

// expectFinish checks that the device accepted the Bootstrap-Finish of a bootstrap session. A session
// that uses a Bootstrap-Pack has no Bootstrap-Finish and is not checked.
func (t *test) expectFinish(session []trace.Explained) {
	if len(session) == 0 || session[0].What != "Bootstrap-Request" {
		return
	}
	finishes := stepsOf(session, "Bootstrap-Finish")
	t.expect(len(finishes) > 0, "a response to every request up to the Bootstrap-Finish", "no response to "+session[len(session)-1].What)
	if t.running() {
		t.expectStep(finishes[len(finishes)-1], coap.Changed)
	}
}

// expectStep checks that the device responded to a request of the bootstrap server with the given code.
func (t *test) expectStep(x trace.Explained, code coap.Code) {
	if t.running() {
		t.step = strings.TrimSpace(x.What + " " + x.Path)
	}
	t.expect(x.Code == code.String(), trace.CodeText(code), Answer{Code: x.Code, Error: "none"}.outcome())
}

// recordedBootstrap returns the most recent bootstrap session in the message log, and attaches its
// exchanges to the case's result. It skips the test if no suitable session was recorded.
func (t *test) recordedBootstrap() []trace.Explained {
	log, err := t.server.Messages(trace.Kept)
	t.abort(err)
	slices.Reverse(log)
	session := slices.DeleteFunc(lastBootstrap(log), func(x trace.Explained) bool { return !strings.HasPrefix(x.What, "Bootstrap-") })
	switch {
	case len(session) == 0:
		t.skip("no bootstrap was recorded; use %s to trigger one", Bootstraps)
	case bootstrapRejection(session) != "":
		t.skip("the bootstrap was rejected. %s", bootstrapRejection(session))
	case session[0].What != "Bootstrap-Request":
		t.skip("the device uses a Bootstrap-Pack")
	}
	t.result.Exchanges = session
	return session
}

// clientBootstrap checks the device's responses in the recorded bootstrap session: to the
// Bootstrap-Discover, to the last attempt of each Bootstrap-Write, and to the Bootstrap-Finish.
func clientBootstrap(t *test) {
	session := t.recordedBootstrap()
	for _, x := range stepsOf(session, "Bootstrap-Discover") {
		if x.Code == coap.Content.String() || t.version != v10 { // early LwM2M 1.0 clients do not support Bootstrap-Discover
			t.expectStep(x, coap.Content)
			t.expectAccount(parse(x.Messages[len(x.Messages)-1]))
		}
	}
	writes := stepsOf(session, "Bootstrap-Write")
	for i, x := range writes {
		if i+1 == len(writes) || writes[i+1].Path != x.Path { // otherwise the server retried the Write in another format
			t.expectStep(x, coap.Changed)
		}
	}
	t.expectFinish(session)
}

// expectAccount checks that the response to a Bootstrap-Discover lists an instance of object /0, which
// represents the device's account at the bootstrap server. A block-wise response is not checked.
func (t *test) expectAccount(m message) {
	if _, inBlocks := m.Option(coap.OptBlock2); inBlocks || m.Code != coap.Content {
		return
	}
	list, err := link.ParseDiscover(m.Payload, "")
	t.expect(err == nil, "a list of links", fmt.Sprint(err))
	listed := slices.ContainsFunc(list, func(l link.Discovered) bool { return l.Path.IsInstance() && l.Path.Object() == 0 })
	t.expect(listed, "a link to an instance of /0", string(m.Payload))
}

// securedBootstrap tests a device that uses DTLS with both the bootstrap server and the LwM2M server,
// and is skipped for other devices.
func securedBootstrap(t *test) {
	session := t.recordedBootstrap()
	t.skipUnless(len(session) > 0 && session[0].Secure, "DTLS session with the bootstrap server")
	r, err := t.server.Registration()
	t.abort(err)
	t.skipUnless(r.SecurityMode == "PSK", "DTLS session")
	t.read("/3/0")
}

// bootstrapDelete checks that the device accepted the Bootstrap-Delete requests for the instances that
// its Bootstrap-Discover response listed.
func bootstrapDelete(t *test) {
	session := t.recordedBootstrap()
	discovers := stepsOf(session, "Bootstrap-Discover")
	deletes := stepsOf(session, "Bootstrap-Delete")
	if len(deletes) == 0 || len(discovers) == 0 || discovers[0].Code != coap.Content.String() {
		t.skip("the device listed nothing to delete")
	}
	for _, x := range deletes {
		t.expectStep(x, coap.Deleted)
	}
}
