package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/observe"
	"dormouse/actors/observe/observework"
	"dormouse/internal/domain/devicetype"
)

// observeRecord returns a view of the registration fields that are needed to manage observations. The view points into
// r, so changes to its observations also change r.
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
func (r *Registration) history() *observework.AutoHistory {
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
type AutoObserved = observework.AutoStatus

// AutoObserved returns the status of each resource that the given device types want observed automatically. The
// configuration may be nil if the device has none.
func (r *Registration) AutoObserved(protocols *devicetype.Set, configuration *Provision) []AutoObserved {
	return r.ExplainMarked(protocols.Marked(r.Objects, r.Version), configuration)
}

// MarkedByTypes returns the device's resources that the tenant's object definitions mark for automatic observation.
func (r *Registration) MarkedByTypes(env *Env) []devicetype.Marked {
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

// ExplainMarked returns a status for each of the given resources, which says how the resource is observed or why it is
// not. The configuration may be nil.
func (r *Registration) ExplainMarked(marked []devicetype.Marked, configuration *Provision) []AutoObserved {
	return r.observeRecord().Explain(marked, configuredPeriods(configuration))
}

// ExplainCurrent returns the observation status of each of the given resources. A resource does not count as observed
// if the device may have lost the observation. The slice quiet flags those observations, and comes from
// QuietObservations.
func (r *Registration) ExplainCurrent(marked []devicetype.Marked, configuration *Provision, quiet []bool) []AutoObserved {
	all := r.ExplainMarked(marked, configuration)
	if r.Registered {
		observework.MarkQuiet(all, r.Observations, quiet)
	}
	return all
}

// LacksPlanned reports whether any of the given resources needs an observation that is neither established nor
// scheduled.
func (r *Registration) LacksPlanned(marked []devicetype.Marked) bool {
	return r.observeRecord().LacksPlanned(marked)
}

// QuietObservations returns one flag per observation, which is true if the device may have lost that observation. This
// is suspected if a once confirmed observation has been silent since a handshake, or for unusually long. The parameter
// listens says whether the device is believed to be awake.
func (r *Registration) QuietObservations(c *Contact, now time.Time, listens bool) []bool {
	return r.observeRecord().Quiet(c.Marks, now, c.LastContact, listens, !c.Queue && c.Window == 0)
}

// DoubtObservations marks all of the device's observations as possibly lost, so that they are renewed after its next
// message. It is used when restoring a backup.
func (c *Contact) DoubtObservations(now time.Time) {
	if c.Registered {
		observework.DoubtMarks(now, c.Marks)
	}
}

// isListening reports whether the server can expect to reach the device at any time. This is true of an always-online
// device that uses DTLS or TCP and does not use LwM2M queue mode.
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

// MissesNotifications reports whether one of the device's observations seems broken although the device still sends
// other messages. Either a notification is long overdue, or a repeated Observe was not confirmed.
func (c *Contact) MissesNotifications() bool {
	isFailing := func(m observe.Mark) bool {
		return m.Renewal.IsFailing(&observe.RenewalFacts{Heard: c.LastContact, Confirmed: m.At})
	}
	return c.Registered && !c.Suspended && slices.ContainsFunc(c.Marks, isFailing)
}

// longestWakeUp is how long after a DTLS handshake the messages of a queue-mode device count as the same wake-up.
const longestWakeUp = 2 * time.Minute

// AwaitsRenewal reports whether a backoff is delaying the renewal of an observation that the device may have lost at a
// DTLS handshake. It is true only if the device has since sent messages without another handshake.
func (c *Contact) AwaitsRenewal() bool {
	var wakeUp time.Duration
	if c.Queue {
		wakeUp = longestWakeUp
	}
	isPostponed := func(m observe.Mark) bool { return m.Renewal.IsPostponed(c.LastContact, wakeUp) }
	return c.Registered && !c.Suspended && slices.ContainsFunc(c.Marks, isPostponed)
}
