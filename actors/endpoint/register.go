package endpoint

import (
	"errors"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/changelog"
	"dormouse/actors/firmware"
	"dormouse/actors/lifecycle"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/codec/wire"
	"dormouse/internal/domain/diary"
	"dormouse/internal/domain/traffic"
)

// register handles POST /rd (OMA Core 6.2.1): the whole of what is known is
// checked before anything is changed.
func (e *Endpoint) register(now time.Time, d *Datagram, fx *Effects) {
	q, ok := e.query(now, d, RegisterRefused, lwm2m.Version{}, fx)
	if !ok {
		return
	}
	code, reason := e.barred(d, &q)
	if reason != "" {
		e.refuse(now, d, code, RegisterRefused, reason, fx)
		return
	}
	earlierBlocks := e.unfinishedUpload(d)
	body, ok := e.uploaded(now, d, fx)
	if !ok {
		if !e.conn().HasOtherOpenStream(d.Path) { // that connection stays in use until the Register is complete
			e.hold(now, fx)
		}
		return
	}
	if isBlock(&d.Message) { // its first block may say more than this one
		name := q.Endpoint
		q, ok = e.query(now, d, RegisterRefused, lwm2m.Version{}, fx)
		if !ok {
			return
		}
		q.Endpoint = name
	}
	list, code, reason := e.registeredList(&d.Message, &q, body)
	if reason != "" {
		e.refuse(now, d, code, RegisterRefused, reason, fx)
		return
	}
	if e.awaitsOldStream(now, d, earlierBlocks, fx) {
		return
	}
	if e.reg().Registered {
		fx.AddNotice(Replaced, e.name(), "")
	}
	cutOffRead := cutsOffJobRead(e)
	e.stop(now, agenda.Registered)
	e.abandonUploads()
	e.shelve(now, fx)
	if err := e.welcome(now, q.Endpoint, fx); err != nil {
		e.refuse(now, d, coap.ServiceUnavailable, RegisterRefused, "the server cannot read the device's stored records", fx)
		return
	}
	slept := e.slept(now)
	e.begin(now, &q, list, fx)
	if !d.noted {
		e.traceReceived(d, fx) // it is recorded from this message on
	}
	e.at.Signposted = false // another device may have had our address meanwhile
	e.moved(now, d, fx)
	e.arm(now, fx)
	a := exchange.Answer{Code: coap.Created, Format: lwm2m.FormatNone, Options: []coap.Option{
		{ID: coap.OptLocationPath, Value: []byte("rd")},
		{ID: coap.OptLocationPath, Value: e.reg().Location(e.id).Append(nil)},
	}}
	e.reply(now, d, a, fx)
	e.shard.meter.count(traffic.Registers)
	e.CountInDiary(now, diary.Register, fx)
	fx.AddNotice(Registered, e.name(), "")
	text := e.registeredText(d.Path.Peer)
	e.tell(now, lifecycle.Registration, text, fx)
	e.objectChanged()
	e.logStep(now, changelog.Registered, text, fx)
	registered := firmware.Registered{Slept: slept, Lifetime: time.Duration(min(e.reg().Lifetime, maxLifetime)) * time.Second}
	registered.CutOffRead = cutOffRead
	for _, w := range e.agenda() {
		w.Registered(now, registered, fx)
	}
}

// hold keeps requests back while a Register comes in blocks: the device may
// have restarted, and its memory of message IDs is of no use then.
func (e *Endpoint) hold(now time.Time, fx *Effects) {
	if e.known && e.at.Registered {
		e.disconnect(now, fx)
		e.at.Asleep, e.saveContact = true, true
	}
}

// barred tells why a device may not register, before anything of its body is
// kept. Where the session says who it is, q need not.
func (e *Endpoint) barred(d *Datagram, q *query.Registration) (code coap.Code, reason string) {
	if d.received.Authenticated {
		name, err := e.boundName()
		switch {
		case err != nil:
			return coap.Forbidden, WhyNoCredentials
		case q.HasEndpoint && q.Endpoint != name:
			return coap.Forbidden, WhyForeign
		}
		q.Endpoint = name
	}
	switch {
	case q.Endpoint == "":
		return coap.BadRequest, WhyNoName
	case e.known && q.Endpoint != e.reg().Name:
		return coap.Forbidden, "another endpoint name has the same hash" // once in 2^64
	case e.known && !e.reg().Released:
		return 0, ""
	case !e.shard.Env.Settings().AcceptUnknown && !d.received.Authenticated:
		return coap.Forbidden, WhyUnknown
	}
	switch e.room(e.newcomer()) {
	case nil:
		return 0, ""
	case ErrQuota:
		return coap.Forbidden, WhyQuota
	}
	return coap.ServiceUnavailable, WhyNoSpace
}

// query reads the parameters, and answers what is wrong with them. version is
// that of the registration for an Update, zero for a Register.
func (e *Endpoint) query(now time.Time, d *Datagram, kind NoticeKind, version lwm2m.Version, fx *Effects) (q query.Registration, ok bool) {
	q, err := query.ParseRegistration(d.Message.Queries())
	if err == nil {
		err = q.Validate(version)
	}
	if err != nil {
		e.refuse(now, d, registrationCode(err), kind, err.Error(), fx)
		return q, false
	}
	return q, true
}

