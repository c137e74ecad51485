package api

import "time"

// LongWait is the time in the overload queue after which a datagram is at risk of timing out at its
// client. With the defaults of RFC 7252 section 4.8, a client gives up after 62 to 93 s.
const LongWait = 30 * time.Second

// WaitingRoom holds the statistics of a node's overload queue, in which datagrams wait when they arrive
// faster than the node can process them. The peaks and drop counts cover the last 24 hours.
type WaitingRoom struct {
	Devices     int64   `json:"devices"`     // the number of devices that are currently waiting
	WaitSeconds float64 `json:"waitSeconds"` // how long the oldest queued datagram has been waiting

	PeakDevices     Peak  `json:"peakDevices,omitzero"`
	PeakWaitSeconds Peak  `json:"peakWaitSeconds,omitzero"`
	Shed            Drops `json:"shed,omitzero"`    // datagrams dropped because the queue had no free slot
	Expired         Drops `json:"expired,omitzero"` // datagrams dropped because they waited too long
}

// Peak is the highest value that a metric has reached, and the time at which it did.
type Peak struct {
	Value float64   `json:"value"`
	Time  time.Time `json:"time"`
}

// Drops holds the number of dropped datagrams and the time of the latest drop.
type Drops struct {
	Count int64     `json:"count"`
	Last  time.Time `json:"last"`
}

// Wait returns how long the oldest queued datagram has been waiting, which is WaitSeconds as a
// duration.
func (w *WaitingRoom) Wait() time.Duration {
	return time.Duration(w.WaitSeconds * float64(time.Second))
}

// PeakWait returns the longest waiting time of the last 24 hours, which is PeakWaitSeconds as a
// duration.
func (w *WaitingRoom) PeakWait() time.Duration {
	return time.Duration(w.PeakWaitSeconds.Value * float64(time.Second))
}

// Dropped returns the total of the datagrams that were dropped because the queue was full (Shed) or
// because they waited too long (Expired).
func (w *WaitingRoom) Dropped() Drops {
	sum := w.Shed
	sum.add(w.Expired)
	return sum
}

// Merge adds the statistics of another node or another time span to w. Counts are summed. For waiting
// times and peaks, the higher value is kept, because the peaks of two nodes need not have occurred at
// the same time.
func (w *WaitingRoom) Merge(other *WaitingRoom) {
	w.Devices += other.Devices
	w.WaitSeconds = max(w.WaitSeconds, other.WaitSeconds)
	w.PeakDevices.raise(other.PeakDevices)
	w.PeakWaitSeconds.raise(other.PeakWaitSeconds)
	w.Shed.add(other.Shed)
	w.Expired.add(other.Expired)
}

// raise replaces p with other if other is higher. If the two peaks are equal, it keeps the earlier one,
// so that the order of merging does not matter.
func (p *Peak) raise(other Peak) {
	if other.Value > p.Value || other.Value == p.Value && other.Time.Before(p.Time) {
		*p = other
	}
}

func (d *Drops) add(other Drops) {
	d.Count += other.Count
	if other.Count > 0 && other.Last.After(d.Last) {
		d.Last = other.Last
	}
}
