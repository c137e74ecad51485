package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/internal/autoobserve"
	"dormouse/actors/internal/renewal"
	"dormouse/actors/internal/work/observework"
	"dormouse/actors/observe"
	"dormouse/codec/protocol"
)

// These are the types of the alarms about problems with resources that the server should observe automatically.
const (
	NotObservedAlarm       = observework.NotObservedAlarm
	AttributesRefusedAlarm = observework.AttributesRefusedAlarm
)

// observeRecord returns the part of the registration that package observework may use.
func (r *Registration) observeRecord() observework.Record {
	view := observework.Record{
		Observations: &r.Observations, Attributes: &r.Attributes, History: r.history(),
		Name: r.Name, Version: r.Version, Registered: r.Registered, UnderMaintenance: r.Settings.Interval < 0,
		Objects: &r.Objects, RejectedFormats: r.Refused,
	}
	if r.learned != nil {
		view.DefaultPeriods = r.learned.defaultPeriods
	}
	return view
}

// history returns the observations and attributes that the device has rejected, or nil if there are none.
func (r *Registration) history() *autoobserve.History {
	if r.learned == nil || r.learned.observe.IsEmpty() {
		return nil
	}
	return &r.learned.observe
}

// configuredPeriods returns the default notification periods in a device's configuration, which may be nil.
func configuredPeriods(configuration *Provision) observework.Periods {
	if configuration == nil {
		return observework.Periods{}
	}
	return observework.Periods{Min: configuration.Device.MinPeriod, Max: configuration.Device.MaxPeriod}
}

// AutoObserved describes how a resource that is marked for automatic observation is observed, or why it is not.
type AutoObserved = autoobserve.Status

// AutoObserved returns the observation status of each resource that the device types in protocols mark for automatic
// observation. configuration is the device's configuration, or nil if it has none.
func (r *Registration) AutoObserved(protocols *protocol.Set, configuration *Provision) []AutoObserved {
	return r.ExplainMarked(protocols.Marked(r.Objects, r.Version), configuration)
}

// MarkedByTypes returns the resources that the tenant's device types want observed on the device.
func (r *Registration) MarkedByTypes(env *Env) []protocol.Marked {
	marked := env.ProtocolsOf(r.Tenant).Marked(r.Objects, r.Version)
	for i := range marked {
		marked[i].ValuesAlone = marked[i].ValuesAlone && !r.usesDeviceTime(env) // the timestamp is another resource
	}
	return marked
}

func (r *Registration) usesDeviceTime(env *Env) bool {
	if r.Settings.has(deviceTimeSetting) {
		return r.Settings.flag(deviceTimeSetting)
	}
	if env.Defaults == nil {
		return false
	}
	d := env.Defaults(r.Tenant)
	return d != nil && d.on[deviceTimeSetting]
}

// ExplainMarked returns, for each resource in marked, how the resource is observed or why it is not. Unlike with
// AutoObserved, the caller chooses the resources, so they may include those that alarm rules need. configuration may be
// nil.
func (r *Registration) ExplainMarked(marked []protocol.Marked, configuration *Provision) []AutoObserved {
	return r.observeRecord().Explain(marked, configuredPeriods(configuration))
}

// ExplainCurrent is like ExplainMarked, but does not report a resource as observed if the device may have lost the
// observation. quiet is the result of QuietObservations.
func (r *Registration) ExplainCurrent(marked []protocol.Marked, configuration *Provision, quiet []bool) []AutoObserved {
	all := r.ExplainMarked(marked, configuration)
	if r.Registered {
		autoobserve.MarkQuiet(all, r.Observations, quiet)
	}
	return all
}

// LacksPlanned reports whether the resources in marked need an observation that is neither established nor waiting to
// be requested.
func (r *Registration) LacksPlanned(marked []protocol.Marked) bool {
	return r.observeRecord().LacksPlanned(marked)
}

// QuietObservations reports for each observation of the registration whether the device may have lost
// it: the device has confirmed it, but not since a handshake, or not for unusually long. c is the
// device's contact record, and listens says whether the device is believed to be awake at now.
func (r *Registration) QuietObservations(c *Contact, now time.Time, listens bool) []bool {
	return r.observeRecord().Quiet(c.Marks, now, c.LastContact, listens, !c.Queue && c.Window == 0)
}

// DoubtObservations marks the observations in a contact record from a backup as possibly lost, so that they are renewed
// after the device's next message. It requires format level 5.
func (c *Contact) DoubtObservations(now time.Time) {
	if c.Registered {
		observework.DoubtMarks(now, c.Marks)
	}
}

// isListening reports whether the device is always online, is not in queue mode, and uses either a secure session or a
// TCP connection.
func (c *Contact) isListening(s *Config) bool {
	return c.online(s) && !c.Queue && (c.Secured || c.Path.IsStream())
}

// LacksSilenceTimer reports whether an always-on device has no timer that would fire in time to detect that its
// notifications have stopped. Releases before 0.6.0 did not set such a timer. Sending the endpoint a Replan event sets
// it.
func (c *Contact) LacksSilenceTimer(now time.Time, s *Config) bool {
	var timer time.Time
	if c.Timer != 0 {
		timer = time.UnixMilli(c.Timer)
	}
	return c.Registered && !c.Suspended && c.isListening(s) && observework.IsTimerLate(now, timer, c.Marks)
}

// MissesNotifications reports whether the device sends messages, but has not sent a notification for unusually
// long, or has not confirmed a renewal. This information is available from format level 5 on.
func (c *Contact) MissesNotifications() bool {
	isFailing := func(m observe.Mark) bool {
		return m.Renewal.IsFailing(&renewal.Facts{Heard: c.LastContact, Confirmed: m.At})
	}
	return c.Registered && !c.Suspended && slices.ContainsFunc(c.Marks, isFailing)
}

// longestWakeUp is how long after a DTLS handshake the messages of a queue-mode device count as the same wake-up.
const longestWakeUp = 2 * time.Minute

// AwaitsRenewal reports whether the renewal of an observation that the device may have lost at a DTLS handshake is
// being delayed by a backoff, although the device has since sent messages without another handshake. This information
// is available from format level 5 on.
func (c *Contact) AwaitsRenewal() bool {
	var wakeUp time.Duration
	if c.Queue {
		wakeUp = longestWakeUp
	}
	isPostponed := func(m observe.Mark) bool { return m.Renewal.IsPostponed(c.LastContact, wakeUp) }
	return c.Registered && !c.Suspended && slices.ContainsFunc(c.Marks, isPostponed)
}
