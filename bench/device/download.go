package device

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"time"

	"dormouse/bench/device/fota"
	"dormouse/bench/device/secure"
	"dormouse/internal/util/timing"
)

// download carries out the pull of a fleet's device, in a goroutine and with a socket
// of its own. Its pieces go to the device's worker.
type download struct {
	of        *fota.Download
	member    *member
	key       secure.Options // for coaps
	blockSize int
	cancel    context.CancelFunc
}

// followDownload starts the download that the device wants, and ends the one before.
func (w *worker) followDownload(m *member) {
	wanted := m.client.Download()
	if m.download != nil && m.download.of != wanted {
		m.download.cancel()
		m.download = nil
	}
	if m.download != nil || wanted == nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	d := &download{of: wanted, member: m, blockSize: m.client.product.options.BlockSize, cancel: cancel}
	if w.guard != nil {
		d.key, _ = w.guard.keyOf(m) // without a key, a download over DTLS fails and says so
	}
	m.download = d
	w.downloads.Go(func() { d.run(ctx) })
}

// endDownloads is the last thing that a worker does.
func (w *worker) endDownloads() {
	for _, m := range w.members {
		if m.download != nil {
			m.download.cancel()
		}
	}
	w.downloads.Wait()
}

func (d *download) run(ctx context.Context) {
	fetch := d.overHTTP
	if _, isCoAP := coapPorts[d.of.URL.Scheme]; isCoAP {
		fetch = d.overCoAP
	}
	if err := fetch(ctx); err != nil {
		d.deliver(ctx, &fota.Piece{Of: d.of, Err: err})
	}
}

func (d *download) deliver(ctx context.Context, p *fota.Piece) {
	select {
	case d.member.worker.in <- arrival{member: d.member, piece: p}:
	case <-ctx.Done():
	}
}

var coapPorts = map[string]string{"coap": "5683", "coaps": "5684"}

func (d *download) overCoAP(ctx context.Context) error {
	u := d.of.URL
	conn, err := net.Dial("udp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), coapPorts[u.Scheme])))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	s := downloadSocket{conn: conn}
	if u.Scheme == "coaps" {
		shaking, cancel := context.WithTimeout(ctx, secure.HandshakeTime)
		defer cancel()
		if s.link, err = secure.Over(shaking, conn, d.key); err != nil {
			return err
		}
	}
	fetch := fota.NewFetch(time.Now(), d.of, d.blockSize, uint16(rand.Uint32()))
	for ctx.Err() == nil {
		if p := s.step(fetch); p != nil {
			d.deliver(ctx, p)
			if p.Last || p.Err != nil {
				break
			}
		}
	}
	return nil
}

// downloadSocket is a connected socket, with or without DTLS.
type downloadSocket struct {
	conn net.Conn
	link *secure.Link
}

// step sends the request that is due and reads one datagram. An error of the socket
// is a datagram that is lost.
func (s downloadSocket) step(fetch *fota.Fetch) *fota.Piece {
	if now := time.Now(); !now.Before(fetch.Deadline()) {
		request, failed := fetch.Tick(now)
		if failed != nil {
			return failed
		}
		if s.link != nil {
			request = s.link.Seal(nil, request)
		}
		_, _ = s.conn.Write(request)
	}
	_ = s.conn.SetReadDeadline(fetch.Deadline())
	buffer := make([]byte, maxDatagram)
	n, _ := s.conn.Read(buffer)
	messages := [][]byte{buffer[:n]}
	if s.link != nil {
		messages, _ = s.link.Open(buffer[:n])
	}
	for _, m := range messages {
		if p := fetch.Handle(time.Now(), m); p != nil {
			return p
		}
	}
	return nil
}

// resumePause lies between two connections of a download over HTTP.
const resumePause = 2 * time.Second

// overHTTP resumes by a range where a download that has begun breaks off.
func (d *download) overHTTP(ctx context.Context) error {
	for offset, heard := 0, time.Now(); ; {
		n, err := d.get(ctx, offset)
		if n > 0 {
			offset += n
			heard = time.Now()
		}
		if err == nil || offset == 0 || errors.Is(err, fota.ErrNotFound) || time.Since(heard) > fota.FetchPatience {
			return err
		}
		if !timing.Sleep(ctx, resumePause) {
			return nil
		}
	}
}

// downloads go by no proxy, as those of a device.
var downloads = http.Client{Transport: &http.Transport{DisableKeepAlives: true, ResponseHeaderTimeout: fota.FetchPatience}}

// get delivers the bytes from an offset on, and returns how many.
func (d *download) get(ctx context.Context, offset int) (delivered int, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, d.of.URL.String(), nil)
	if err != nil {
		return 0, err
	}
	good := http.StatusOK
	if offset > 0 {
		request.Header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
		good = http.StatusPartialContent
	}
	response, err := downloads.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNotFound {
		return 0, fota.ErrNotFound
	} else if response.StatusCode != good {
		return 0, fmt.Errorf("device: the download failed with the HTTP status %s", response.Status)
	}
	for {
		buffer := make([]byte, 8<<10)
		n, err := response.Body.Read(buffer)
		d.deliver(ctx, &fota.Piece{Of: d.of, Bytes: buffer[:n], Last: err == io.EOF})
		delivered += n
		if err == io.EOF {
			return delivered, nil
		} else if err != nil {
			return delivered, err
		}
	}
}
