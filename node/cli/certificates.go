package cli

import (
	"cmp"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/pemfile"
	"dormouse/node/service/pki"
)

// certificatesCommand holds the flags of `dormouse certificates`.
type certificatesCommand struct {
	*invocation
	name, keyFile, file string
	autoRegister        bool

	key crypto.Signer // the key from keyFile, cached once it has been read
}

func init() { register(declareCertificates) }

func declareCertificates(inv *invocation) command {
	c := &certificatesCommand{invocation: inv}
	keyFlag := func(f *flagSet) {
		f.StringVar(&c.keyFile, "key", "", "the `FILE` with the CA's private key; the key is used locally to sign the proof of "+
			"possession, and is not sent to the server")
	}
	return command{
		Use: "certificates", Short: "manage trusted CAs, and revoke device certificates", Topic: cmdtree.Devices,
		Long: `Devices can authenticate with certificates that were issued by a certificate authority (CA) that their tenant trusts.
The argument CA is the name of a trusted certificate, its fingerprint, or the beginning of its fingerprint.
See docs/certificates.md for details.

  dormouse certificates add ca.pem
  dormouse devices add meter-1 securityMode=X509`,
		Verbs: []command{
			{Use: "list", Short: "list the tenant's trusted certificates", Run: c.list},
			{Use: "show CA", Short: "show a trusted certificate as JSON, including the verification code for proving that you have its " +
				"private key", Run: c.onCA(c.show)},
			{Use: "add FILE", Short: "trust the CA certificates in a PEM or DER file", Run: c.add, Flags: func(f *flagSet) {
				f.StringVar(&c.name, "name", "", "the `NAME` under which the CA is listed; the default is the certificate's common name")
				f.BoolVar(&c.autoRegister, "auto-register", false, "automatically register unknown devices that have a certificate from this CA, once you have proven "+
					"possession of the CA's private key or a platform-admin has approved the CA")
				keyFlag(f)
			}},
			{Use: "enable CA", Short: "enable a disabled CA, so that devices with its certificates can " +
				"connect again", Run: c.update(pki.Change{Status: new(pki.Enabled)})},
			{Use: "disable CA", Short: "disable a CA, which rejects devices with its certificates and ends " +
				"their sessions", Run: c.update(pki.Change{Status: new(pki.Disabled)})},
			{Use: "auto-register CA on|off", Short: "choose whether unknown devices with a certificate from this CA are registered " +
				"automatically", Run: c.setAutoRegistration},
			{Use: "prove CA", Short: "prove that you have the private key of a CA", Run: c.onCA(c.prove), Flags: keyFlag},
			{Use: "approve CA", Short: "approve a CA for a tenant that cannot prove possession of the CA's private key; requires the " +
				"role platform-admin", Run: c.onCA(c.approve)},
			{Use: "remove CA", Short: "stop trusting a CA, and end the sessions of the devices that use its certificates", Run: c.onCA(c.remove)},
			{Use: "revoke [SERIAL...]", Short: "revoke certificates permanently, and end the sessions that use them", Run: c.revoke,
				Long: "SERIAL is a serial number in hexadecimal, and is revoked for every CA of the tenant. If you pass a certificate " +
					"or a revocation list with --file instead, the revocation applies only to the CA that issued it.",
				Flags: func(f *flagSet) {
					f.StringVar(&c.file, "file", "", "a `FILE` that contains a certificate, an X.509 revocation list, or one serial "+
						"number per line")
				}},
			{Use: "revoked", Short: "list the revoked certificates", Run: c.listRevoked, Flags: c.jsonFlag},
			{Use: "ending", Short: "list the devices whose certificates expire soon", Run: c.listEnding, Flags: c.jsonFlag},
			{Use: "create-ca", Short: "create the tenant's own CA, which issues device certificates through EST (Enrollment over " +
				"Secure Transport)", Run: c.changeOwnCA(pki.OwnCAPath)},
			{Use: "renew-ca", Short: "extend the validity of the tenant's own CA without " +
				"changing its key", Run: c.changeOwnCA(pki.OwnCAPath + "/renew")},
			{Use: "export-ca", Short: "print the certificate of the tenant's own CA as PEM", Run: c.exportOwnCA},
		},
	}
}

func (c *certificatesCommand) path() (string, error) {
	tenant, err := c.tenantID()
	return pki.Path(tenant), err
}

// readAll returns the API path of the tenant's trusted certificates, and all certificates listed there.
func (c *certificatesCommand) readAll() (path string, list []pki.Certificate, err error) {
	if path, err = c.path(); err != nil {
		return "", nil, err
	}
	list, err = listAll[pki.Certificate](c.api, path, nil, "certificates")
	return path, list, err
}

