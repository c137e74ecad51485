package backend

import "time"

// LongWait is the time in a waiting room from which a datagram comes near its client's patience.
// With the defaults of RFC 7252 section 4.8, a client gives up after 62 to 93 s.
const LongWait = 30 * time.Second

// WaitingRoom tells of the devices whose datagrams wait at a node, because more come than it can
// serve. Its peaks and drops are those of the last 24 hours.
type WaitingRoom struct {
	Devices     int64   `json:"devices"`     // that wait now
	WaitSeconds float64 `json:"waitSeconds"` // of the oldest datagram now

	PeakDevices     Peak  `json:"peakDevices,omitzero"`
	PeakWaitSeconds Peak  `json:"peakWaitSeconds,omitzero"`
	Shed            Drops `json:"shed,omitzero"`    // datagrams that found no place
	Expired         Drops `json:"expired,omitzero"` // datagrams that waited too long
}

// Peak is the highest value of a figure, and when it was reached.
type Peak struct {
	Value float64   `json:"value"`
	Time  time.Time `json:"time"`
}

// Drops counts dropped datagrams.
type Drops struct {
	Count int64     `json:"count"`
	Last  time.Time `json:"last"`
}

// Wait is WaitSeconds as a duration.
func (w *WaitingRoom) Wait() time.Duration {
	return time.Duration(w.WaitSeconds * float64(time.Second))
}

// PeakWait is PeakWaitSeconds as a duration.
func (w *WaitingRoom) PeakWait() time.Duration {
	return time.Duration(w.PeakWaitSeconds.Value * float64(time.Second))
}

// Dropped is the sum of Shed and Expired.
func (w *WaitingRoom) Dropped() Drops {
	sum := w.Shed
	sum.add(w.Expired)
	return sum
}

// Merge adds the figures of another node, or of another span of time. Counts add up. Of waits and
// peaks the higher one stays, because the peaks of two nodes need not be at the same time.
func (w *WaitingRoom) Merge(other *WaitingRoom) {
	w.Devices, w.WaitSeconds = w.Devices+other.Devices, max(w.WaitSeconds, other.WaitSeconds)
	w.PeakDevices.raise(other.PeakDevices)
	w.PeakWaitSeconds.raise(other.PeakWaitSeconds)
	w.Shed.add(other.Shed)
	w.Expired.add(other.Expired)
}

// raise keeps the earlier of equal peaks, so the order of merging does not matter.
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
