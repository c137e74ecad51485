package app_test

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"dormouse/bench/device/secure"
	"dormouse/bench/device/secure/securetest"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// pull is an update whose device has got its URI.
type pull struct {
	image []byte
	file  string
	op    platform.Operation
	uri   *url.URL
}

const pullBlocks = 200 // of 1024 bytes

func (n node) startPull(t *testing.T, d *apptest.Puller) pull {
	t.Helper()
	t.Cleanup(func() { d.Close() })
	p := pull{image: make([]byte, pullBlocks<<10)}
	rand.Read(p.image)
	p.file = must[string](t)(n.api.UploadFile(p.image))
	p.op = must[platform.Operation](t)(n.api.Submit(d.ID, "fwupdate meter;2.0;"+p.file, d.Name))
	p.uri = must[*url.URL](t)(d.URI())
	return p
}

// fetch checks bytes and ETag of some blocks. An error answer fails the test.
func (p pull) fetch(t *testing.T, c *apptest.Client, from, to uint32) {
	t.Helper()
	digest := sha256.Sum256(p.image)
	for num := from; num < to; num++ {
		a := must[*coap.Message](t)(c.GetBlock(p.uri.Path, coap.Block{Num: num, SZX: 6}))
		if tag, _ := a.Option(coap.OptETag); !bytes.Equal(tag, digest[:8]) || !bytes.Equal(a.Payload, p.image[num<<10:][:1024]) {
			t.Fatalf("block %d has other bytes, or the ETag %x", num, tag)
		}
	}
}

func (p pull) delivered(t *testing.T, n node) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		op, err := n.api.Operation(p.op.ID)
		if s, _ := op.Fragments.FirmwareStatus(); err != nil || s.Bytes != int64(len(p.image)) {
			return fmt.Errorf("the status is %+v, %v", s, err)
		}
		return nil
	}))
}

// One node makes the URI, and is killed at 50 %. The download meets the other nodes, which
// joined after the URI was made.
func TestDownloadOutlivesItsNode(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	a, b, c := newMate(t, "a"), newMate(t, "b"), newMate(t, "c")
	shareSeal(t, a, b, c)
	a.start()
	formed(t, 1, a)
	p := node{api: a.api}.startPull(t, must[*apptest.Puller](t)(apptest.NewPuller(a.coap(), "meter", "coap")))
	b.start(a)
	c.start(a)
	formed(t, 3, a, b, c)
	p.fetch(t, dial(t, b.coap()), 0, pullBlocks/2)
	a.kill()
	p.fetch(t, dial(t, b.coap()), pullBlocks/2, pullBlocks)
	p.fetch(t, dial(t, c.coap()), pullBlocks/2, pullBlocks)
	p.delivered(t, node{api: c.api})
}

// A device downloads in a second DTLS session. Its first one carries notifications and commands
// meanwhile, and both outlive a restart of the node.
func TestSecondSessionDownloads(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for name, noCID := range map[string]bool{"with Connection ID": false, "by address": true} {
		t.Run(name, func(t *testing.T) {
			c := settings(t.TempDir())
			c.CoAPS = standing(t)[:1]
			n := start(t, c, app.Options{})
			givenKey(t, n.api, "meter")
			keys := secure.Options{Identity: "meter", Key: mouseKey, NoCID: noCID}
			d := must[*apptest.Puller](t)(apptest.NewPuller(securetest.Tunnel(t, n.CoAPS()[0], keys), "meter", "coaps"))
			n.run(t, d.ID, "observe /3303/0/5700")
			p := n.startPull(t, d)
			second := dial(t, securetest.Tunnel(t, n.CoAPS()[0], keys))
			for from := uint32(0); from < pullBlocks; from += 50 {
				if from == 100 {
					check(t, n.Stop())
					n = start(t, c, app.Options{})
				}
				value := float64(from) + 0.25
				d.Set(lwm2m.NewPath(3303, 0, 5700), lwm2m.Float(value))
				check(t, d.Notify(lwm2m.NewPath(3303, 0, 5700)))
				values := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, platform.DevicesPath+"/"+d.ID.String()+"/values?pageSize=100", ""))
				if !bytes.Contains(values.Body, fmt.Append(nil, value)) {
					t.Errorf("the notification of %v is not in %s", value, values.Body)
				}
				if op := n.run(t, d.ID, "read /3/0/0"); !strings.Contains(op.Result, "Apodemus") {
					t.Errorf("a command at block %d: %+v", from, op)
				}
				p.fetch(t, second, from, from+50)
			}
			p.delivered(t, n)
			p.fetch(t, d.Client, 0, 2) // the first session may download, too
		})
	}
}

func TestDownloadPortIsTaken(t *testing.T) {
	t.Parallel()
	taken := must[net.Listener](t)(net.Listen("tcp", "127.0.0.1:0"))
	defer taken.Close()
	c := settings(t.TempDir())
	c.Downloads.HTTP = taken.Addr().String()
	if n := start(t, c, app.Options{}); len(n.Downloads("http")) != 0 || len(n.Downloads("https")) != 1 {
		t.Errorf("it serves http at %v and https at %v", n.Downloads("http"), n.Downloads("https"))
	}
}
