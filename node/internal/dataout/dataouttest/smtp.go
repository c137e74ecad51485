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

// smtpProgram is aiosmtpd with a login that it demands. It writes each mail that it takes as a line
// of JSON, decoded by Python's parser. It refuses gone@…, puts off later@… twice, and takes no mail
// with the word lottery, and none while the file "unverified" exists. The password is also the token of XOAUTH2.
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
        if "lottery" in m.get_content():
            return "554 5.7.1 spam"
        with open("mails", "a") as f:
            print(json.dumps({"To": envelope.rcpt_tos, "Header": {k: str(v) for k, v in m.items()}, "Body": m.get_content()}), file=f)
        return "250 OK"

def authenticate(server, session, envelope, mechanism, data):
    return AuthResult(success=data.login + b":" + data.password == login.encode(), handled=False)

def session():
    return SMTP(Handler(), hostname="mail.test", authenticator=authenticate, auth_required=True, auth_require_tls=mode == "starttls",
        tls_context=context if mode == "starttls" else None)

async def main():
    server = await asyncio.get_running_loop().create_server(session, "127.0.0.1", int(port), ssl=context if mode == "tls" else None)
    await server.serve_forever()
asyncio.run(main())
`

// SMTP is a mail server.
type SMTP struct {
	*process
	// Settings are those with which a node sends through it, to example.com.
	Settings config.Mail
}

// Mail is one that an SMTP has taken.
type Mail struct {
	To     []string // of the envelope
	Header map[string]string
	Body   string
}

// StartSMTP starts an SMTP. mode is a value of --mail-tls.
func StartSMTP(t testing.TB, mode string) *SMTP {
	const python = "/usr/bin/python3" // Debian's modules are for this one
	if exec.Command(python, "-c", "import aiosmtpd").Run() != nil {
		findProgram(t, "/usr/lib/python3/dist-packages/aiosmtpd", "python3-aiosmtpd") // skips or fails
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

// Start brings the server back after Stop.
func (s *SMTP) Start() { s.start() }

// Mails returns all that the server has taken.
func (s *SMTP) Mails() (mails []Mail) {
	text, _ := os.ReadFile(filepath.Join(s.dir, "mails")) // it comes with the first mail
	for line := range strings.Lines(string(text)) {
		var m Mail
		if json.Unmarshal([]byte(line), &m) == nil { // the last line may be half written
			mails = append(mails, m)
		}
	}
	return mails
}
