package peers

import (
	"fmt"
	"net/netip"

	"dormouse/internal/util/ports"
)

// choosePorts fills in what the addresses leave open.
func (p *Peers) choosePorts() error {
	if p.o.Bind.Port() == 0 {
		var err error
		if p.reserved, err = ports.Reserve(p.o.Bind.Addr()); err != nil {
			return err
		}
		p.o.Bind = p.reserved.Address(0)
	}
	switch {
	case p.o.Bind.Port() > 1<<16-1-actorPort:
		return fmt.Errorf("the port of %s is too high, because the node also needs the next %d ports", p.o.Bind, actorPort)
	case !p.o.Advertise.IsValid():
		p.o.Advertise = p.o.Bind
	case p.o.Advertise.Port() == 0:
		p.o.Advertise = netip.AddrPortFrom(p.o.Advertise.Addr(), p.o.Bind.Port())
	}
	return nil
}
