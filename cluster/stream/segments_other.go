//go:build !linux

package stream

import "net"

// segmentsOf returns zeros, because the counts of sent and retransmitted TCP segments are read only on Linux.
func segmentsOf(net.Conn) (sent, repeated uint32) { return 0, 0 }
