package bootstrap

import (
	"cmp"
	"slices"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// options tell the types of what is written and read. Names of a bootstrap never carry
// the alternate path of a device.
func options(answer bool) content.Options {
	return content.Options{Types: model.Core().Types(nil), Answer: answer}
}

// kick asks what comes next, if nothing is under way. It runs after every event, so
// that the answer to the device's own request goes first.
func (s *Session) kick(now time.Time, fx *Effects) {
	for s.r.Phase == Running && (s.client == nil || !s.client.Busy()) && !now.Before(s.pause) {
		if s.late(now, fx) || !s.ready(now, fx) {
			return
		}
		s.ask(now, fx)
	}
}

// ready takes up what was loaded, and makes the plan. False: the session has failed.
func (s *Session) ready(now time.Time, fx *Effects) bool {
	s.ensureClient()
	s.pause = time.Time{}
	if s.config == nil {
		c, err := s.env.Configs.Config(s.r.Name)
		if err == nil {
			err = c.Validate()
		}
		if err != nil {
			s.fail(now, "cannot resume the bootstrap after a server restart: "+err.Error(), fx)
			return false
		}
		s.config = c
		fx.Disclosed = c.disclosure()
		s.notice(Resumed, "", fx)
	}
	if s.plan == nil {
		s.makePlan()
	}
	return true
}

// makePlan makes the plan, and lets the session begin again where it is not the one that
// it was: another configuration, or another program. All may be asked twice.
func (s *Session) makePlan() {
	p := newPlan(s.config, &s.r.Found, s.r.Known)
	changed := s.r.Serial != s.config.Serial || s.r.Digest != p.digest() || s.r.Step >= len(p.steps)
	if s.r.Step > 0 && changed {
		s.r.Step, s.r.Resets, s.r.Token = 0, 0, ""
		s.r.Found, s.r.Taken, s.r.Refused = found{version: s.r.Found.version}, nil, nil
		p = newPlan(s.config, &s.r.Found, s.r.Known)
	}
	s.r.Serial, s.r.Digest, s.r.Account = s.config.Serial, p.digest(), p.account
	s.plan = p
}

// ask starts the request of the step. That it may have left is durable before it does.
func (s *Session) ask(now time.Time, fx *Effects) {
	t := &s.plan.steps[s.r.Step]
	request, err := s.compose(t)
	if err != nil {
		s.fail(now, err.Error(), fx)
		return
	}
	if s.request = request; s.r.Sealed {
		s.request.MaxMessage = s.MaxMessage
	}
	if request.Method == coap.POST && s.r.Resets == 0 {
		s.finishSent = now
	}
	if t.method == coap.PUT && t.path.Object() == objectSecurity {
		fx.SendsSecurity = true
	}
	out := s.exchanges.StartRequest(now, s.client, &s.request, s.env.Random())
	s.r.Token, s.r.Request = string(s.request.Token), s.client.MessageID()
	s.save = true
	s.exchanged(now, out, fx)
}

// compose is the request of a step. All but Finish may be done twice and so have a new
// message ID after a restart, which no device passes over. A Finish that may have been
// heard goes out again as it was, so that the device's memory of it answers.
func (s *Session) compose(t *step) (exchange.Request, error) {
	q := exchange.Request{
		Method: t.method, Path: t.path.String(), Format: lwm2m.FormatNone, Accept: lwm2m.FormatNone,
		Observe: exchange.NoObserve, Token: s.newToken(),
	}
	var err error
	switch {
	case t.method == coap.PUT:
		nodes := t.nodes
		if s.keyless {
			nodes = withoutKeys(nodes)
		}
		q.Format = s.r.Format
		q.Payload, err = content.Append(nil, s.r.Format, t.path, nodes, options(false))
	case t.method == coap.GET && t.path.IsRoot():
		q.Accept = lwm2m.FormatLink
	case t.method == coap.GET:
		q.Accept = s.r.Format
	case t.method == coap.POST:
		q.Path = requestPath
		if s.again && s.r.Token != "" {
			q.Token, q.MessageID, q.UseMessageID = []byte(s.r.Token), s.r.Request, true
		}
	}
	s.again = false
	return q, err
}

// newToken is one that nobody can guess, and that tells any node whose it is.
func (s *Session) newToken() []byte {
	t := ids.NewToken(s.id, s.env.Random())
	if s.r.Sealed {
		return append([]byte(nil), t.Short()...)
	}
	return append([]byte(nil), t[:]...)
}

// response takes an answer of the device that the session is with. A Confirmable one to a
// request that is over gets its ACK again, one to nothing is rejected; what others send is passed over.
func (s *Session) response(now time.Time, d *Datagram, fx *Effects) {
	if s.r.Phase == Idle || d.Sealed != s.r.Sealed || !d.Sealed && d.Path.Peer != s.r.Path.Peer {
		s.notice(Stray, d.Path.Peer.String(), fx)
		return
	}
	mine := false
	if s.client != nil {
		var out exchange.Out
		out, mine = s.exchanges.MatchResponse(now, s.client, &d.Message)
		if mine {
			s.r.Path = d.Path // the newest way back
			s.exchanged(now, out, fx)
		}
	}
	if mine {
		return
	}
	s.notice(Stray, "", fx)
	switch m := &d.Message; {
	case m.Type != coap.Confirmable:
	case s.answersUs(d):
		fx.send(d.Path, d.Sealed, exchange.Ack(m))
	default:
		fx.send(d.Path, d.Sealed, exchange.Rst(m))
	}
}

// answersUs reports whether a response can be that to a request of this session.
func (s *Session) answersUs(d *Datagram) bool {
	token, err := ids.ParseToken(d.Message.Token)
	ours := err == nil && token.Handle() == s.id.Handle() || d.Sealed && len(d.Message.Token) == ids.ShortTokenLen
	_, notifies := d.Message.Observe()
	return ours && !notifies && d.Message.BadOption == 0
}

// exchanged does what the client asks for.
func (s *Session) exchanged(now time.Time, out exchange.Out, fx *Effects) {
	for _, m := range out.Send {
		fx.send(s.r.Path, s.r.Sealed, m)
	}
	if out.Result != nil && s.r.Phase == Running {
		s.answered(now, out.Result, fx)
	}
}

// Rejected requests go out again: a Reset is what a device sends that has not heard yet
// that its own request was answered, or that has just restarted. One that goes on with
// them is in no bootstrap.
const (
	maxResets  = 3
	resetPause = 2 * time.Second
)

// answered takes the end of a request.
func (s *Session) answered(now time.Time, r *exchange.Result, fx *Effects) {
	t := &s.plan.steps[s.r.Step]
	s.r.Token, s.save = "", true
	switch {
	case r.Outcome == exchange.ResetByPeer && s.r.Resets < maxResets:
		s.r.Resets++
		s.pause = now.Add(resetPause)
		s.notice(Rejected, t.String(), fx)
	case t.discovers() && r.Outcome != exchange.NotAcknowledged:
		s.discovered(now, r, fx)
	case r.Outcome == exchange.NotAcknowledged, r.Outcome == exchange.NotAnswered, r.Outcome == exchange.ResetByPeer:
		s.fail(now, t.String()+": "+r.Outcome.String()+t.doubt(), fx)
	case t.method == coap.POST:
		s.finished(now, r, fx)
	default:
		s.done(t, r, fx)
	}
}

// doubt is what silence leaves open.
func (t *step) doubt() string {
	if t.method == coap.POST {
		return "; it is not known whether the device accepted the configuration"
	}
	return ""
}

func (t *step) discovers() bool { return t.method == coap.GET && t.path.IsRoot() }

func (t *step) String() string {
	switch {
	case t.discovers():
		return "Discover"
	case t.method == coap.POST:
		return words[coap.POST]
	}
	return words[t.method] + " " + t.path.String()
}

// discovered takes the answer to the Discover, or that there is none, and plans anew.
func (s *Session) discovered(now time.Time, r *exchange.Result, fx *Effects) {
	f, refused, why := s.readDiscover(r)
	if why != "" {
		s.notice(Refused, "Discover: "+why, fx)
	}
	if !f.answered && !refused && !s.safe() {
		s.fail(now, "the Discover request failed: "+why+"; the bootstrap was stopped, because without a Discover result or a "+
			"securityInstanceOffset it might overwrite the device's bootstrap account", fx)
		return
	}
	if f.version = cmp.Or(f.version, s.r.Found.version); f.version.Less(lwm2m.V1_1) && s.r.Format.Canonical() != lwm2m.FormatTLV {
		f.version = lwm2m.V1_1 // it has asked for a format of 1.1
	}
	s.r.Found = f
	if len(f.accounts) > 0 {
		s.r.Known = f.accounts
	}
	s.plan = newPlan(s.config, &s.r.Found, s.r.Known)
	s.r.Digest, s.r.Account = s.plan.digest(), s.plan.account
	s.r.Step, s.r.Resets = 1, 0
}

// readDiscover is what was found, or why nothing was. refused: the device said so; what
// was lost, rejected or cannot be read is no refusal of a device that knows no Discover.
func (s *Session) readDiscover(r *exchange.Result) (f found, refused bool, why string) {
	if r.Outcome != exchange.Answered || r.Response.Code != coap.Content {
		return found{}, r.Outcome == exchange.Answered, ending(r)
	}
	f, err := parseDiscover(r.Response.Payload, &s.config.Account)
	if err != nil {
		return found{}, false, err.Error()
	}
	return f, false, ""
}

// safe reports that the place of the account is known without a Discover, or that the
// operator chose numbers.
func (s *Session) safe() bool { return s.config.Offset != nil || len(s.r.Known) > 0 }

// done takes the answer to a Delete, Write or Read. A refusal is noted, no more: what
// the whole is worth the device says at the end.
func (s *Session) done(t *step, r *exchange.Result, fx *Effects) {
	code := coap.Code(0)
	if r.Outcome == exchange.Answered {
		code = r.Response.Code
	}
	ok := code.IsSuccess()
	switch {
	case t.method == coap.DELETE && code == coap.NotFound:
		ok = true // it is not there
	case t.method == coap.PUT && (code == coap.UnsupportedContentFormat || code == coap.BadRequest) && s.nextFormat():
		return // the same again: 4.00 is what clients say of a format that they read wrongly, too
	case t.method == coap.PUT && code == coap.RequestEntityTooLarge && s.halveBlocks():
		return
	case (code.Class() == 5 || code == coap.NotFound) && !s.keyless && len(withoutKeys(t.nodes)) < len(t.nodes):
		s.keyless = true
		return
	case t.hasSMS && !ok:
		s.dropSMS(Refusal{t.method, t.path, code}, fx)
		return
	case t.method == coap.PUT && ok:
		s.r.Taken = append(s.r.Taken, t.path)
		if s.r.Found.version.IsZero() && s.r.Format != lwm2m.FormatTLV { // the other fallbacks came with 1.1
			s.r.Found.version, s.plan = lwm2m.V1_1, nil
		}
	case t.method == coap.GET && ok:
		if ok = s.readBack(t, &r.Response); !ok {
			code = 0
		}
	}
	if !ok {
		refused := Refusal{t.method, t.path, code}
		s.r.Refused = append(s.r.Refused, refused)
		s.notice(Refused, refused.String(), fx)
	}
	s.r.Step++
	s.r.Resets, s.keyless = 0, false
}

func (s *Session) readBack(t *step, m *coap.Message) bool {
	list, err := content.Decode(m.ContentFormat(), t.path, m.Payload, options(true))
	if err != nil {
		return false
	}
	s.read = append(s.read, list...)
	return true
}

// fallbacks are the formats that follow where one is refused: a client of 1.1 may know
// any one of them.
var fallbacks = []lwm2m.Format{lwm2m.FormatTLV, lwm2m.FormatSenMLCBOR, lwm2m.FormatSenMLJSON, lwm2m.FormatLwM2MCBOR}

// nextFormat takes another format for this and all further writes; false: there is none
// left. One that worked once is kept. A node that takes the session up does not know which
// were tried, and may go through them once more.
func (s *Session) nextFormat() bool {
	if len(s.r.Taken) > 0 {
		return false
	}
	now := s.r.Format.Canonical()
	s.tried = append(s.tried, now)
	at := slices.Index(fallbacks, now)
	for i := range fallbacks {
		if f := fallbacks[(at+1+i)%len(fallbacks)]; !slices.Contains(s.tried, f) {
			s.r.Format = f
			return true
		}
	}
	s.r.Format = s.tried[0] // it was not the format
	return false
}

// served reports that the device took a server: its instances of /0 and /1.
func (s *Session) served() bool {
	took := func(object uint16) bool {
		return slices.ContainsFunc(s.r.Taken, func(p lwm2m.Path) bool {
			return p.Object() == object && (object != 0 || s.r.Account == nil || p.Instance() != *s.r.Account)
		})
	}
	return took(0) && took(1)
}

// finished takes the device's verdict.
func (s *Session) finished(now time.Time, r *exchange.Result, fx *Effects) {
	switch {
	case r.Outcome == exchange.Answered && r.Response.Code.IsSuccess() && !s.served():
		s.fail(now, "the device did not accept any server account"+s.refusals(), fx)
	case r.Outcome == exchange.Answered && r.Response.Code.IsSuccess():
		s.succeed(now, "", fx)
	case r.Outcome == exchange.Answered && r.Response.Code == coap.NotAcceptable:
		s.fail(now, "the device rejected the configuration as inconsistent (4.06 in response to Bootstrap-Finish)"+
			s.refusals()+s.withheld()+s.missingKey()+s.config.smsAsCause(), fx)
	default:
		s.fail(now, "Finish: "+ending(r)+s.refusals(), fx)
	}
	fx.Result.IsAnswered = r.Outcome == exchange.Answered
}

// refusals are the likely cause.
func (s *Session) refusals() (text string) {
	for i, r := range s.r.Refused {
		if i == 4 {
			return text + "; ..."
		}
		text += "; " + r.String()
	}
	return text
}

// ending is how a request ended, in words.
func ending(r *exchange.Result) string {
	switch {
	case r.Outcome == exchange.Answered:
		return "answered " + r.Response.Code.String()
	case r.Err != nil:
		return r.Err.Error()
	}
	return r.Outcome.String()
}
