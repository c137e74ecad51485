package dtls

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/pion/dtls/v2"
)

func TestPaceOfAStorm(t *testing.T) {
	for _, c := range []struct {
		hellos, perSecond int
		busy              bool
	}{{1200, 100, false}, {1200, 10, true}, {250, 200, false}} {
		var storms []bool
		inBubble(t, func(_ *network, o *Options) {
			o.Rate, o.QueueBytes, o.Busy = 100, 1<<20, func() bool { return c.busy }
			o.Events.Storm = func(begins bool) { storms = append(storms, begins) }
		}, func(t *testing.T, n *network) {
			for i := range c.hellos {
				begin(t, n, pathOf(i))
			}
			first := n.front.HalfOpen()
			<-time.After(time.Second)
			if begun := n.front.HalfOpen() - first; first > 6 || begun < c.perSecond-1 || begun > c.perSecond+1 {
				t.Errorf("%+v: %d at once, %d in a second", c, first, begun)
			}
		})
		if slices.Equal(storms, []bool{true, false}) != (c.hellos > stormQueue) {
			t.Errorf("%+v: storms %v", c, storms)
		}
	}
}

// Clients that repeat their hellos keep their places, however long it takes. One of another
// network does not wait behind them.
func TestEverybodyOfAStormIsServed(t *testing.T) {
	inBubble(t, func(_ *network, o *Options) { o.Rate, o.QueueBytes = 2, 1<<20 }, func(t *testing.T, n *network) {
		dial := func(i int, limit time.Duration) {
			conn, err := n.dial(pathOf(i), clientConfig("device-1", testKey, dtls.TLS_PSK_WITH_AES_128_CCM_8), limit)
			if err != nil {
				t.Errorf("client %d: %v", i, err)
				return
			}
			conn.Close()
		}
		var clients sync.WaitGroup
		for i := range 100 {
			clients.Go(func() { dial(i, 26*time.Second) })
		}
		n.quiet()
		dial(1<<16, 600*time.Millisecond)
		clients.Wait()
		if n.quiet(); len(n.done) != 101 || n.front.Waiting() != 0 {
			t.Errorf("%d are done, %d wait", len(n.done), n.front.Waiting())
		}
	})
}

func TestQueueIsBoundedAndForgets(t *testing.T) {
	inBubble(t, func(_ *network, o *Options) { o.MaxHalfOpen, o.QueueBytes = 1, 16*600 }, func(t *testing.T, n *network) {
		for i := range 30 {
			begin(t, n, pathOf(i))
		}
		begin(t, n, pathOf(1))     // has its place
		begin(t, n, pathOf(1<<16)) // another network finds room
		if n.quiet(); n.front.Waiting() != 15 || n.refused[QueueFull] != 15 {
			t.Errorf("%d wait, refused %v", n.front.Waiting(), n.refused)
		}
		<-time.After(maxTimeout + time.Second)
		if n.quiet(); n.front.HalfOpen() != 0 || n.front.queue.bytes != 0 || n.refused[Abandoned] != 15 {
			t.Errorf("%d half-open, %d bytes wait, refused %v", n.front.HalfOpen(), n.front.queue.bytes, n.refused)
		}
	})
}

// Wakaama with tinydtls is such a client.
func TestAHelloThatIsNeverRepeatedIsAnswered(t *testing.T) {
	inBubble(t, func(_ *network, o *Options) { o.Rate, o.QueueBytes = 1, 1<<20 }, func(t *testing.T, n *network) {
		for i := range 60 {
			begin(t, n, pathOf(i))
		}
		if <-time.After(3 * maxInitialRetransmitTimeout); n.front.HalfOpen() != 60 {
			t.Errorf("%d of 60 have begun", n.front.HalfOpen())
		}
	})
}
