package cli

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"dormouse/bench/device/secure"
	"dormouse/codec/dtlsrec"
	"dormouse/internal/util/cmdtree"
)

// Where dormouse listens by default, on this machine.
const (
	defaultCoAP  = "127.0.0.1:5783"
	defaultCoAPS = "127.0.0.1:5784"
)

// dtlsFlags are what commands with devices have for DTLS.
type dtlsFlags struct {
	on                  bool
	identity, key, seed string
	suite               string
	cid                 bool
	rebind              int
}

func (f *dtlsFlags) define(flags *cmdtree.FlagSet) {
	flags.BoolVar(&f.on, "dtls", false, "use DTLS 1.2 with pre-shared keys")
	f.defineKeys(flags)
	flags.StringVar(&f.suite, "suite", "ccm8", "cipher suites to offer, in order of preference: ccm8, ccm, "+
		"gcm or cbc (cbc requires --cid=false)")
	flags.BoolVar(&f.cid, "cid", true, "offer a DTLS Connection ID, so that the session continues when the device's address changes")
	flags.IntVar(&f.rebind, "rebind-every", 0, "change a device's source address after this many messages, "+
		"to simulate NAT rebinding; 0 means never")
}

func (f *dtlsFlags) defineKeys(flags *cmdtree.FlagSet) {
	flags.StringVar(&f.identity, "psk-identity", "{endpoint}", "PSK identity of each device; "+
		"{endpoint} is replaced with the device's endpoint name")
	flags.StringVar(&f.key, "psk-key", "", "pre-shared key for all devices, in hex (default: "+
		"each device's key is derived from --psk-seed and its identity)")
	flags.StringVar(&f.seed, "psk-seed", "", "seed from which the pre-shared keys are derived; the same seed always produces the same keys")
}

// errNoDTLS is told of flags that would do nothing.
var errNoDTLS = errors.New("--provision and --rebind-every require --dtls or a certificate")

// read is what the flags say. Errors quote no key.
func (f *dtlsFlags) read() (c secure.Credentials, suites []dtlsrec.Suite, err error) {
	for _, name := range split(f.suite) {
		suite, known := secure.SuiteNames[strings.ToLower(name)]
		if !known {
			return c, nil, fmt.Errorf("%q is not a valid cipher suite: it must be ccm8, ccm, gcm or cbc", name)
		}
		suites = append(suites, suite)
	}
	if f.cid && slices.Contains(suites, dtlsrec.CBCSHA256) {
		return c, nil, errors.New("--suite cbc requires --cid=false, " +
			"because the DTLS library (pion) does not compute the MAC as RFC 9146 specifies")
	}
	c = secure.Credentials{Identity: f.identity, Seed: f.seed}
	if f.key == "" {
		return c, suites, nil
	}
	if c.Key, err = hex.DecodeString(f.key); err != nil { // whose text quotes a digit
		return c, nil, errors.New("--psk-key must consist of an even number of hex digits")
	}
	return c, suites, nil
}
