package device

import (
	"slices"
	"time"

	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/timing"
)

// Resources that the firmware object is joined to.
var (
	pathVersion    = lwm2m.NewPath(3, 0, 3)
	pathFirmware   = lwm2m.NewPath(5, 0)
	pathPackage    = lwm2m.NewPath(5, 0, 0)
	pathPackageURI = lwm2m.NewPath(5, 0, 1)
	pathInstall    = lwm2m.NewPath(5, 0, 2)
	pathState      = lwm2m.NewPath(5, 0, 3)
	pathResult     = lwm2m.NewPath(5, 0, 5)
	pathProtocols  = lwm2m.NewPath(5, 0, 8)
	pathMethod     = lwm2m.NewPath(5, 0, 9)
	pathCancel     = lwm2m.NewPath(5, 0, 10)
)

// firmware is object 5 of a device that has been sent a package.
type firmware struct {
	*fota.Object
	held      *coap.Message // the response to a first block, from the erasing of the flash until its ACK
	heldUntil time.Time
	heldSent  int  // how often
	transfers int  // that were reported as begun
	receiving bool // the end of the last one is not reported yet
}

// Firmware is object 5, for those who look at it between two calls.
func (c *Client) Firmware() *fota.Object {
	if c.firmware == nil {
		options := c.product.options.Firmware.For(c.seed, c.tree.Value(pathModel, time.Time{}).Text())
		c.firmware = &firmware{Object: fota.New(options, c.tree.Value(pathVersion, time.Time{}).Text())}
	}
	return c.firmware.Object
}

// Download is the pull that the device wants carried out, nil for none.
func (c *Client) Download() *fota.Download {
	for _, p := range c.parts {
		if d := p.Download(); d != nil {
			return d
		}
	}
	if c.firmware == nil {
		return nil
	}
	return c.firmware.Download()
}

// Downloaded takes a piece of it and returns what to send to the server.
func (c *Client) Downloaded(now time.Time, p fota.Piece) [][]byte {
	c.Firmware().Receive(now, p)
	for _, part := range c.parts {
		part.Receive(now, p)
	}
	return c.finish(now)
}

// PowerCut restarts the device without a word. It forgets its answers, too.
func (c *Client) PowerCut(now time.Time) {
	c.answers = exchange.Answers{}
	c.reboot(now, false)
}

// announceFirmware shows by which ways the device takes a package.
func (c *Client) announceFirmware() {
	o := &c.product.options.Firmware
	c.firmware = nil
	if len(o.Pull) == 0 || !c.tree.Exists(pathFirmware) {
		return
	}
	c.tree.Set(pathMethod, lwm2m.Integer(o.Method()))
	for i, scheme := range o.Pull {
		c.tree.Set(pathProtocols.Child(uint16(i)), lwm2m.Integer(int64(slices.Index(fota.Schemes, scheme))))
	}
}

// pushed reports a push during which the device says and answers nothing else.
func (c *Client) pushed() bool {
	return c.firmware != nil && c.firmware.Busy() || slices.ContainsFunc(c.parts, (*part).Busy)
}

// serveBlock answers a block of a package, which is not collected as other bodies are.
// It returns nil for any other request.
func (c *Client) serveBlock(now time.Time, m *coap.Message) (reply *coap.Message, code coap.Code) {
	b, has, err := m.Block(coap.OptBlock1)
	if !has || err != nil || m.Type != coap.Confirmable || m.Code != coap.PUT || m.ContentFormat() != lwm2m.FormatOpaque {
		return nil, coap.Empty
	}
	path, _ := c.localPath(m.Path())
	part := c.partAt(path)
	if (path != pathPackage || !c.tree.Exists(pathFirmware)) && (part == nil || !part.takesImageAt(path)) {
		return nil, coap.Empty
	}
	o := &c.product.options
	if c.phase != registered && (o.Firmware.Dialect == fota.AnjayLite || o.Firmware.Dialect == fota.AnjayLiteNoCache) {
		code = coap.ServiceUnavailable // it has one exchange at a time, and that is its Register
		return exchange.Reply(m, exchange.Answer{Code: code}, &c.mids), code
	}
	if o.Firmware.Dialect == fota.Wakaama && len(m.Payload) > o.BlockSize {
		reply = exchange.Reply(m, exchange.Answer{Code: coap.RequestEntityTooLarge}, &c.mids)
		reply.Remove(coap.OptBlock1)
		reply.AddBlock(coap.OptBlock1, coap.Block{Num: b.Num, More: b.More, SZX: coap.SZXFor(o.BlockSize)})
		return reply, reply.Code
	}
	if object := c.Firmware(); part == nil {
		code = object.WriteBlock(now, b, m.Payload)
	} else {
		code = part.writeBlock(now, b, m.Payload)
	}
	reply = exchange.Reply(m, exchange.Answer{Code: code}, &c.mids)
	if b.More {
		reply.Remove(coap.OptBlock1)
	}
	if code == coap.Continue {
		reply.AddBlock(coap.OptBlock1, coap.Block{Num: b.Num, More: true, SZX: min(b.SZX, coap.SZXFor(o.BlockSize))})
	}
	if b.Num == 0 && o.Firmware.EraseTime > 0 {
		reply.Type = coap.Confirmable
		reply.MessageID = c.mids.Next()
		c.firmware.held = reply
		c.firmware.heldUntil = now.Add(o.Firmware.EraseTime)
		c.firmware.heldSent = 0
		return exchange.Ack(m), code
	}
	return reply, code
}

