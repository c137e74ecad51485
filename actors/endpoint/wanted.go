package endpoint

import (
	"slices"
	"strconv"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/observe"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

// Device protocols may want resources observed (autoObserve). Such an observation is one
// like any other, so that restarts, Registers and refusals are the affair of restore.go and
// postpone.go; Auto says that it goes when no protocol wants it any more. That of somebody
// who asked for it stays, and where it has the same values no other one is made.

// observeWanted makes the set of observations what the protocols want. The device hears of
// new ones in its turn, and of those that are over by the reset of their next notification.
func (e *Endpoint) observeWanted(fx *Effects) {
	if e.shard.Env.level() < format.Second {
		return
	}
	r := e.reg()
	wanted := e.protocols().Observed(r.Objects, r.Version)
	if j := e.job(); j != nil && j.Observes() {
		wanted = append(wanted, firmware.Observed()...)
	}
	wanted = slices.DeleteFunc(wanted, func(p lwm2m.Path) bool {
		return slices.ContainsFunc(r.Observations, func(o observe.Observation) bool { return !o.Auto && covers(o.Paths, p) })
	})
	for i := len(r.Observations) - 1; i >= 0; i-- {
		if o := &r.Observations[i]; o.Auto && !slices.Contains(wanted, o.Paths[0]) {
			e.dropObservation(i)
		}
	}
	kept := len(r.Attributes)
	r.Attributes = slices.DeleteFunc(r.Attributes, func(a Attributes) bool { return a.Auto && !slices.Contains(wanted, a.Path) })
	e.saveRegistration = e.saveRegistration || kept != len(r.Attributes)
	for _, p := range wanted {
		if r.Observations.ByPaths([]lwm2m.Path{p}, false) >= 0 {
			continue
		}
		if len(r.Observations) >= observe.MaxObservations {
			fx.notice(ObservationEnded, e.name(), "too many observations: "+p.String()+" is not observed by itself")
			return
		}
		e.observeByItself(p)
	}
}

func covers(paths []lwm2m.Path, p lwm2m.Path) bool {
	return slices.ContainsFunc(paths, func(q lwm2m.Path) bool { return q.Contains(p) })
}

func (e *Endpoint) observeByItself(p lwm2m.Path) {
	r := e.reg()
	r.Observations = append(r.Observations, observe.Observation{
		Token: ids.NewToken(e.id, e.shard.Env.Random()), Paths: []lwm2m.Path{p}, Format: lwm2m.FormatNone, Pending: true, Auto: true,
	})
	e.mark(len(r.Observations)-1, observe.Mark{})
	e.saveRegistration = true
	given := slices.ContainsFunc(r.Attributes, func(a Attributes) bool { return a.Path == p })
	if text := e.periods(); text != "" && !given && len(r.Attributes) < observe.MaxObservations {
		r.Attributes = append(r.Attributes, Attributes{Path: p, Text: text, Pending: true, Auto: true})
	}
}

// periods are the notification attributes that the device's operator gave for all of its
// observations, "" for none and for such as contradict each other.
func (e *Endpoint) periods() (text string) {
	said, err := e.provisioned()
	if err != nil || said == nil {
		return ""
	}
	least, most := said.Device.MinPeriod, said.Device.MaxPeriod
	if most.Value < least.Value {
		most.Given = false // 0, too: it stands for none
	}
	if least.Given && least.Value > 0 {
		text = "pmin=" + seconds(least.Value)
	}
	if most.Given && most.Value > 0 {
		if text != "" {
			text += "&"
		}
		text += "pmax=" + seconds(most.Value)
	}
	return text
}

func seconds(d time.Duration) string { return strconv.FormatInt(int64(d/time.Second), 10) }
