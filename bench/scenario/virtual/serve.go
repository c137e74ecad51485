package virtual

import (
	"time"

	"dormouse/bench/device/fota"
	"dormouse/bench/scenario"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// managed is what only those devices need that a server observes or changes.
type managed struct {
	observations []*observation
	answers      *exchange.Answers // to repeat; a Read is just done again
	awaited      []*job            // that the server has to begin
	firmware     *fota.Object
	installed    bool   // and not yet registered again
	notified     bool   // a load has made it notify
	zone         string // that the server wrote; "": none
	zoneWritten  time.Duration
}

func (d *device) manage() *managed {
	if d.managed == nil {
		d.managed = &managed{}
	}
	return d.managed
}

// serve answers a request of the server.
func (f *Fleet) serve(d *device, m *coap.Message) {
	f.recorder.Request()
	p, err := lwm2m.ParsePath(m.Path())
	switch {
	case err != nil:
		f.reply(d, exchange.Reply(m, exchange.Answer{Code: coap.NotFound}, &d.mids))
	case m.Code == coap.GET:
		reply := exchange.Reply(m, exchange.Slice(m, f.read(d, p, m.Accept()), blockSize), &d.mids)
		f.observe(d, p, m, reply)
		f.reply(d, reply)
		if p == pathDevice {
			f.settle(d, scenario.Read, succeeded)
		}
	default:
		f.serveChange(d, p, m)
	}
}

func (f *Fleet) reply(d *device, m *coap.Message) (sent []byte) {
	if m != nil {
		sent = encode(m)
		f.send(d, sent)
	}
	return sent
}

// serveChange carries out a Write or an Execute once, however often it comes.
func (f *Fleet) serveChange(d *device, p lwm2m.Path, m *coap.Message) {
	state := d.manage()
	if state.answers == nil {
		state.answers = &exchange.Answers{}
	}
	if answer, repeated := state.answers.Lookup(f.clock(), 0, m.MessageID); repeated {
		if len(answer) > 0 {
			f.send(d, answer)
		}
		return
	}
	before := f.firmwareOf(d).State
	code, then := f.change(d, p, m)
	reply := exchange.Reply(m, exchange.Answer{Code: code}, &d.mids)
	if block, _, _ := m.Block(coap.OptBlock1); code == coap.Continue && reply != nil {
		reply.Remove(coap.OptBlock1)
		reply.AddBlock(coap.OptBlock1, block)
	}
	state.answers.Remember(f.clock(), 0, m.MessageID, m.Type == coap.Confirmable, f.reply(d, reply))
	if f.firmwareOf(d).State != before {
		f.notifyObject(d, pathPackage.Object())
	}
	if then != "" {
		f.submit(d, f.newJob(d, then))
	}
}

// change returns the code of the response, and what the device does after it.
func (f *Fleet) change(d *device, p lwm2m.Path, m *coap.Message) (code coap.Code, then scenario.Action) {
	write := m.Code == coap.PUT
	execute := m.Code == coap.POST
	switch block, inBlocks, _ := m.Block(coap.OptBlock1); {
	case write && len(m.Queries()) > 0: // attributes: the scenario sets the pace of notifications
		return coap.Changed, ""
	case write && p == pathPackage && inBlocks:
		return f.firmwareOf(d).WriteBlock(f.clock(), block, m.Payload), ""
	case write && p == pathPackage:
		return f.firmwareOf(d).WritePackage(f.clock(), m.Payload), ""
	case write && p == pathPackageURI:
		return f.firmwareOf(d).WriteURI(string(m.Payload)), ""
	case write && p == pathZone && d.group.Zone != "":
		return f.writeZone(d, m), ""
	case execute && p == pathInstall:
		code = f.firmwareOf(d).Execute(f.clock())
		if code.IsSuccess() {
			f.updating[d] = true
		}
		return code, ""
	case execute && p == pathTrigger:
		return coap.Changed, scenario.Update
	case execute && p == pathReboot:
		return coap.Changed, scenario.Register
	}
	return coap.MethodNotAllowed, ""
}

// install reboots a device when its firmware wants that: to install, to roll back or to fall mute.
func (f *Fleet) install(d *device) {
	firmware := f.firmwareOf(d)
	reboots := firmware.Tick(f.clock())
	if reboots {
		firmware.Reboot(f.clock())
	}
	if firmware.Deadline().IsZero() {
		delete(f.updating, d)
	}
	switch {
	case !reboots:
	case f.isMute(d):
		d.powerOff()
		f.settle(d, scenario.Firmware, mute)
	default:
		d.managed.installed = true
		f.submit(d, f.newJob(d, scenario.Register))
	}
}

// await keeps a job until the server has done its part.
func (f *Fleet) await(d *device, j *job) {
	switch {
	case d.location == "" && d.job == nil:
		f.record(j, notRegistered)
	case j.action == scenario.Observe && d.observationOf(d.group.sensor()) != nil:
		f.record(j, succeeded)
	default:
		state := d.manage()
		state.awaited = append(state.awaited, j)
	}
}

// settle ends the awaited jobs of an action.
func (f *Fleet) settle(d *device, a scenario.Action, failure string) {
	if d.managed == nil {
		return
	}
	var rest []*job
	for _, j := range d.managed.awaited {
		if j.action == a {
			f.record(j, failure)
		} else {
			rest = append(rest, j)
		}
	}
	d.managed.awaited = rest
}
