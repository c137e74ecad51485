package server

import (
	"net/netip"

	"dormouse/internal/util/ports"
)

// PortsOfNode are the ports that a node of a cluster takes from its address on.
const PortsOfNode = 3

// reserveAddresses returns addresses of the loopback with PortsOfNode free ports each. They
// stay free for nodes that are started again, until Close.
func (n *Nodes) reserveAddresses(count int) (list []netip.AddrPort, err error) {
	for range count {
		block, err := ports.Reserve(ports.Loopback)
		if err != nil {
			return nil, err
		}
		n.reserved, list = append(n.reserved, block), append(list, block.Address(0))
	}
	return list, nil
}
