package platform

import (
	"encoding/json"
	"time"
)

// Waiting explains why an operation is still PENDING at the time of the API request.
type Waiting struct {
	Reason WaitingReason `json:"reason"`
	Text   string        `json:"text"`           // a human-readable explanation
	Until  time.Time     `json:"until,omitzero"` // when the wait will probably end; zero if unknown

	Position int `json:"position,omitempty"` // the 1-based position in the device's queue; 0 if not applicable

	Wake *Wake `json:"wake,omitempty"` // nil unless the operation has asked to wake its device
}

// WaitingReason is a machine-readable code for why an operation is still pending.
type WaitingReason string

const (
	WaitsForDevice     WaitingReason = "ASLEEP"         // the device is asleep or not responding
	WaitsForTurn       WaitingReason = "OTHERS_FIRST"   // older operations must run first
	WaitsForFirst      WaitingReason = "NEVER_SEEN"     // the device has never contacted the server
	WaitsForReturn     WaitingReason = "NOT_REGISTERED" // the device's registration has ended
	WaitsForResumption WaitingReason = "SUSPENDED"      // the device is suspended
	WaitsForAgent      WaitingReason = "AGENT"          // the device's external agent has not picked up the operation
	WaitsForCampaign   WaitingReason = "CAMPAIGN"       // the campaign does not currently allow the operation to start
	WaitsForStart      WaitingReason = "NEXT"           // the operation is about to start

	// WaitsForConnection means that the server has no connection or address for the device; see Disconnection.
	WaitsForConnection WaitingReason = "DISCONNECTED"
	// WaitsForClock means that the operation has an expiry, and the server distrusts its clock.
	WaitsForClock WaitingReason = "CLOCK"
	// WaitsForBackup means that the operation delivers a bootstrap key that no successful backup contains.
	WaitsForBackup WaitingReason = "BACKUP"
)

// append appends w to dst as a JSON object with the fields "reason", "text", "until", "position" and "wake".
func (w *Waiting) append(dst []byte) []byte {
	o := newObject(dst)
	o.text("reason", string(w.Reason))
	o.text("text", w.Text)
	o.time("until", w.Until)
	if w.Position > 0 {
		o.integer("position", int64(w.Position))
	}
	if w.Wake != nil {
		o.raw("wake", Encode(w.Wake))
	}
	return o.close()
}

// parseWaiting parses the JSON written by Waiting.append. It returns nil if raw is absent or null.
func parseWaiting(raw json.RawMessage) (*Waiting, error) {
	if raw == nil || isNull(raw) {
		return nil, nil
	}
	f, err := ParseFragments(raw)
	if err != nil {
		return nil, err
	}
	r := reader{fragments: f}
	w := &Waiting{WaitingReason(r.text("reason")), r.text("text"), r.time("until"), int(r.int("position")), nil}
	if wake := f.Get("wake"); wake != nil && r.err == nil {
		return w, json.Unmarshal(wake, &w.Wake)
	}
	return w, r.err
}
