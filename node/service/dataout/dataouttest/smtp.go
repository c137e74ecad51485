//go:build servers

package dataouttest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/node/config"
)

// smtpProgram is the Python source of an aiosmtpd mail server that requires a login. It decodes each
// accepted email with Python's parser and writes it as one line of JSON. The password also serves as
// the XOAUTH2 token.
//
// The server rejects the recipient gone@…, and defers the recipient later@… twice. It rejects any email
// that contains the word "lottery", and all emails while the file "unverified" exists. While the file
// "no-attachments" exists, it rejects attachments, and while "small" exists, it announces a limit of 2000 bytes.
const smtpProgram = `
import asyncio, base64, email, email.policy, json, os, ssl, sys
from aiosmtpd.smtp import SMTP, AuthResult
port, mode, login, _, certificate, key = sys.argv[1:]
context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
context.load_cert_chain(certificate, key)

class Handler:
    put_off = 0
    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("gone@"):
            return "550 5.1.1 no such user"
        if address.startswith("later@") and Handler.put_off < 2:
            Handler.put_off += 1
            return "451 4.7.1 try later"
        envelope.rcpt_tos.append(address)
        return "250 OK"
    async def auth_XOAUTH2(self, server, args):
        if base64.b64decode(args[1]).decode() == "user=%s\1auth=Bearer %s\1\1" % tuple(login.split(":", 1)):
            return AuthResult(success=True)
        await server.challenge_auth('{"status":"401"}')
        return AuthResult(success=False, handled=False, message="535 5.7.8 the token has expired")
    async def handle_DATA(self, server, session, envelope):
        m = email.message_from_bytes(envelope.content, policy=email.policy.default)
        if os.path.exists("unverified"):
            return "554 Message rejected: Email address is not verified."
        body = m.get_body().get_content()
        files = [{"Name": a.get_filename(), "Type": a.get_content_type(), "Content": base64.b64encode(a.get_payload(decode=True)).decode()}
            for a in m.iter_attachments()]
        if "lottery" in body or files and os.path.exists("no-attachments"):
            return "554 5.7.1 spam"
        defects = [repr(d) for part in m.walk() for d in [*part.defects, *(d for v in part.values() for d in v.defects)]]
        with open("mails", "a") as f:
            print(json.dumps({"To": envelope.rcpt_tos, "Header": {k: str(v) for k, v in m.items()}, "Body": body,
                "Attachments": files, "Defects": defects}), file=f)
        return "250 OK"

def authenticate(server, session, envelope, mechanism, data):
    return AuthResult(success=data.login + b":" + data.password == login.encode(), handled=False)

def session():
    return SMTP(Handler(), hostname="mail.test", authenticator=authenticate, auth_required=True, auth_require_tls=mode == "starttls",
        tls_context=context if mode == "starttls" else None, data_size_limit=2000 if os.path.exists("small") else 1 << 25)

async def main():
    server = await asyncio.get_running_loop().create_server(session, "127.0.0.1", int(port), ssl=context if mode == "tls" else None)
    await server.serve_forever()
asyncio.run(main())
`

// SMTP is a mail server for tests, which runs smtpProgram.
type SMTP struct {
	*process
	// Settings are the node settings for sending email through this server to addresses at example.com.
	Settings config.Mail
}

// Mail is an email that the SMTP test server has accepted.
type Mail struct {
	To     []string // the envelope recipients
	Header map[string]string
	Body   string

	Attachments []struct {
		Name, Type string
		Content    []byte
	}
	Defects []string // violations of the email format that the parser has found
}

// StartSMTP starts a mail server that runs until the test ends. mode selects its use of TLS, and takes
// the same values as the --mail-tls flag.
func StartSMTP(t testing.TB, mode string) *SMTP {
	const python = "/usr/bin/python3" // the interpreter for which Debian installs modules
	if exec.Command(python, "-c", "import aiosmtpd").Run() != nil {
		findProgram(t, "/usr/lib/python3/dist-packages/aiosmtpd", "python3-aiosmtpd") // skips or fails the test
	}
	s := &SMTP{process: newProcess(t, nil)}
	files := NewCertificates(t).writeFiles(s.process)
	s.arguments = []string{python, s.writeFile("server.py", smtpProgram), fmt.Sprint(s.port), mode, User + ":" + Password}
	for _, file := range files {
		s.arguments = append(s.arguments, file.(string))
	}
	s.Settings = config.Mail{
		Server: loopback(s.port), TLS: mode, CAFile: files[0].(string), User: User, PasswordFile: s.writeFile("password", Password+"\n"),
		From: "Dormouse <dormouse@example.com>", Domains: []string{"example.com"}, Period: config.Default().Mail.Period,
	}
	s.Start()
	return s
}

// Start starts the mail server, or restarts it after Stop.
func (s *SMTP) Start() { s.start() }

// Mails returns all emails that the server has accepted so far.
func (s *SMTP) Mails() (mails []Mail) {
	text, _ := os.ReadFile(filepath.Join(s.dir, "mails")) // the file does not exist until the first email arrives
	for line := range strings.Lines(string(text)) {
		var m Mail
		if json.Unmarshal([]byte(line), &m) == nil { // the last line may be incomplete
			mails = append(mails, m)
		}
	}
	return mails
}