// forgetsAnswer reports a request that the device handles again when it is repeated.
// The dialect decides for object 5, and the manner for the rest.
func (c *Client) forgetsAnswer(m *coap.Message) bool {
	if d := c.product.options.Firmware.Dialect; d != "" {
		if path, _ := c.localPath(m.Path()); pathFirmware.Contains(path) {
			return d != fota.AnjayLite
		}
	}
	return c.product.manner.ForgetsAnswers
}

// firmwareWritten hands a package or its URI to the object.
func (c *Client) firmwareWritten(now time.Time, nodes []lwm2m.Node) coap.Code {
	code := coap.Changed
	for _, n := range nodes {
		switch n.Path {
		case pathPackage:
			code = c.Firmware().WritePackage(now, n.Value.Bytes())
		case pathPackageURI:
			code = c.Firmware().WriteURI(n.Value.Text())
		default:
			if p := c.partAt(n.Path); p != nil {
				code = p.write(now, n)
			}
		}
	}
	return code
}

// firmwareExecuted hands Update and Cancel to the object.
func (c *Client) firmwareExecuted(r request) coap.Code {
	switch r.path {
	case pathInstall:
		code := c.Firmware().Execute(r.now)
		c.tell(r.now, Event{Kind: ToldToInstall, Code: code})
		return code
	case pathCancel:
		return c.Firmware().Cancel()
	}
	return coap.Changed
}

// runFirmware does what is due, and shows the object's state in the tree.
func (c *Client) runFirmware(now time.Time) {
	f := c.firmware
	o := &c.product.options.Firmware
	if f.held != nil && !now.Before(f.heldUntil) {
		c.send(now, f.held) // it is Confirmable, so it is repeated (RFC 7252 section 4.2)
		f.heldUntil = now.Add(exchange.DefaultAckTimeout << f.heldSent)
		f.heldSent++
		if f.heldSent > exchange.DefaultMaxRetransmit {
			f.held = nil
			f.heldUntil = time.Time{}
		}
	}
	switch {
	case !f.Tick(now):
	case f.Installing() && o.Deregister:
		f.Reboot(now)
		c.watches = nil
		c.depart(bootTime + max(o.InstallTime, f.MuteFor(now)))
	default:
		c.reboot(now, false)
	}
	c.reportTransfer(now)
	c.show(now, pathResult, lwm2m.Integer(int64(f.Result)))
	c.show(now, pathState, lwm2m.Integer(int64(f.State)))
	c.show(now, pathVersion, lwm2m.String(f.Version))
}

// settleHeld ends the repetition of the response that an ACK or a Reset names.
func (c *Client) settleHeld(id uint16) {
	if f := c.firmware; f != nil && f.held != nil && f.held.MessageID == id {
		f.held = nil
		f.heldUntil = time.Time{}
	}
}

// reportTransfer tells the listener when a push or a pull begins or ends.
func (c *Client) reportTransfer(now time.Time) {
	f := c.firmware
	began := f.transfers != f.Transfers
	if began && f.receiving {
		c.tell(now, Event{Kind: TransferEnded})
	}
	if began {
		f.transfers = f.Transfers
		f.receiving = true
		c.tell(now, Event{Kind: TransferBegan})
	}
	if f.receiving && !f.Receiving() {
		f.receiving = false
		c.tell(now, Event{Kind: TransferEnded})
	}
}

func (c *Client) show(now time.Time, p lwm2m.Path, v lwm2m.Value) {
	if c.tree.Exists(p) && !c.tree.Value(p, now).Equal(v) {
		c.tree.Set(p, v)
	}
}

// rebootFirmware returns how much longer this reboot takes than others.
func (c *Client) rebootFirmware(now time.Time) (longer time.Duration) {
	f := c.firmware
	if f == nil {
		return 0
	}
	if f.Installing() {
		longer = c.product.options.Firmware.InstallTime
	}
	f.held = nil
	f.heldUntil = time.Time{}
	f.Reboot(now)
	return max(longer, f.MuteFor(now))
}

func (c *Client) firmwareDeadline() time.Time {
	if c.firmware == nil {
		return time.Time{}
	}
	return timing.Earlier(c.firmware.Deadline(), c.firmware.heldUntil)
}
