package peers

import (
	"time"

	"dormouse/codec/ids"
)

// UpSince returns when this node last saw the given node come up, or the zero time if it never has. It takes no lock.
func (p *Peers) UpSince(n ids.Node) time.Time {
	value, _ := p.upSince.Load(n)
	since, _ := value.(time.Time)
	return since
}
