package download

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/codec/coap"
)

const (
	// maxQueued bounds the answers that wait for their turn, and maxWaiting the requests that
	// wait for a look-up or for bytes. Further requests are dropped; their clients repeat them.
	maxQueued  = 8192
	maxWaiting = 2048
	// maxBlockDelay keeps an answer ahead of the first retransmission, which comes after 2 s.
	maxBlockDelay = time.Second
	// batchSize is how many answers leave together at most. The next requests come back
	// together, and other devices' messages wait behind them.
	batchSize = 16
)

// CoAP takes a request for which intake.IsDownload holds. It does not block, and does not keep m.
func (s *Server) CoAP(client endpoint.DownloadClient, m *coap.Message) {
	b := block{client: client, arrived: time.Now()}
	token := b.parse(m)
	if b.code != coap.Content {
		s.refuse(b)
		return
	}
	t := s.transfers.get(token)
	switch {
	case t == nil:
		s.later(s.unknown, b, token, nil)
	case b.wanted.Num == 0 || !t.trusted(b.arrived):
		s.later(s.known, b, token, nil)
	case !b.admit(t):
		s.refuse(b)
	default:
		if b.fill(s.o.Images.Peek(t.Image, b.offset())); len(b.payload) == 0 {
			s.later(s.known, b, token, t)
			return
		}
		s.enqueue(&b)
	}
}

// later answers from a goroutine, if there is a place. t is nil where the token must be checked.
func (s *Server) later(places chan struct{}, b block, token firmware.Token, t *transfer) {
	select {
	case places <- struct{}{}:
	default:
		s.dropped.Add(1)
		return
	}
	s.spawn(func() {
		defer func() { <-places }()
		switch err := s.complete(&b, token, t); {
		case gone(err):
			b.code = coap.NotFound
			s.refuse(b)
		case err != nil:
			s.dropped.Add(1)
		case b.code != coap.Content:
			s.refuse(b)
		default:
			s.enqueue(&b)
		}
	})
}

// complete waits for what the answer lacks.
func (s *Server) complete(b *block, token firmware.Token, t *transfer) (err error) {
	if t == nil {
		if t, err = s.check(s.life, token, b.client.Path.Peer.Addr()); err != nil || !b.admit(t) {
			return err
		}
	}
	from, err := s.o.Images.Load(s.life, t.Image, b.offset())
	b.fill(from)
	return err
}

// refuse sends an error at once: it takes no turn from a download.
func (s *Server) refuse(b block) {
	var m coap.Message
	b.answer(&m)
	if out, err := m.Append(nil); err == nil {
		s.o.Send([]endpoint.DownloadAnswer{{Client: b.client, Message: out}})
	}
}

func (s *Server) enqueue(b *block) {
	select {
	case s.queue <- *b:
	default:
		s.dropped.Add(1)
	}
}

// sendBlocks sends the queue at the rate.
func (s *Server) sendBlocks() {
	var (
		b       block
		m       coap.Message
		answers [batchSize]endpoint.DownloadAnswer
	)
	for {
		select {
		case <-s.life.Done():
			return
		case b = <-s.queue:
		}
		n := min(1+len(s.queue), batchSize)
		oldest, cost := b.arrived, 0
		for i := range n {
			if i > 0 {
				b = <-s.queue
			}
			cost += b.cost()
			b.answer(&m)
			answers[i].Client = b.client
			answers[i].Message, _ = m.Append(answers[i].Message[:0]) // token and options are in bounds
			b.transfer.served(b.end())
			s.coapBytes.Add(uint64(len(b.payload)))
		}
		s.blocks.wait(s.life, cost, maxBlockDelay-time.Since(oldest))
		s.o.Send(answers[:n])
	}
}
