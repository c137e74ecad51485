//go:build !linux

package stream

import "net"

func segmentsOf(net.Conn) (sent, repeated uint32) { return 0, 0 }
