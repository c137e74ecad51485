package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"dormouse/codec/platform"
	"dormouse/codec/trace"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/cli/devicecheck"
)

// testedDevice implements devicecheck.Server with the HTTP API.
type testedDevice struct {
	askCommand
	target
}

func newTestedDevice(inv *invocation, t target) *testedDevice {
	return &testedDevice{askCommand{invocation: inv, requestSlots: make(chan struct{}, 1)}, t}
}

func (d *testedDevice) messagesPath() string {
	return platform.DevicesPath + "/" + d.id.String() + "/messages"
}

// startRecording starts recording the device's messages. The returned function end stops the recording,
// unless it was already running before.
func (d *testedDevice) startRecording() (end func() error, err error) {
	var before api.MessagePage
	if err := d.ask(http.MethodGet, d.messagesPath()+"?pageSize=1", nil, &before); err != nil || before.On {
		return func() error { return nil }, err
	}
	set := func(on bool) error {
		return d.ask(http.MethodPut, d.messagesPath(), platform.RecordingChange{On: on}, nil)
	}
	return func() error { return set(false) }, set(true)
}

// removeFile deletes the firmware file that the test has uploaded. A failure is only printed, and does
// not affect the test results.
func (d *testedDevice) removeFile(id string) {
	if err := d.ask(http.MethodDelete, platform.BinariesPath+"/"+id, nil, nil); err != nil {
		_ = d.say("dormouse test-device: the uploaded firmware package could not be deleted, and remains on the server as file %s: %v", id, err)
	}
}

// Messages returns up to n of the device's most recently recorded message exchanges.
func (d *testedDevice) Messages(n int) ([]trace.Explained, error) {
	var page api.MessagePage
	err := d.ask(http.MethodGet, fmt.Sprintf("%s?pageSize=%d", d.messagesPath(), n), nil, &page)
	return page.Messages, err
}

// Registration reads the registration from the device's managed object.
func (d *testedDevice) Registration() (platform.Registration, error) {
	device, err := d.api.client().Device(context.Background(), d.id.String())
	if err != nil {
		return platform.Registration{}, d.api.explain(err)
	}
	return device.Registration, nil
}

// Run creates an operation with the given command for the device, and waits for its result. It starts
// with a short polling interval, because a test runs hundreds of operations in sequence.
func (d *testedDevice) Run(ctx context.Context, command string) (devicecheck.Answer, error) {
	q := deviceOperation{target: d.target}
	d.text = command
	d.createOperation(ctx, &q)
	address := platform.OperationsPath + "/" + q.op.ID.String()
	for pause := minPollInterval / 10; q.err == nil && !hasEnded(q.op.Status); pause = min(2*pause, maxPollInterval) {
		if !timing.Sleep(ctx, pause) {
			return devicecheck.Answer{Operation: q.op.ID.String()}, d.cancelOperation(address)
		}
		q.err = d.requestOperation(ctx, &q, func() ([]byte, error) { return d.api.do(http.MethodGet, address, nil) })
	}
	// The operation has one command. Its result, if there is one, is decoded over this default.
	lines := [1]platform.LineResult{{Error: q.op.Failure}}
	if q.err == nil && len(q.op.Results) > len("[]") {
		q.err = json.Unmarshal(q.op.Results, &lines)
	}
	answer := devicecheck.Answer{Operation: q.op.ID.String(), Ended: true, Code: lines[0].Code, Error: lines[0].Error}
	if q.err == nil && lines[0].Values != nil {
		q.err = json.Unmarshal(lines[0].Values, &answer.Values)
	}
	return answer, q.err
}

// cancelOperation cancels an operation, so that it cannot reach the device after the test.
func (d *testedDevice) cancelOperation(address string) error {
	err := d.ask(http.MethodPut, address, platform.OperationChangeJSON{Status: platform.Failed}, nil)
	if status := statusOf(err); status == http.StatusConflict || status == http.StatusUnprocessableEntity {
		return nil // the operation has ended in the meantime
	}
	return err
}
