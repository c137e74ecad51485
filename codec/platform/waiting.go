package platform

import (
	"encoding/json"
	"time"
)

// Waiting is why an operation is still PENDING, as it is when it is asked.
type Waiting struct {
	Reason WaitingReason `json:"reason"`
	Text   string        `json:"text"`           // a sentence for people
	Until  time.Time     `json:"until,omitzero"` // when that is likely over, zero where nobody can tell

	Position int `json:"position,omitempty"` // in the line of its device, from 1 on; 0 where there is none
}

// WaitingReason is what programs tell apart.
type WaitingReason string

const (
	WaitsForDevice     WaitingReason = "ASLEEP"         // the device sleeps, or does not answer
	WaitsForTurn       WaitingReason = "OTHERS_FIRST"   // older operations are before it
	WaitsForFirst      WaitingReason = "NEVER_SEEN"     // the device has not come yet
	WaitsForReturn     WaitingReason = "NOT_REGISTERED" // it is not registered any more
	WaitsForResumption WaitingReason = "SUSPENDED"      // it was suspended
	WaitsForAgent      WaitingReason = "AGENT"          // whoever speaks for the device has not taken it
	WaitsForCampaign   WaitingReason = "CAMPAIGN"       // its campaign gives no permit now
	WaitsForStart      WaitingReason = "NEXT"           // nothing: it is about to begin
)

// append appends {"reason","text","until","position"}.
func (w *Waiting) append(dst []byte) []byte {
	o := newObject(dst)
	o.text("reason", string(w.Reason))
	o.text("text", w.Text)
	o.time("until", w.Until)
	if w.Position > 0 {
		o.integer("position", int64(w.Position))
	}
	return o.close()
}

func parseWaiting(raw json.RawMessage) (*Waiting, error) {
	if raw == nil || isNull(raw) {
		return nil, nil
	}
	f, err := ParseFragments(raw)
	if err != nil {
		return nil, err
	}
	r := reader{fragments: f}
	w := &Waiting{WaitingReason(r.text("reason")), r.text("text"), r.time("until"), int(r.int("position"))}
	return w, r.err
}