// onCA builds a subcommand that operates on one trusted CA certificate. The returned function finds the
// certificate by the first command-line argument, which is a name, a fingerprint or a fingerprint prefix, and
// passes it to act.
func (c *certificatesCommand) onCA(act func(path string, ca *pki.Certificate) error) func() error {
	return func() error {
		path, list, err := c.readAll()
		if err != nil {
			return err
		}
		const shortestPrefix = 6
		wanted := c.arguments[0]
		digits := strings.ToLower(strings.ReplaceAll(wanted, ":", ""))
		var found []*pki.Certificate
		for i := range list {
			if list[i].Name == wanted || list[i].SHA256 == digits || len(digits) >= shortestPrefix && strings.HasPrefix(list[i].Fingerprint, digits) {
				found = append(found, &list[i])
			}
		}
		if len(found) != 1 {
			return fmt.Errorf("%d trusted certificates match the name or fingerprint %q, but exactly one must match; to see all of "+
				"them, run: %s", len(found), wanted, c.hint("certificates list"))
		}
		return act(path, found[0])
	}
}

func (c *certificatesCommand) list() error {
	path, list, err := c.readAll()
	if err != nil {
		return err
	}
	usage, err := c.readUsage(path)
	if err != nil {
		return err
	}
	rows := [][]string{{"FINGERPRINT", "NAME", "STATUS", "ENDS", "DEVICES", "REGISTERS DEVICES", "SUBJECT"}}
	for _, ca := range list {
		rows = append(rows, []string{ca.Fingerprint, shown(ca.Name), certificateStatus(&ca), ca.NotAfter.Format(time.DateOnly),
			fmt.Sprint(usage.Devices(ca.Fingerprint)), registrationStatus(&ca), shown(ca.Subject)})
	}
	return printList(c.invocation, list, rows)
}

func certificateStatus(ca *pki.Certificate) string {
	switch {
	case ca.Revoked:
		return "revoked"
	case ca.EnabledBeside != "":
		return "disabled, but its devices can still connect because " + ca.EnabledBeside + " has the same key"
	case time.Now().After(ca.NotAfter.Time):
		return strings.ToLower(ca.Status) + " and expired"
	case time.Now().Before(ca.NotBefore.Time):
		return strings.ToLower(ca.Status) + " and not valid before " + ca.NotBefore.UTC().Format(time.RFC3339)
	case ca.DisabledAbove != "":
		return "disabled because a parent CA is disabled"
	case ca.HasEndedAbove(time.Now()):
		return strings.ToLower(ca.Status) + ", but a parent CA has expired"
	}
	return strings.ToLower(ca.Status)
}

func registrationStatus(ca *pki.Certificate) string {
	switch {
	case ca.RegistersDevices:
		return "yes"
	case ca.AutoRegistration && !ca.Proven:
		return "once the CA is proven or approved"
	}
	return "no"
}

func (c *certificatesCommand) show(_ string, ca *pki.Certificate) error {
	out := json.NewEncoder(c.Out)
	out.SetIndent("", "  ")
	return out.Encode(ca)
}

func (c *certificatesCommand) report(ca *pki.Certificate) error {
	return c.say("%s (%s) is %s. Registers devices: %s.", shown(ca.Name), ca.Fingerprint, certificateStatus(ca), registrationStatus(ca))
}

// add trusts the CA certificates in the file named by the first argument. With --key, it also proves
// possession of the matching certificate's private key.
func (c *certificatesCommand) add() error {
	file, err := c.read(c.arguments[0])
	if err != nil {
		return err
	}
	certificates, err := pemfile.Certificates(file)
	if err != nil {
		return fmt.Errorf("%s: %w", c.arguments[0], err)
	}
	proven := -1 // index of the certificate that matches --key
	if c.keyFile != "" {
		key, err := c.readKey()
		if err != nil {
			return err
		}
		proven = slices.IndexFunc(certificates, func(ca *x509.Certificate) bool { return pemfile.Matches(key, ca.PublicKey) })
		if proven < 0 {
			return fmt.Errorf("the private key in %s does not match any certificate in %s", c.keyFile, c.arguments[0])
		}
	}
	change := pki.Change{Name: &c.name}
	if c.autoRegister { // otherwise a renewed certificate keeps its CA's setting
		change.AutoRegistration = &c.autoRegister
	}
	path, known, err := c.addMissing(certificates, change)
	if err != nil {
		return err
	}
	for i, certificate := range certificates {
		var ca pki.Certificate
		method := http.MethodGet
		var body any
		fingerprint := pki.Fingerprint(certificate)
		if known[fingerprint] && (c.autoRegister || c.name != "") {
			method = http.MethodPut
			body = change
		}
		if failed := c.ask(method, path+"/"+fingerprint, body, &ca); failed != nil {
			err = cmp.Or(err, failed)
			continue
		}
		if known[fingerprint] {
			printErr := c.say("%s is already in the list of trusted certificates.", shown(ca.Name))
			err = cmp.Or(err, printErr)
		}
		if i == proven {
			if failed := c.prove(path, &ca); failed != nil {
				printErr := c.say("The CA %s remains in the list of trusted certificates, but the attempt to prove possession of its "+
					"private key failed.", shown(ca.Name))
				err = cmp.Or(err, failed, printErr)
			}
		} else {
			reportErr := c.report(&ca)
			err = cmp.Or(err, reportErr)
		}
	}
	return err
}

