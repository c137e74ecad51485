package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/trace"
	"dormouse/node/devicecheck"
)

// testedDevice is a devicecheck.Server over the HTTP API.
type testedDevice struct {
	asking
	target
}

func newTestedDevice(p *people, t target) *testedDevice {
	return &testedDevice{asking{people: p, busy: make(chan struct{}, 1)}, t}
}

func (d *testedDevice) messagesPath() string {
	return platform.DevicesPath + "/" + d.id.String() + "/messages"
}

// record turns the message log on. end turns it off again if it was off.
func (d *testedDevice) record() (end func() error, err error) {
	var before struct{ Recording bool }
	if err := d.people.ask(http.MethodGet, d.messagesPath()+"?pageSize=1", nil, &before); err != nil || before.Recording {
		return func() error { return nil }, err
	}
	set := func(on bool) error {
		return d.people.ask(http.MethodPut, d.messagesPath(), map[string]bool{"recording": on}, nil)
	}
	return func() error { return set(false) }, set(true)
}

// removeFile deletes the package that the test has uploaded. A failure changes no verdict.
func (d *testedDevice) removeFile(id string) {
	if err := d.people.ask(http.MethodDelete, platform.BinariesPath+"/"+id, nil, nil); err != nil {
		_ = d.say("dormouse test-device: the package stays on the server as file %s: %v", id, err)
	}
}

// Messages reads the message log.
func (d *testedDevice) Messages(n int) ([]trace.Explained, error) {
	var page struct{ Messages []trace.Explained }
	err := d.people.ask(http.MethodGet, fmt.Sprintf("%s?pageSize=%d", d.messagesPath(), n), nil, &page)
	return page.Messages, err
}

// Registration reads the managed object.
func (d *testedDevice) Registration() (devicecheck.Registration, error) {
	var fragments struct {
		Registration devicecheck.Registration `json:"c8y_LwM2MRegistration"`
	}
	object, err := d.object(d.id)
	if err == nil {
		err = json.Unmarshal(object.raw, &fragments)
	}
	return fragments.Registration, err
}

// Run makes an operation and waits for it. It looks early and often, because a test
// is hundreds of operations in a row.
func (d *testedDevice) Run(ctx context.Context, command string) (devicecheck.Answer, error) {
	q := question{target: d.target}
	d.text = command
	d.pose(ctx, &q)
	address := platform.OperationsPath + "/" + q.op.ID.String()
	for pause := firstLook / 10; q.err == nil && !ended(q.op.Status); pause = min(2*pause, lastLook) {
		select {
		case <-ctx.Done():
			return devicecheck.Answer{Operation: q.op.ID.String()}, d.withdraw(address)
		case <-time.After(pause):
		}
		q.err = d.request(ctx, &q, func() ([]byte, error) { return d.api.do(http.MethodGet, address, nil) })
	}
	lines := [1]devicecheck.Answer{{Error: q.op.Failure}}
	if q.err == nil && len(q.op.Results) > len("[]") {
		q.err = json.Unmarshal(q.op.Results, &lines)
	}
	lines[0].Operation, lines[0].Ended = q.op.ID.String(), true
	return lines[0], q.err
}

// withdraw cancels an operation, so that it cannot reach the device after the test.
func (d *testedDevice) withdraw(address string) error {
	err := d.people.ask(http.MethodPut, address, map[string]string{"status": "FAILED"}, nil)
	if status := statusOf(err); status == http.StatusConflict || status == http.StatusUnprocessableEntity {
		return nil // it has ended meanwhile
	}
	return err
}
