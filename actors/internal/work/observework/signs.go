package observework

import (
	"slices"
	"time"

	"dormouse/actors/internal/renewal"
	"dormouse/actors/observe"
)

// A LossSign is an event that suggests that a device has lost its observations.
type LossSign uint8

const (
	noSign LossSign = iota
	// FullHandshake is a DTLS handshake that has not resumed a session. A resumed session keeps its observations.
	FullHandshake
	// ServerRestarted is the first Update since this node serves the shard, if the DTLS session has a Connection ID. Such
	// a device reconnects without any handshake after it has failed to reach the server. A resumed handshake is the same
	// sign if it is the device's first contact since then, because the device may have dropped the observation whose
	// notification it could not send.
	ServerRestarted
	// UnknownToken is a notification for which the server has no observation, if PredatesRestart is true. After the
	// restore of a backup, the notification's observation may have replaced one that the server knows.
	UnknownToken
)

func (sign LossSign) applyTo(s *renewal.State, facts *renewal.Facts) {
	switch sign {
	case FullHandshake:
		s.Handshake(facts)
	case ServerRestarted:
		s.ServerRestarted(facts)
	case UnknownToken:
		s.UnknownToken(facts)
	}
}

// PredatesRestart reports whether an observation was last confirmed before this node started serving the shard.
func (w Work) PredatesRestart() bool {
	serving := w.host.Status().Serving
	return slices.ContainsFunc(w.marks(), func(m observe.Mark) bool { return !m.At.IsZero() && m.At.Before(serving) })
}

// NoteLossSign applies a sign to all observations of a registered device.
func (w Work) NoteLossSign(now time.Time, sign LossSign) {
	if !w.storesRenewals() {
		w.renewWithoutState(now, sign)
		return
	}
	facts, marks := w.renewalFacts(now), w.marks()
	for i := range marks {
		// A mark without a time, or with a time in the future, belongs to a Pending observation.
		if m := &marks[i]; (!m.At.IsZero() || m.Renewal.IsRenewing()) && !m.At.After(now) {
			facts.Confirmed = m.At
			sign.applyTo(&m.Renewal, &facts)
			w.host.MarksChanged()
		}
	}
}

// DoubtMarks makes the observations of a registered device from a backup quiet, so that they are renewed when the device
// is next heard. It needs format level 5.
func DoubtMarks(now time.Time, marks []observe.Mark) {
	for i := range marks {
		if m := &marks[i]; !m.At.IsZero() && !m.At.After(now) { // the other marks belong to Pending observations
			m.Renewal.Restored(&renewal.Facts{Now: now})
		}
	}
}
