package health

import "time"

const (
	// A disk is clearly worse than its peers if it takes at least slowFrom, and slowFactor times as long as most of them.
	slowFrom   = 80 * time.Millisecond
	slowFactor = 4

	slowAfter = 8 * time.Second
	// recoveryFactor is how many times longer a slow disk must be fast again.
	recoveryFactor = 3

	// CrawlsFrom is the latency from which a disk is not clearly better than one that hangs.
	CrawlsFrom = time.Second

	// hangSkew is by how much the nodes may differ in noticing the end of a shared hang.
	hangSkew = 3 * time.Second
)

// DiskJudge compares a node's disk with those of its peers over time. The zero value is ready for use.
type DiskJudge struct {
	evidence  time.Duration // up to slowAfter
	isSlow    bool
	sharedFor time.Duration // for how much longer a hang counts as shared
}

// Judge returns the node's disk with the fields IsSlow and SharesHang set. The time is that since the last call.
func (j *DiskJudge) Judge(own Report, m Model, elapsed time.Duration) Disk {
	usual := m.UsualLatency(own.Node)
	switch {
	case usual > 0 && own.Latency >= slowFrom && own.Latency >= slowFactor*usual:
		j.evidence = min(j.evidence+elapsed, slowAfter)
	case j.isSlow:
		j.evidence = max(j.evidence-elapsed/recoveryFactor, 0)
	default:
		j.evidence = max(j.evidence-elapsed, 0)
	}
	j.isSlow = j.evidence == slowAfter || j.isSlow && j.evidence > 0

	j.sharedFor = max(j.sharedFor-elapsed, 0)
	if hanging := m.count(func(r Report) bool { return r.Node != own.Node && (r.Disk.Hangs || r.Latency >= CrawlsFrom) }); 2*hanging > len(m.Reports)-1 {
		j.sharedFor = hangSkew
	}
	own.Disk.IsSlow = j.isSlow
	own.Disk.SharesHang = own.Disk.Hangs && j.sharedFor > 0
	return own.Disk
}
