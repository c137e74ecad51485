package waking

import (
	"fmt"
	"hash/crc32"
	"time"

	"dormouse/codec/platform"
)

// CallTimeout is how long the provider may take to respond.
const CallTimeout = 15 * time.Second

// sharedFor is the time for which a call also serves later operations of a device that has not been heard since.
const sharedFor = 5 * time.Minute

// Limits are the most calls in one day. Days begin at midnight UTC.
type Limits struct {
	PerDevice int `json:"perDevice"`
	PerDay    int `json:"perDay"` // for the whole tenant
}

// Day is a number of days since 1970.
type Day int64

// DayOf returns the day of a time in UTC.
func DayOf(t time.Time) Day { return Day(t.Unix() / (24 * 60 * 60)) }

// Count holds the number of calls on the latest day that had any.
type Count struct {
	Day   Day `json:"day"`
	Calls int `json:"calls"`
}

// On returns the number of calls that count against the limit of a day. If the clock has gone back, these include the
// calls of a later day.
func (c Count) On(today Day) int {
	if c.Day < today {
		return 0
	}
	return c.Calls
}

// Add returns the count after one more call. It stays at tomorrow's date if another node's clock has already passed
// midnight, because that day would otherwise begin twice.
func (c Count) Add(today Day) Count {
	if c.Day == today+1 {
		today = c.Day
	}
	return Count{today, c.On(today) + 1}
}

// Device is the stored record of the calls for one device.
type Device struct {
	Count
	Last   platform.Wake `json:"last"`
	Callee uint32        `json:"callee,omitempty"` // the result of Subject.Callee for the last call
	// Revision is that of the webhook at the last call, or 0 if it is not known.
	Revision uint64 `json:"revision,omitempty,string"`
}

// Subject describes the operation of a request, and its device.
type Subject struct {
	IsWaiting   bool // the operation exists, and has neither ended nor expired
	Listens     bool // the server can send to the device now
	IsSuspended bool // the device or its tenant is suspended
	LastHeard   time.Time
	Endpoint    string
	Number      string // from the device configuration, never from the device's Register
}

// Callee returns a checksum of the number. The record of calls outlasts a deleted device, so it does not hold the number itself.
func (s *Subject) Callee() uint32 { return crc32.ChecksumIEEE([]byte(s.Number)) }

// Facts holds everything that decides about a request.
type Facts struct {
	Subject
	Now    time.Time
	Today  Day
	Off    string // why the tenant makes no calls, or ""
	Limits Limits
	// Revision is that of the webhook. A call is not shared after a change, which may have repaired the webhook.
	Revision uint64
	Device   Device
	Tenant   Count
}

// Action is what to do with a request.
type Action uint8

// These constants are the valid values of Action.
const (
	Keep   Action = iota // decide again later, because the device may fall asleep before the operation ends
	Drop                 // delete the request
	Settle               // replace the request by a status, without a call
	Call                 // count a call, and then make it
)

// Decide returns what to do with a request. For the action Settle, it also returns the operation's status.
func Decide(f *Facts) (Action, platform.Wake) {
	last := f.Device.Last
	isSameCall := f.Device.Callee == f.Callee() && (f.Device.Revision == 0 || f.Device.Revision == f.Revision)
	mayHaveWoken := last.State != "" && last.State != platform.WakeFailed && isSameCall
	switch {
	case !f.IsWaiting:
		return Drop, platform.Wake{}
	case f.Off != "":
		return Settle, NotCalled(f.Now, f.Off)
	case f.Number == "":
		return Settle, NotCalled(f.Now, "its configuration has no wakeNumber")
	case f.Listens:
		return Keep, platform.Wake{}
	case Current(last, f.Now, f.LastHeard).State == platform.WakeCalling: // the outcome of that call decides
		return Keep, platform.Wake{}
	case f.IsSuspended:
		return Settle, NotCalled(f.Now, "the device or its tenant is suspended")
	case mayHaveWoken && f.LastHeard.Before(last.Time) && f.Now.Sub(last.Time).Abs() < sharedFor:
		return Settle, last
	case f.Device.On(f.Today) >= f.Limits.PerDevice:
		return Settle, NotCalled(f.Now, fmt.Sprintf("it has reached its daily limit of calls, which is %d", f.Limits.PerDevice))
	case f.Tenant.On(f.Today) >= f.Limits.PerDay:
		return Settle, NotCalled(f.Now, fmt.Sprintf("the tenant has reached its daily limit of calls, which is %d", f.Limits.PerDay))
	}
	return Call, platform.Wake{}
}

// NotCalled returns the status of a request that has ended without a call.
func NotCalled(now time.Time, reason string) platform.Wake {
	return platform.Wake{State: platform.WakeNotCalled, Time: now, Reason: reason}
}

// Current returns what a stored status means now, for a device that was last heard at the given time.
func Current(stored platform.Wake, now, lastHeard time.Time) platform.Wake {
	switch {
	case stored.State == platform.WakeAccepted && !lastHeard.Before(stored.Time):
		stored.State = platform.WakeHeard
	case stored.State == platform.WakeCalling && now.Sub(stored.Time).Abs() > 2*CallTimeout:
		stored.State = platform.WakeUnknown
		stored.Reason = "the node stopped serving the device during the call"
	}
	return stored
}
