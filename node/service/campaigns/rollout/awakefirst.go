package rollout

import "time"

const (
	// surelyAwake is how long after its last message a queue-mode device is taken to be listening for certain.
	surelyAwake = 4 * time.Second
	// precedenceTime is how long the others wait after such a device has met a limit.
	precedenceTime = 2 * time.Second
)

// awakeFirst decides which queue-mode devices begin while a limit of the campaign is reached. Many devices fall asleep
// before the end of their configured awake time. A device that gets its permit while it is asleep uses up a part of the
// limits until it wakes again, so devices that have just sent a message take precedence.
type awakeFirst struct {
	metLimitAt time.Time // when a limit last stopped a device that was surely awake
	why        string    // names that limit
}

// note records that a limit has stopped a request, unless why is empty. It returns why.
func (a *awakeFirst) note(now time.Time, r *Request, why string) string {
	if why != "" && r.Start && r.Listens > 0 && r.Quiet <= surelyAwake {
		a.metLimitAt = now
		a.why = why
	}
	return why
}

// holdsBack reports whether a request must wait for devices that have sent a message more recently.
func (a *awakeFirst) holdsBack(now time.Time, r *Request) bool {
	return r.Start && r.Quiet > surelyAwake && now.Sub(a.metLimitAt).Abs() < precedenceTime
}
