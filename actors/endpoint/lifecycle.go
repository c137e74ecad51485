package endpoint

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/lifecycle"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// logLevels have the numbers that are stored. The first one is the default.
var logLevels = []provision.LogLevel{
	provision.LogLifecycle, provision.LogNone, provision.LogTraffic, provision.LogFirmware, provision.LogVerbose,
}

// readLogLevel takes a name of a level; any other is the default.
func (s *Settings) readLogLevel(raw json.RawMessage) error {
	var name string
	_ = json.Unmarshal(raw, &name)
	s.Log = ""
	if i := slices.Index(logLevels, provision.LogLevel(strings.ToUpper(name))); i > 0 {
		s.Log = logLevels[i]
	}
	return nil
}

func (r *Registration) parseLog(f *wire.Fields) {
	if i := int(f.Byte()); i > 0 && i < len(logLevels) {
		r.Settings.Log = logLevels[i]
	}
	r.Events = f.Uvarint()
}

// Logs reports whether events in the life of the device are written: not of one that
// nobody knows.
func (e *Endpoint) Logs() bool { return e.known && e.reg().Settings.Log != provision.LogNone }

// tell writes an event in the life of the device.
func (e *Endpoint) tell(now time.Time, t lifecycle.Type, text string, fx *Effects) {
	if !e.Logs() {
		return
	}
	r := e.reg()
	event := lifecycle.Event{Type: t, Number: r.Events, At: e.shard.Env.RecordTime(now), Text: text}
	event.Put(e.id, &fx.Batch)
	r.Events++
	e.saveRegistration = true
}

// registeredText is what is new with a Register.
func (e *Endpoint) registeredText(peer netip.AddrPort) string {
	r := e.reg()
	return "from " + peer.String() + ", LwM2M " + r.Version.String() + ", lifetime " + strconv.FormatInt(r.Lifetime, 10) + " s"
}

// outline is what of a registration an Update tells of when it changes it.
type outline struct {
	lifetime int64
	binding  string
	queue    bool
	objects  uint16 // changes of the list
}

func (e *Endpoint) outline() outline {
	r := e.reg()
	return outline{r.Lifetime, r.Binding, r.Queue, uint16(e.relisted)}
}

// difference puts into words what has changed, "" for nothing.
func (o outline) difference(now outline) string {
	var parts []string
	if o.lifetime != now.lifetime {
		parts = append(parts, fmt.Sprintf("lifetime %d s", now.lifetime))
	}
	if o.binding != now.binding || o.queue != now.queue {
		binding := now.binding
		if now.queue && !strings.Contains(binding, "Q") {
			binding += "Q"
		}
		parts = append(parts, "binding "+binding)
	}
	if o.objects != now.objects {
		parts = append(parts, "objects")
	}
	return strings.Join(parts, ", ")
}

// tellUpdate writes an event for an Update that changed something, or came from another
// host: another port is what a NAT gives to a device that sleeps. Verbose devices have
// one for each.
func (e *Endpoint) tellUpdate(now time.Time, changed string, before, peer netip.AddrPort, fx *Effects) {
	if before.Addr() != peer.Addr() {
		changed = strings.TrimPrefix(changed+", address "+peer.Addr().String(), ", ")
	}
	if changed != "" {
		e.logStep(now, changelog.RegistrationUpdated, changed, fx)
	}
	if changed == "" && !e.at.Verbose {
		return
	}
	e.tell(now, lifecycle.RegistrationUpdate, cmp.Or(changed, "no change"), fx)
}