// addMissing adds the certificates that the tenant does not trust yet. It returns the API path of the
// tenant's trusted certificates, and the set of fingerprints that the tenant had before.
func (c *certificatesCommand) addMissing(certificates []*x509.Certificate, change pki.Change) (path string, known map[string]bool, err error) {
	path, list, err := c.readAll()
	if err != nil {
		return "", nil, err
	}
	known = map[string]bool{}
	for _, ca := range list {
		known[ca.Fingerprint] = true
	}
	var wanted []pki.Change
	for _, ca := range certificates {
		if !known[pki.Fingerprint(ca)] {
			change.PEM = new(pemfile.Encode(ca))
			change.Status = new(pki.Enabled)
			wanted = append(wanted, change)
		}
	}
	if len(wanted) > 0 {
		err = c.ask(http.MethodPost, path+"/bulk", pki.NewCertificates{Certificates: wanted}, nil)
	}
	return path, known, err
}

// readKey returns the private key from the --key file. It caches the key, because the file may be
// standard input, which can be read only once.
func (c *certificatesCommand) readKey() (crypto.Signer, error) {
	if c.key != nil {
		return c.key, nil
	}
	if c.keyFile == "" {
		return nil, wrong("--key is required: specify the file with the CA's private key")
	}
	file, err := c.read(c.keyFile)
	if err != nil {
		return nil, err
	}
	if c.key, err = pemfile.PrivateKey(file); err != nil {
		return nil, fmt.Errorf("%s: %w", c.keyFile, err)
	}
	return c.key, nil
}

// prove proves possession of a CA's private key. It requests a new verification code, signs the code
// locally and sends the signature to the node.
func (c *certificatesCommand) prove(path string, ca *pki.Certificate) error {
	key, err := c.readKey()
	if err != nil {
		return err
	}
	path += "-pop/" + ca.Fingerprint
	if err := c.ask(http.MethodPost, path+"/verification-code", nil, ca); err != nil {
		return err
	}
	sum := sha256.Sum256([]byte(ca.Code))
	message := sum[:]
	hash := crypto.SHA256
	if _, signsMessages := key.(ed25519.PrivateKey); signsMessages {
		message = []byte(ca.Code)
		hash = 0
	}
	signature, err := key.Sign(rand.Reader, message, hash)
	if err != nil {
		return fmt.Errorf("cannot sign the verification code with the CA's private key: %w", err)
	}
	return c.send(http.MethodPost, path+"/pop", pki.SignedCode{Signature: base64.StdEncoding.EncodeToString(signature)})
}

// send sends an API request that changes a trusted certificate, and prints the state of the certificate
// in the response.
func (c *certificatesCommand) send(method, path string, body any) error {
	var changed pki.Certificate
	if err := c.ask(method, path, body, &changed); err != nil {
		return err
	}
	return c.report(&changed)
}

func (c *certificatesCommand) approve(path string, ca *pki.Certificate) error {
	return c.send(http.MethodPost, path+"-pop/"+ca.Fingerprint+"/confirmed", nil)
}

func (c *certificatesCommand) update(change pki.Change) func() error {
	return c.onCA(func(path string, ca *pki.Certificate) error {
		return c.send(http.MethodPut, path+"/"+ca.Fingerprint, change)
	})
}

func (c *certificatesCommand) setAutoRegistration() error {
	if c.arguments[1] != "on" && c.arguments[1] != "off" {
		return wrong("%q is not valid: specify on or off", c.arguments[1])
	}
	return c.update(pki.Change{AutoRegistration: new(c.arguments[1] == "on")})()
}

func (c *certificatesCommand) remove(path string, ca *pki.Certificate) error {
	if err := c.ask(http.MethodDelete, path+"/"+ca.Fingerprint, nil, nil); err != nil {
		return err
	}
	_, left, err := c.readAll()
	if slices.ContainsFunc(left, func(other pki.Certificate) bool { return other.Subject == ca.Subject }) {
		return c.say("%s was removed. Another certificate with the same subject remains in the list of trusted certificates.", ca.Fingerprint)
	}
	printErr := c.say("%s is no longer trusted.", shown(ca.Name))
	err = cmp.Or(printErr, err)
	for _, below := range left {
		if below.Issuer == ca.Subject {
			printErr := c.say("%s, which was issued by the removed CA, remains in the "+
				"list and is %s.", shown(below.Name), certificateStatus(&below))
			err = cmp.Or(err, printErr)
		}
	}
	return err
}
