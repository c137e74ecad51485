package link

import (
	"net"
	"testing"
	"time"

	"dormouse/codec/wire"
)

func TestAFrameHasTheAgeOfItsKernelTimestamp(t *testing.T) {
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	read, began := newFrameReader(conn), time.Now()
	if _, err := conn.WriteTo([]byte("frame"), conn.LocalAddr()); err != nil {
		t.Fatal(err)
	}
	n, age, err := read(make([]byte, 16))
	if err != nil || n != len("frame") || age <= 0 || age > time.Since(began) {
		t.Errorf("read %d bytes with the age %v: %v", n, age, err)
	}
}

func TestAWaitInTheSocketCounts(t *testing.T) {
	for age, want := range map[time.Duration]time.Duration{-time.Hour: time.Second, time.Microsecond: time.Second, time.Minute: 61 * time.Second} {
		r := reader{age: age, batch: []wire.Forward{{Kind: wire.ToOwner, Waited: time.Second}, {Kind: wire.ToIngress}}}
		r.addAge()
		if r.batch[0].Waited != want || r.batch[1].Waited != 0 {
			t.Errorf("a frame with the age %v gives %+v", age, r.batch)
		}
	}
}
