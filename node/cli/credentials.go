package cli

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"unicode/utf8"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/api"
)

// generated is the length of a key that is made here, in bytes: AES-128's.
const generated = 16

// credentialsCommand is what `dormouse credentials` was asked to do.
type credentialsCommand struct {
	*people
	replace, keepOld bool
}

func init() { register(declareCredentials) }

func declareCredentials(p *people) command {
	c := &credentialsCommand{people: p}
	return command{
		Use: "credentials", Short: "manage the pre-shared keys of endpoints", Topic: cmdtree.Devices,
		Long: "A device uses its pre-shared key (PSK) to authenticate in the DTLS handshake. These commands never display a key after " +
			"it has been stored.",
		Verbs: append([]command{
			{Use: "add ENDPOINT PSK_ID [KEY_HEX]", Short: "assign a PSK identity and a key to an endpoint", Run: c.add,
				Long: "KEY_HEX is the key in hexadecimal. If you omit KEY_HEX, the key is read from standard input, which keeps it " +
					"from appearing in the system's process list.",
				Flags: func(f *flagSet) {
					f.BoolVar(&c.replace, "replace", false, "replace the endpoint's existing credentials, and end all of its older keys at once")
					f.BoolVar(&c.keepOld, "keep-old", false, "replace the existing credentials, but accept the old key until the device uses the new one")
					p.generateFlag(f, "16-byte key")
				}},
			{Use: "list", Short: "list the endpoints and their PSK identities", Run: c.list},
			{Use: "remove ENDPOINT", Short: "remove the credentials of an endpoint", Run: c.remove},
		}, keyVerbs(p)...),
	}
}

func (c *credentialsCommand) add() error {
	wanted := platform.NewCredentials{Endpoint: c.arguments[0], Identity: c.arguments[1]}
	if !utf8.ValidString(wanted.Endpoint + wanted.Identity) { // JSON would make others of them
		return wrong("the endpoint name and the PSK identity must be valid UTF-8")
	}
	var err error
	if wanted.Key, err = c.key(); err != nil {
		return err
	}
	method, path := http.MethodPost, platform.CredentialsPath
	switch {
	case c.replace && c.keepOld:
		return wrong("--replace cannot be combined with --keep-old")
	case c.replace:
		method, path = http.MethodPut, platform.CredentialsAddress(wanted.Endpoint)
	case c.keepOld:
		path += "/rotate"
	}
	response, err := c.api.do(method, path, wanted.Append(nil))
	if err != nil {
		return err
	}
	if c.generate {
		fmt.Fprintln(c.Out, hex.EncodeToString(wanted.Key))
	}
	fmt.Fprintf(c.Err, "%s now has the PSK identity %s.\n", shown(wanted.Endpoint), shown(wanted.Identity))
	var stored api.ShownCredentials
	_ = json.Unmarshal(response, &stored) // the key has been stored in any case
	if r := stored.Rotation; r != nil && (r.BootstrapKey != "" || r.OlderKeys > 0) {
		fmt.Fprintln(c.Err, r.Text)
	}
	return nil
}

// key is that of the arguments, one that is made, or that of the input.
func (c *credentialsCommand) key() ([]byte, error) {
	switch given := len(c.arguments) == 3; {
	case given && c.generate:
		return nil, wrong("--generate cannot be combined with the KEY_HEX argument")
	case given:
		return keyOf(c.arguments[2])
	case c.generate:
		return randomKey(), nil
	}
	text, err := c.wholeSecret("Key in hex digits")
	if err != nil {
		return nil, fmt.Errorf("cannot read the pre-shared key: %w", err)
	}
	return keyOf(strings.TrimSpace(string(text)))
}

func randomKey() []byte {
	key := make([]byte, generated)
	rand.Read(key) // never fails (crypto/rand)
	return key
}

// keyOf reads hex digits; the sentence says nothing of them.
func keyOf(digits string) ([]byte, error) {
	key, err := platform.ParseKey(digits)
	if err != nil {
		return nil, wrong("the key must consist of an even number of hex digits, from 2 to %d", 2*platform.MaxKey)
	}
	return key, nil
}

func (c *credentialsCommand) remove() error {
	return c.deleteAndSay(platform.CredentialsAddress(c.arguments[0]), "The credentials of %s were removed.", shown(c.arguments[0]))
}

func (c *credentialsCommand) list() error {
	return printTable(c.people, platform.CredentialsPath, platform.CredentialsList, "ENDPOINT\tPSK ID\tCHANGED", all, func(l api.ShownCredentials) []string {
		return []string{shown(l.Endpoint), shown(l.Identity), string(platform.AppendTime(nil, l.Updated.Time))}
	})
}

// shown is a name as a terminal may show it: quoted where it could move the
// cursor, or be taken for several words.
func shown(name string) string {
	if quoted := strconv.Quote(name); quoted != `"`+name+`"` || strings.Contains(name, " ") {
		return quoted
	}
	return name
}
