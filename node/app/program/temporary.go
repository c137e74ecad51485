package program

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/internal/util/netpipe"
	"dormouse/internal/util/release"
	"dormouse/node/app"
	"dormouse/node/cli"
	"dormouse/node/config"
	"dormouse/persistence/store"
)

func init() { cli.StartTemporaryNode = startTemporaryNode }

// temporaryNode is the server of `dormouse test-device --serve`. Its store, its seal key and the connections to its
// API exist only in memory, so even a process that is killed leaves no key behind.
type temporaryNode struct {
	app    *app.App
	config config.Config
	api    *netpipe.Listener
}

func startTemporaryNode(address string, secure bool) (cli.TemporaryNode, error) {
	n := &temporaryNode{config: temporaryConfig(address, secure), api: netpipe.NewListener()}
	var err error
	n.app, err = app.New(n.config, app.Options{
		Version: release.Version, APIListener: n.api, HoldsDevices: true,
		Store: func(o *store.Options) {
			o.FS = vfs.NewMem()
			o.LowSpace, o.FullSpace, o.BallastBytes = -1, -1, -1
		},
	})
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(n.config.Data))
	}
	err = n.app.Start()
	if err != nil {
		return nil, errors.Join(err, n.Stop())
	}
	return n, nil
}

// temporaryConfig returns the settings of a node that listens only for devices at the given address. It ignores the
// environment and the configuration file, which may belong to a real node on the same machine.
func temporaryConfig(address string, secure bool) config.Config {
	c := config.Default()
	c.CoAP, c.CoAPS = []string{address}, nil
	if secure {
		c.CoAP, c.CoAPS = nil, []string{address}
	}
	c.BootstrapCoAP, c.BootstrapCoAPS = nil, nil
	c.Downloads.HTTP, c.Downloads.HTTPS = "", ""
	c.Data = filepath.Join(os.TempDir(), "dormouse-"+rand.Text()) // created only if a cache needs a file
	sealKey := make([]byte, 32)
	rand.Read(sealKey) // never fails
	c.SealKey = config.Secret(hex.EncodeToString(sealKey))
	c.AdminPassword = config.Secret(rand.Text())
	c.Shards = 1
	c.Cache = 8 << 20
	c.ReadAfterRegister = false // the device gets only the requests of the test cases
	return c
}

func (n *temporaryNode) DialAPI(ctx context.Context) (net.Conn, error) { return n.api.Dial(ctx) }

func (n *temporaryNode) AdminPassword() string { return n.config.AdminPassword.Reveal() }

func (n *temporaryNode) ServeDevices() (netip.AddrPort, error) {
	return slices.Concat(n.app.CoAP(), n.app.CoAPS())[0], n.app.ServeDevices()
}

func (n *temporaryNode) Stop() error {
	err := n.app.Stop()
	return errors.Join(err, os.RemoveAll(n.config.Data))
}
