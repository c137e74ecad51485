package download

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/node/api"
)

var (
	content = func() []byte {
		b := make([]byte, 100_000)
		rand.NewChaCha8([32]byte{}).Read(b)
		return b
	}()
	token, wrongToken = firmware.Token{1}, firmware.Token{2}
	job               = firmware.Download{
		Holder: firmware.Holder{Endpoint: 7, Operation: 8},
		Image:  firmware.Image{Size: int64(len(content)), SHA256: sha256.Sum256(content)},
	}
	errNoLeader = errors.New("no leader")
)

// rig is a server with one job, whose owner it plays.
type rig struct {
	*Server
	answers chan *coap.Message

	mu      sync.Mutex // guards what follows
	owner   error      // what the owner answers; api.ErrNotFound: the job is over
	finds   int
	reports []int64
}

func newRig(t testing.TB, rate int64) *rig {
	r := &rig{answers: make(chan *coap.Message, maxQueued)}
	r.Server = New(Options{Images: r, Find: r.lookUp, Report: r.note, BlockRate: rate, ByteRate: rate, Logger: slog.New(slog.DiscardHandler),
		Send: func(list []endpoint.DownloadAnswer) {
			for _, a := range list {
				var m coap.Message
				if err := coap.Parse(a.Message, &m); err != nil {
					t.Error(err)
				}
				r.answers <- m.Clone()
			}
		}})
	t.Cleanup(r.Close)
	return r
}

// Peek has every other page in memory.
func (r *rig) Peek(image firmware.Image, offset int64) (b []byte) {
	if offset/1024%2 == 0 {
		b, _ = r.Load(context.Background(), image, offset)
	}
	return b
}

func (r *rig) Load(_ context.Context, image firmware.Image, offset int64) ([]byte, error) {
	return content[offset:min(image.Size, offset/1024*1024+1024)], nil
}

func (r *rig) lookUp(t firmware.Token) (firmware.Download, bool, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.finds++; r.owner == api.ErrNotFound {
		return job, false, nil
	}
	return job, t == token, r.owner
}

func (r *rig) note(_ context.Context, _ ids.Endpoint, _ firmware.Token, bytes int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reports = append(r.reports, bytes)
	return r.owner
}

func (r *rig) ownerSays(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.owner = err
}

func get(t firmware.Token, num uint32, szx uint8) *coap.Message {
	m := &coap.Message{Type: coap.Confirmable, Code: coap.GET, MessageID: 9, Token: []byte("tok")}
	m.AddPath("f/" + t.String())
	m.AddBlock(coap.OptBlock2, coap.Block{Num: num, SZX: szx})
	return m
}

// ask returns the answer, or an empty message where none comes before a retransmission.
func (r *rig) ask(m *coap.Message, session ids.Endpoint) *coap.Message {
	r.CoAP(endpoint.DownloadClient{Endpoint: session}, m)
	select {
	case a := <-r.answers:
		return a
	case <-time.After(2 * time.Second):
		return &coap.Message{}
	}
}

func TestBlocks(t *testing.T) {
	with := func(m *coap.Message, change func(*coap.Message)) *coap.Message { change(m); return m }
	for name, c := range map[string]struct {
		request *coap.Message
		session ids.Endpoint
		code    coap.Code
		want    string
	}{
		"no size named":    {with(get(token, 0, 0), func(m *coap.Message) { m.Remove(coap.OptBlock2) }), 0, coap.Content, "0+512 more true of 100000"},
		"begins far in":    {get(token, 900, 2), 0, coap.Content, "57600+64 more true of 0"},
		"asks for Size2":   {with(get(token, 1, 6), func(m *coap.Message) { m.AddUint(coap.OptSize2, 0) }), 0, coap.Content, "1024+1024 more true of 100000"},
		"short last block": {get(token, 97, 6), 0, coap.Content, "99328+672 more false of 0"},
		"full last block":  {get(token, 6249, 0), 0, coap.Content, "99984+16 more false of 0"},
		"its own session":  {get(token, 1, 0), 7, coap.Content, "16+16 more true of 0"},
		"another device":   {get(token, 1, 0), 6, coap.NotFound, ""},
		"past the end":     {get(token, 6250, 0), 0, coap.BadRequest, ""},
		"reserved size":    {get(token, 0, 7), 0, coap.BadRequest, ""},
		"wrong token":      {get(wrongToken, 0, 5), 0, coap.NotFound, ""},
		"PUT":              {with(get(token, 0, 5), func(m *coap.Message) { m.Code = coap.PUT }), 0, coap.MethodNotAllowed, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, 0)
			for range 2 { // with a token that is new to the node, and with one that it knows
				a := r.ask(c.request, c.session)
				if a.Code != c.code || a.Type != coap.Acknowledgement || a.MessageID != 9 || string(a.Token) != "tok" {
					t.Fatalf("%s: %+v, want %s in the ACK", name, a, c.code)
				}
				if c.code != coap.Content {
					continue
				}
				b, _, _ := a.Block(coap.OptBlock2)
				size, _ := a.Uint(coap.OptSize2)
				tag, _ := a.Option(coap.OptETag)
				got := fmt.Sprintf("%d+%d more %t of %d", b.Offset(), len(a.Payload), b.More, size)
				if got != c.want || !bytes.HasPrefix(content[b.Offset():], a.Payload) || !bytes.Equal(tag, job.Image.SHA256[:8]) || a.ContentFormat() != 42 {
					t.Errorf("%s: %s, ETag %x, format %d; want %s", name, got, tag, a.ContentFormat(), c.want)
				}
			}
		})
	}
}

func TestTokenLastsAsLongAsItsJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 0)
		for _, step := range []struct {
			what  string
			owner error
			after time.Duration
			block uint32
			want  coap.Code
		}{
			{"a new token without a leader gets silence", errNoLeader, 0, 1, coap.Empty},
			{"the repetition", nil, 0, 1, coap.Content},
			{"a known token without a leader", errNoLeader, time.Minute, 2, coap.Content},
			{"after a long sleep", nil, time.Hour, 3, coap.Content},
			{"the job is over", api.ErrNotFound, tokenTrustTime, 4, coap.NotFound},
			{"a job that runs", nil, 0, 4, coap.Content},
			{"block 0 always asks the owner", api.ErrNotFound, 0, 0, coap.NotFound},
		} {
			r.ownerSays(step.owner)
			<-time.After(step.after)
			if got := r.ask(get(token, step.block, 5), 0).Code; got != step.want {
				t.Errorf("%s: %s, want %s", step.what, got, step.want)
			}
		}
	})
}

func TestProgressIsReportedSeldom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 0)
		for num := range uint32(98) {
			r.ask(get(token, num, 6), 0)
			<-time.After(130 * time.Millisecond)
		}
		<-time.After(2 * forgetAfter)
		r.Close()
		if want := []int64{8 << 10, 47 << 10, 85 << 10, 100_000}; !slices.Equal(r.reports, want) || r.finds != 1 || r.Stats().Transfers != 0 {
			t.Errorf("reports %v, want %v; %d look-ups; %+v", r.reports, want, r.finds, r.Stats())
		}
	})
}

func TestSlowedByDelay(t *testing.T) {
	for rate, want := range map[int64]time.Duration{2000: 500 * time.Millisecond, 10: maxBlockDelay} {
		synctest.Test(t, func(t *testing.T) {
			r, began := newRig(t, rate), time.Now()
			for range 1000 {
				r.CoAP(endpoint.DownloadClient{}, get(token, 1, 5))
			}
			for range 1000 {
				if a := <-r.answers; a.Code != coap.Content {
					t.Fatal(a.Code)
				}
			}
			if took := time.Since(began); took > want || took < want*9/10 {
				t.Errorf("1000 blocks at %d a second took %s, want %s", rate, took, want)
			}
		})
	}
}

func TestGuessingIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 0)
		r.ask(get(token, 0, 5), 0)
		for range maxGuesses {
			r.ask(get(wrongToken, 0, 5), 0)
		}
		got := []coap.Code{r.ask(get(token, 0, 5), 0).Code, r.ask(get(wrongToken, 0, 5), 0).Code, r.ask(get(wrongToken, 0, 5), 0).Code}
		if want := []coap.Code{coap.Content, coap.Empty, coap.NotFound}; !slices.Equal(got, want) {
			t.Errorf("a download, a guess, and one later: %v, want %v", got, want)
		}
	})
}

// Whatever is asked, the answer is a message, and its payload is that of the block it names.
func FuzzBlock(f *testing.F) {
	seed, _ := get(token, 97, 6).Append(nil)
	f.Add(seed)
	f.Fuzz(func(t *testing.T, datagram []byte) {
		var m coap.Message
		var b block
		if coap.Parse(datagram, &m) != nil {
			return
		}
		if b.parse(&m); b.admit(&transfer{Download: job}) {
			b.fill(content[b.offset():])
		}
		b.answer(&m)
		named, _, _ := m.Block(coap.OptBlock2)
		if _, err := m.Append(nil); err != nil || !bytes.HasPrefix(content[named.Offset():], m.Payload) {
			t.Errorf("%+v, %v", named, err)
		}
	})
}

// A client that asks for more than its DTLS records carry gets a smaller block from the same place.
func TestBlocksKeepToTheRecordLimit(t *testing.T) {
	for limit, want := range map[int]int{63: 16, 512: 256, 1024: 512, 2048: 1024} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, 0)
			m := get(token, 3, 6)
			m.Token = []byte("8 bytes!")
			m.AddUint(coap.OptSize2, 0)
			r.CoAP(endpoint.DownloadClient{Endpoint: 7, MaxMessage: limit}, m)
			a := <-r.answers
			encoded, _ := a.Append(nil)
			if b, _, _ := a.Block(coap.OptBlock2); len(encoded) > limit || b.Offset() != 3072 || b.Size() != want || !bytes.Equal(a.Payload, content[3072:][:want]) {
				t.Errorf("within %d: %+v in %d bytes", limit, b, len(encoded))
			}
		})
	}
}