func registrationCode(err error) coap.Code {
	if errors.Is(err, query.ErrVersion) {
		return coap.PreconditionFailed
	}
	return coap.BadRequest
}

// newcomer is the tenant of a device that registers and was not known: that of its
// credentials, or the one for devices that nobody announced.
func (e *Endpoint) newcomer() string {
	if c, found, err := e.credentials(); found && err == nil { // barred has read them
		return c.Tenant
	}
	return e.shard.Env.Settings().UnknownTenant
}

// welcome makes a device known that registers and was not, or not any more.
func (e *Endpoint) welcome(now time.Time, name string, fx *Effects) error {
	if e.known && !e.reg().Released {
		return nil
	}
	tenant := e.newcomer()
	if err := e.vacate(now, tenant, fx); err != nil {
		return err
	}
	if !e.known {
		e.create(now, name, tenant, fx)
		traceFromFirst(e)
	}
	e.reg().Released = false
	return nil
}

// create begins the records of a device that was not known.
func (e *Endpoint) create(now time.Time, name, tenant string, fx *Effects) {
	e.known, e.objectChange = true, changelog.Created
	e.countInQuota(tenant)
	e.reg().Name, e.reg().Tenant, e.reg().Created = name, tenant, now
	e.owned(tenant, wire.ClassObject, uint64(e.id), true, fx)
	e.at = e.at.beforeRegistration()
	e.conn().SeedIDs(e.shard.Env.Random())
	e.reg().Count = uint16(e.shard.Env.Random()) // makes it unlikely (1 in 256) that a deleted device gets its last location back
	e.queued, e.values, e.listed = true, map[lwm2m.Path]knownValue{}, listing{}
}

// countInQuota tells of a device that a tenant has got, before the next count finds it.
func (e *Endpoint) countInQuota(tenant string) {
	if quota := e.shard.Env.Quota; quota != nil {
		quota(tenant, true)
	}
}

// begin sets what a Register says, and forgets what held for the one before:
// the device dropped its observers, attributes and duplicate detection.
func (e *Endpoint) begin(now time.Time, q *query.Registration, list link.ObjectList, fx *Effects) {
	r := e.reg()
	e.gateway().ObjectListReceived(now, list.Objects, true)
	relisted := r.Version != q.EnablerVersion() || !slices.Equal(r.Objects.Objects, list.Objects)
	if relisted {
		r.Dialect = 0
	}
	e.retryFormats(now, relisted || !slices.Equal(r.Objects.Formats, list.Formats))
	r.Registered, r.Since = true, now
	r.Count++
	r.Version = q.EnablerVersion()
	r.Lifetime = query.DefaultLifetime
	if q.HasLifetime {
		r.Lifetime = q.Lifetime
	}
	r.Binding = "U"
	if q.HasBinding {
		r.Binding = q.Binding
	}
	r.Queue, r.SMS, r.Profile = q.Queue, q.SMS, q.ProfileID
	r.AwakeTime, r.HasAwake = q.AwakeTime, q.HasAwakeTime
	old := r.Objects
	r.Extra, r.Objects, r.Restless = q.Extra, list, false
	if relisted {
		e.settleRelisted(now, old, fx)
	}
	e.saveRegistration = true
	e.client = nil
	e.rests().abandonAll(now)
	e.observer().Restart(now, fx)
	e.basics().planAll(now, relisted, fx)
	e.at.LastUpdate, e.at.SignedOff = now, false
	e.wakesUp()
	e.contacted(now)
}

// moved takes the path that a Register or Update came by as the way back.
func (e *Endpoint) moved(now time.Time, d *Datagram, fx *Effects) {
	if e.conn().Traits().TracksAddress {
		return // the session's path is the way back
	}
	old, path := e.at.Path, d.Path
	e.at.Path = path
	if e.pathReplaced(now, old, fx) {
		e.conn().PathBegun(d.arrival(now))
		e.forgetRequests(now, fx)
		defer e.gateway().ReachabilityChanged(now, fx)
	}
	if old.Peer.IsValid() && !old.IsStream() && !old.SamePeer(path) {
		fx.Signposts = append(fx.Signposts, Signpost{Sign: wire.AddressSign(old.Peer), Clear: true})
	}
	if path.IsStream() { // the node of a TCP connection knows the endpoint, so it needs no signpost
		e.at.Signposted, e.at.Displaced = false, false
		return
	}
	// Another device may have used the address meanwhile, so the signpost is set even if the address is the same.
	// The shell ignores the claim of a late request if another device has taken the address since.
	fx.Signposts = append(fx.Signposts, Signpost{Sign: wire.AddressSign(path.Peer)})
	if e.at.Displaced && e.at.Signposted && old.SamePeer(path) {
		fx.AddNotice(AddressRegained, e.name(), path.Peer.String())
	}
	e.saveContact = e.saveContact || e.at.Displaced
	e.at.Signposted, e.at.Displaced = true, false
}

// signpostAgain claims the address for a retransmitted Register or Update. The signpost of the original request may
// have been lost in a change of leader, or another device may have used the address in between.
func (e *Endpoint) signpostAgain(now time.Time, d *Datagram, fx *Effects) {
	if e.known && e.at.Registered && e.at.Signposted && !d.received.Authenticated && d.Path.SamePeer(e.at.Path) {
		e.moved(now, d, fx)
	}
}
