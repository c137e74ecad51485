package server

import (
	"context"
	"fmt"
	"net"

	"dormouse/internal/util/timing"
)

// AwaitListening returns when the server has opened its CoAP port after Launch. Unlike Ask, it does
// not wait for a response, which a backlog of other datagrams would delay. It fails when the process ends.
func (p *Process) AwaitListening(ctx context.Context) error {
	conn, err := net.DialUDP("udp4", nil, net.UDPAddrFromAddrPort(p.coap))
	if err != nil {
		return fmt.Errorf("server: cannot connect to the CoAP port: %w", err)
	}
	defer conn.Close()
	// A datagram to a closed port makes the next write fail. So the port is open
	// when several writes in a row succeed.
	const enough = 3
	for accepted := 0; p.running(); {
		if _, err := conn.Write(ping); err != nil {
			accepted = 0
		} else {
			accepted++
			if accepted == enough {
				return nil
			}
		}
		if !timing.Sleep(ctx, askEvery) {
			return fmt.Errorf("server: waiting for the CoAP port to open: %w", context.Cause(ctx))
		}
	}
	return fmt.Errorf("server: the process exited; its output was: %s", p.log)
}
