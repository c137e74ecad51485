package devicecheck

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/coap"
	"dormouse/codec/link"
	"dormouse/codec/trace"
)

// A device takes requests of the bootstrap interface only in a session that it has begun.
// So case 5 causes one, and the other cases judge the newest one in the log.

func beginsBootstrap(x trace.Explained) bool {
	return x.From == "device" && strings.HasPrefix(x.What, "Bootstrap-")
}

// lastBootstrap is the part of a log from its last bootstrap request on, nil if it has none.
func lastBootstrap(log []trace.Explained) []trace.Explained {
	for i, x := range slices.Backward(log) {
		if beginsBootstrap(x) {
			return log[i:]
		}
	}
	return nil
}

// stepsOf are the exchanges of one kind.
func stepsOf(log []trace.Explained, what string) []trace.Explained {
	return slices.DeleteFunc(slices.Clone(log), func(x trace.Explained) bool { return x.What != what })
}

// refusal is why the server has refused the request that begins a session, or "". A device
// that gets no Bootstrap-Pack goes on with a Bootstrap-Request.
func refusal(session []trace.Explained) string {
	if len(session) == 0 || session[0].What != "Bootstrap-Request" {
		return ""
	}
	return session[0].Cause
}

func triggerBootstrap(t *test) {
	trigger := t.account + "/9"
	t.need(t.discover(t.account)[trigger] != nil, "Bootstrap-Request Trigger, "+trigger)
	t.call("POST", trigger, coap.Changed)
	session := lastBootstrap(t.watch(t.last, t.options.Timeout, func(log []trace.Explained) bool {
		session := lastBootstrap(log)
		return refusal(session) != "" || len(stepsOf(session, "Register")) > 0
	}))
	none := fmt.Sprintf("none within %v", t.options.Timeout)
	t.expect(session != nil, "a Bootstrap-Request to this server", none)
	if cause := refusal(session); cause != "" {
		t.skip("no bootstrap. %s", cause)
	}
	t.expectFinish(session)
	t.expect(len(stepsOf(session, "Register")) > 0, "a Register after the bootstrap", none)
}

// expectFinish checks the device's verdict. A Bootstrap-Pack has none.
func (t *test) expectFinish(session []trace.Explained) {
	if len(session) == 0 || session[0].What != "Bootstrap-Request" {
		return
	}
	finishes := stepsOf(session, "Bootstrap-Finish")
	if t.expect(len(finishes) > 0, "answers up to the Bootstrap-Finish", "none to "+session[len(session)-1].What); t.running() {
		t.expectStep(finishes[len(finishes)-1], coap.Changed)
	}
}

// expectStep checks the answer to a request of the bootstrap server.
func (t *test) expectStep(x trace.Explained, code coap.Code) {
	if t.running() {
		t.step = strings.TrimSpace(x.What + " " + x.Path)
	}
	t.expect(x.Code == code.String(), trace.CodeText(code), Answer{Code: x.Code, Error: "none"}.outcome())
}

// recordedBootstrap returns the newest session, and makes it the messages of the case.
func (t *test) recordedBootstrap() []trace.Explained {
	log, err := t.server.Messages(trace.Kept)
	t.abort(err)
	slices.Reverse(log)
	session := slices.DeleteFunc(lastBootstrap(log), func(x trace.Explained) bool { return !strings.HasPrefix(x.What, "Bootstrap-") })
	switch {
	case len(session) == 0:
		t.skip("no bootstrap was recorded; %s causes one", Bootstraps)
	case refusal(session) != "":
		t.skip("no bootstrap. %s", refusal(session))
	case session[0].What != "Bootstrap-Request":
		t.skip("the device takes a Bootstrap-Pack")
	}
	t.result.Exchanges = session
	return session
}

// clientBootstrap judges the Discover, the last try of each Write, and the Finish.
func clientBootstrap(t *test) {
	session := t.recordedBootstrap()
	for _, x := range stepsOf(session, "Bootstrap-Discover") {
		if x.Code == coap.Content.String() || t.version != v10 { // early clients of 1.0 lack it
			t.expectStep(x, coap.Content)
			t.expectAccount(parse(x.Messages[len(x.Messages)-1]))
		}
	}
	writes := stepsOf(session, "Bootstrap-Write")
	for i, x := range writes {
		if i+1 == len(writes) || writes[i+1].Path != x.Path { // else the server tried another format
			t.expectStep(x, coap.Changed)
		}
	}
	t.expectFinish(session)
}

// expectAccount checks the answer to a Bootstrap-Discover, unless it comes in blocks. The account
// at the bootstrap server is an instance of /0.
func (t *test) expectAccount(m message) {
	if _, inBlocks := m.Option(coap.OptBlock2); inBlocks || m.Code != coap.Content {
		return
	}
	list, err := link.ParseDiscover(m.Payload, "")
	t.expect(err == nil, "a list of links", fmt.Sprint(err))
	listed := slices.ContainsFunc(list, func(l link.Discovered) bool { return l.Path.IsInstance() && l.Path.Object() == 0 })
	t.expect(listed, "a link to an instance of /0", string(m.Payload))
}

// securedBootstrap wants DTLS on both ways.
func securedBootstrap(t *test) {
	session := t.recordedBootstrap()
	t.need(len(session) > 0 && session[0].Secure, "DTLS session with the bootstrap server")
	r, err := t.server.Registration()
	t.abort(err)
	t.need(r.SecurityMode == "PSK", "DTLS session")
	t.read("/3/0")
}

// bootstrapDelete judges the Deletes of what the device's Discover has listed.
func bootstrapDelete(t *test) {
	session := t.recordedBootstrap()
	discovers, deletes := stepsOf(session, "Bootstrap-Discover"), stepsOf(session, "Bootstrap-Delete")
	if len(deletes) == 0 || len(discovers) == 0 || discovers[0].Code != coap.Content.String() {
		t.skip("the device listed nothing to delete")
	}
	for _, x := range deletes {
		t.expectStep(x, coap.Deleted)
	}
}
