package download

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/codec/coap"
)

const (
	// maxQueued is the maximum number of responses that wait for the rate limit. maxWaiting is the
	// maximum number of requests that wait for a token lookup or for image data. Further requests are
	// dropped, and their clients retransmit them.
	maxQueued  = 8192
	maxWaiting = 2048
	// maxBlockDelay is the longest time for which the rate limit delays a response. It ensures that the
	// response is sent before the client's first retransmission, which comes after 2 s.
	maxBlockDelay = time.Second
	// batchSize is the maximum number of responses that are sent together. It is small because the
	// clients' next requests arrive together too, and other devices' messages must wait behind them.
	batchSize = 16
)

// CoAP handles a CoAP request for a firmware block, that is, a request for which intake.IsDownload is
// true. It does not block, and does not retain m.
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
		s.completeInBackground(s.unknown, b, token, nil)
	case b.wanted.Num == 0 || !t.trusted(b.arrived):
		s.completeInBackground(s.known, b, token, nil)
	case !b.admit(t):
		s.refuse(b)
	default:
		b.fill(s.o.Images.Peek(t.Image, b.offset()))
		if len(b.payload) == 0 {
			s.completeInBackground(s.known, b, token, t)
			return
		}
		s.enqueue(&b)
	}
}

// completeInBackground completes a firmware block request in a new goroutine, for requests that must wait for a token check
// or for image data. The channel places is a semaphore that limits these goroutines; if it is full, the
// request is dropped. A nil t means that the download token has not been checked yet.
func (s *Server) completeInBackground(places chan struct{}, b block, token firmware.Token, t *transfer) {
	select {
	case places <- struct{}{}:
	default:
		s.dropped.Add(1)
		return
	}
	s.spawn(func() {
		defer func() { <-places }()
		switch err := s.complete(&b, token, t); {
		case isPermanentError(err):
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

// complete checks the download token if t is nil, and loads the block's payload. Both steps may block.
func (s *Server) complete(b *block, token firmware.Token, t *transfer) (err error) {
	if t == nil {
		t, err = s.check(s.life, token, b.client.Path.Peer.Addr())
		if err != nil || !b.admit(t) {
			return err
		}
	}
	from, err := s.o.Images.Load(s.life, t.Image, b.offset())
	b.fill(from)
	return err
}

// refuse sends an error response immediately. It bypasses the rate limit, so that errors do not delay
// downloads.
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

// sendBlocks sends the queued responses in batches at the configured rate, until the server is closed.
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
		oldest := b.arrived
		cost := 0
		for i := range n {
			if i > 0 {
				b = <-s.queue
			}
			cost += b.cost()
			b.answer(&m)
			answers[i].Client = b.client
			answers[i].Message, _ = m.Append(answers[i].Message[:0]) // cannot fail, because the token and options are within their limits
			b.transfer.served(b.end())
			s.coapBytes.Add(uint64(len(b.payload)))
		}
		s.blocks.wait(s.life, cost, maxBlockDelay-time.Since(oldest))
		s.o.Send(answers[:n])
	}
}
