package bootstrap

import (
	"fmt"
	"time"

	"dormouse/codec/coap"
)

// Registered says that the device's latest Register at the LwM2M server was accepted at the time At.
type Registered struct{ At time.Time }

func (Registered) event() {}

// registered ends the session with success if the device has registered since Bootstrap-Finish was sent. The response
// was then lost, and a repetition of Finish would make some clients start their registration over. A session that was
// loaded does not know when Finish was sent, so any Register since its start counts.
func (s *Session) registered(now time.Time, ev Registered, fx *Effects) {
	isLater := ev.At.After(s.r.Started) && !ev.At.Before(s.finishSent)
	if s.r.Phase != Running || !isLater || s.plan == nil && !s.ready(now, fx) {
		return
	}
	wasSent := s.r.Token != "" || s.r.Resets > 0
	if s.plan.steps[s.r.Step].method == coap.POST && wasSent && s.served() {
		s.succeed(now, "; the device registered without responding to Bootstrap-Finish", fx)
	}
}

// succeed ends the session with success. The remark is appended to the text of the notice.
func (s *Session) succeed(now time.Time, remark string, fx *Effects) {
	remark = s.withheld() + s.config.smsRemark() + remark // end drops the configuration
	s.end(now, Done, "", fx)
	s.notice(End, fmt.Sprintf("%d instances written, %d requests rejected%s", len(s.r.Taken), len(s.r.Refused), remark), fx)
}
