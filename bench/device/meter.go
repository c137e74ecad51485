package device

import (
	"fmt"
	"slices"
	"time"

	"dormouse/bench/device/lot"
	"dormouse/bench/device/objects"
	"dormouse/codec/lwm2m"
)

// Meter makes a device a water meter with OMA's objects 10262 and 10266. It uploads all
// readings after resource 6005, and advances that when the server acknowledges them.
//
// It begins in the past, and waits until its payload is observed. Then a day passes in each
// Options.Every. When it has caught up, it uploads at midnight in UTC, and after a Write to 6005.
type Meter struct {
	Days   int      // how many days ago it begins, at most 90; 0: the device is no meter
	Misses []uint16 // the days, from 1, on which it advances 6005 but sends nothing
	Leaks  float64  // the share of the meters that have leaked for three days; 0: none
}

const (
	maxMeterDays = 90
	leakDays     = 3
)

var (
	pathFirstInterval  = objects.MeterFlow.Child(6003)
	pathOldestInterval = objects.MeterFlow.Child(6004)
	pathLastDelivered  = objects.MeterFlow.Child(6005)
	pathLatestInterval = objects.MeterFlow.Child(6006)
	pathLatestPayload  = objects.MeterFlow.Child(6029)
)

func (m Meter) validate() error {
	if m.Days < 0 || m.Days > maxMeterDays || !(m.Leaks >= 0 && m.Leaks <= 1) || slices.Contains(m.Misses, 0) {
		return fmt.Errorf("device: a meter must have 1 to %d days of readings, missed days must be numbered from 1, "+
			"and the fraction of leaking meters must be between 0 and 1", maxMeterDays)
	}
	return nil
}

// meter is the state of a Meter. Its numbers are Unix seconds.
type meter struct {
	objects.Household
	began, recorded int64 // it has the readings between them
	sentAfter       int64 // what 6005 was at the last upload
	notBefore       time.Time
}

// installMeter gives the device a meter that has recorded nothing yet.
func (c *Client) installMeter(now time.Time) {
	o := c.product.options.Meter
	today := objects.MeterMidnight(now.Unix())
	began := today - int64(o.Days)*objects.MeterDay
	c.meter = &meter{Household: objects.Household{Seed: c.seed}, began: began, recorded: began, notBefore: now}
	if o.Leaks > 0 && lot.Leaks.Hits(c.seed, o.Leaks) {
		c.meter.LeaksFrom = today - leakDays*objects.MeterDay
	}
	c.tree.Set(pathMinPeriod, lwm2m.Integer(0)) // only uploads are notified
	c.tree.Set(pathMaxPeriod, lwm2m.Integer(0))
	c.tree.Set(pathFirstInterval, lwm2m.Time(began+objects.MeterPeriod))
	c.tree.Set(pathOldestInterval, lwm2m.Time(began+objects.MeterPeriod))
	c.tree.Set(pathLastDelivered, lwm2m.Time(began))
	c.tree.Set(pathLatestInterval, lwm2m.Time(began))
	c.setPayload(objects.MeterNoNews)
}

// isOfPayload reports an observation that counts as a delivery. One of an instance or object does not.
func (w *watch) isOfPayload() bool {
	return !w.Composite && (w.Paths[0] == objects.MeterDelivery || w.Paths[0] == pathLatestPayload)
}

func (c *Client) setPayload(v lwm2m.Value) {
	c.tree.Set(objects.MeterDelivery.Child(0), v)
	c.tree.Set(pathLatestPayload, v)
}

func (c *Client) lastDelivered() int64 {
	return max(c.tree.Value(pathLastDelivered, time.Time{}).Int(), c.meter.began)
}

// meterDeadline is when runMeter has something to do, the zero time for never.
func (c *Client) meterDeadline() time.Time {
	m := c.meter
	if m == nil || c.phase != registered || c.offline || c.busy() || !slices.ContainsFunc(c.watches, (*watch).isOfPayload) {
		return time.Time{}
	}
	if midnight := time.Unix(m.recorded+objects.MeterDay, 0); c.lastDelivered() >= m.recorded && midnight.After(m.notBefore) {
		return midnight
	}
	return m.notBefore
}

// runMeter records the next day if that is over, and has notify upload what is not delivered.
func (c *Client) runMeter(now time.Time) {
	if due := c.meterDeadline(); due.IsZero() || now.Before(due) {
		return
	}
	m := c.meter
	o := &c.product.options
	m.notBefore = now.Add(o.Every)
	if m.recorded+objects.MeterDay <= now.Unix() {
		m.recorded += objects.MeterDay
		c.tree.Set(pathLatestInterval, lwm2m.Time(m.recorded))
		if slices.Contains(o.Meter.Misses, uint16((m.recorded-m.began)/objects.MeterDay)) {
			c.tree.Set(pathLastDelivered, lwm2m.Time(m.recorded))
			c.tell(now, Event{Kind: MissedDay})
			return
		}
	}
	for _, w := range c.watches {
		if w.isOfPayload() && !w.Changed() {
			w.Told(now, nil, c.stateOf(w, now)) // so that an equal payload is notified too
		}
	}
	m.sentAfter = c.lastDelivered()
	c.setPayload(m.Payload(m.sentAfter, m.recorded))
}

// confirmUpload advances 6005 after an acknowledged notification. A Write since the upload wins:
// with days that last seconds, the two cross far more often than on a real meter.
func (c *Client) confirmUpload(w *watch) {
	if m := c.meter; m != nil && w.isOfPayload() && c.lastDelivered() == m.sentAfter {
		c.tree.Set(pathLastDelivered, lwm2m.Time(m.recorded))
	}
}
