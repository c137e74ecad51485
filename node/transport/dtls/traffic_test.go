package dtls

import (
	"sync"
	"testing"
	"time"

	"dormouse/internal/domain/traffic"
)

func TestRepeatedLastFlightsAreCounted(t *testing.T) {
	var onWire, counted traffic.Counts
	var mu sync.Mutex
	losses := 0
	inBubble(t, func(n *network, o *Options) {
		n.lose = func(toClient bool, d []byte) bool {
			mu.Lock()
			defer mu.Unlock()
			if losses > 0 && toClient {
				onWire.AddSent(len(d))
			} else if losses > 0 {
				onWire.AddReceived(len(d))
			}
			if toClient && isFinal(d) {
				losses++
				return losses <= 3
			}
			return false
		}
		o.Events.LateTraffic = func(_ string, counts traffic.Counts) {
			mu.Lock()
			defer mu.Unlock()
			counted.Add(&counts)
		}
	}, func(t *testing.T, n *network) {
		conn, err := n.settled(pathOf(1), clientConfig("device-1", testKey), time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		onWire[traffic.Retransmissions] = 3
		if counted != onWire {
			t.Errorf("counted %v, want %v", counted, onWire)
		}
	})
}
