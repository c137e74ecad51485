package cli

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/pemfile"
	"dormouse/node/service/pki"
)

// serverCertificatesCommand holds the flags of `dormouse server-certificates`.
type serverCertificatesCommand struct {
	*invocation
	bootstrap, isDefault     bool
	hosts                    []string
	certificateFile, keyFile string
}

func init() { registerWithoutTenant(declareServerCertificates) }

func declareServerCertificates(inv *invocation) command {
	s := &serverCertificatesCommand{invocation: inv}
	return command{
		Use: "server-certificates", Short: "manage the certificates that servers present to devices", Topic: cmdtree.Devices,
		Long: `The LwM2M server and the bootstrap server use these certificates to authenticate themselves to devices.
The cluster automatically creates two certificates, named lwm2m and bootstrap, when they are first needed.
See docs/certificates.md for details.

  dormouse server-certificates export lwm2m certificate.der > server.der
  dormouse server-certificates add plant --certificate chain.pem --key key.pem`,
		Verbs: []command{
			{Use: "list", Short: "list the server certificates with their host names and expiry dates", Run: s.list},
			{Use: "show NAME", Short: "show a certificate, with the values for a device's Security object", Run: s.show},
			{Use: "export NAME PART", Short: "print one part of a server certificate; PART is one of " + strings.Join(pki.ServerFiles, ", "), Run: s.export},
			{Use: "add NAME", Short: "add your own certificate, or let the cluster create a certificate for the host names that " +
				"you specify", Run: s.add, Flags: func(f *flagSet) {
				f.StringVar(&s.certificateFile, "certificate", "", "the `FILE` with the certificate and its issuers, as PEM or DER")
				f.StringVar(&s.keyFile, "key", "", "the `FILE` with the certificate's private key; not needed if the key is in the "+
					"certificate file")
				f.StringSliceVar(&s.hosts, "hosts", nil, "create a certificate for these comma-separated host `NAMES` and IP addresses")
				f.BoolVar(&s.bootstrap, "bootstrap", false, "use the certificate for the bootstrap server instead of the LwM2M server")
				f.BoolVar(&s.isDefault, "default", false, "make the certificate the server's default certificate immediately")
			}},
			{Use: "default NAME", Short: "make a certificate the default, which is presented unless a device selects another " +
				"certificate by SNI; devices that have pinned the previous default can then no longer connect", Run: s.makeDefault},
			{Use: "remove NAME", Short: "remove a certificate; a server's default certificate cannot be removed", Run: s.remove},
		},
	}
}

func (s *serverCertificatesCommand) path() string {
	return pki.ServerCertificatesPath + "/" + url.PathEscape(s.arguments[0])
}

func (s *serverCertificatesCommand) list() error {
	var answer platform.Page[pki.ServerView]
	if err := s.ask(http.MethodGet, pki.ServerCertificatesPath, nil, &answer); err != nil {
		return err
	}
	rows := [][]string{{"NAME", "SERVER", "DEFAULT", "ENDS", "HOSTS", "WARNINGS"}}
	for _, v := range answer.Items {
		isDefault := map[bool]string{true: "yes", false: "no"}[v.Default]
		rows = append(rows, []string{v.Name, string(v.Server), isDefault, v.NotAfter.Format(time.DateOnly), shown(strings.Join(v.Hosts, ",")), strings.Join(v.Warnings, " ")})
	}
	return printList(s.invocation, answer.Items, rows)
}

func (s *serverCertificatesCommand) show() error {
	var v pki.ServerView
	if err := s.ask(http.MethodGet, s.path(), nil, &v); err != nil {
		return err
	}
	facts := [][]string{
		{"server", string(v.Server)}, {"hosts", strings.Join(v.Hosts, ", ")}, {"subject", v.Subject}, {"issuer", v.Issuer},
		{"ends", v.NotAfter.Format(time.RFC3339)}, {"SHA-256", v.SHA256}, {"warnings", strings.Join(v.Warnings, " ")},
		{"/0/x/14 SNI", v.Object0.SNI}, {"/0/x/4 for usage 1, 3", v.Object0.Certificate}, {"/0/x/4 for usage 0, 2", v.Object0.CA}, {"/0/x/4 for raw keys", v.Object0.RawPublicKey},
	}
	for _, fact := range facts {
		fact[1] = shown(fact[1])
	}
	return s.printResult(v, func() error { return s.printFacts(facts) })
}

func (s *serverCertificatesCommand) export() error {
	if !slices.Contains(pki.ServerFiles, s.arguments[1]) {
		return wrong("PART must be one of %s", strings.Join(pki.ServerFiles, ", "))
	}
	out, terminal := s.fileOutput()
	if terminal && strings.HasSuffix(s.arguments[1], ".der") {
		return wrong("cannot print binary DER data to a terminal: redirect the output to a file with > FILE")
	}
	return s.api.copy(s.path()+"/files/"+s.arguments[1], out)
}

// readPEMFile returns the content of a certificate or key file as text that can be sent in JSON. It
// returns "" if the file name is empty.
func (inv *invocation) readPEMFile(file string) (string, error) {
	if file == "" {
		return "", nil
	}
	data, err := inv.read(file)
	if err != nil {
		return "", err
	}
	text, err := pemfile.Text(data)
	if err != nil {
		return "", fmt.Errorf("cannot read %s: %w", shown(file), err)
	}
	return text, nil
}

func (s *serverCertificatesCommand) add() (err error) {
	if (s.certificateFile == "") == (len(s.hosts) == 0) {
		return wrong("specify either --certificate (with --key) to add your own certificate, or --hosts to create a new certificate")
	}
	n := pki.NewServerCertificate{Name: s.arguments[0], Server: pki.ServerOf(s.bootstrap), Default: s.isDefault, Hosts: s.hosts}
	if n.Certificate, err = s.readPEMFile(s.certificateFile); err != nil {
		return err
	}
	if n.PrivateKey, err = s.readPEMFile(s.keyFile); err != nil {
		return err
	}
	var v pki.ServerView
	if err := s.ask(http.MethodPost, pki.ServerCertificatesPath, n, &v); err != nil {
		return err
	}
	return s.say("%s", strings.Join(append([]string{"The certificate " + v.Name + " was added."}, v.Warnings...), " "))
}

func (s *serverCertificatesCommand) makeDefault() error {
	var v pki.ServerView
	if err := s.ask(http.MethodPost, s.path()+"/default", nil, &v); err != nil {
		return err
	}
	return s.say("%s", strings.Join(append([]string{"The certificate " + v.Name + " is now the default certificate of the " + string(v.Server) + " server."}, v.Warnings...), " "))
}

func (s *serverCertificatesCommand) remove() error {
	return s.deleteAndSay(s.path(), "The certificate %s was removed.", shown(s.arguments[0]))
}
