//go:build servers

package dataouttest

import (
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/node/config"
	"dormouse/node/service/dataout/subscriptions"
)

func mailTo(to string) string { return `{"type":"mail","to":[` + to + `]}` }

func (in *installation) subscribeToMail(status int, to string) string {
	in.t.Helper()
	return in.call(status, http.MethodPost, subscriptions.Path, `{"name":"s","kinds":["alarms"],"target":`+mailTo(to)+`}`)
}

// raise raises an alarm on a new device, so alarms spread over the shards. text is JSON.
func (in *installation) raise(text string) (device string) {
	in.t.Helper()
	device = in.create("/inventory/managedObjects", `{"name":"pump","c8y_IsDevice":{}}`)["id"]
	in.create("/alarm/alarms", fmt.Sprintf(`{"source":{"id":%q},"type":"heat","severity":"MAJOR","text":%s,"time":%q}`, device, text, time.Now().Format(time.RFC3339)))
	return device
}

// await returns the mails when there are so many. It fails if there are more.
func (s *SMTP) await(count int) (mails []Mail) {
	s.t.Helper()
	Eventually(s.t, func() error {
		if mails = s.Mails(); len(mails) != count {
			return fmt.Errorf("%d mails, want %d: %+v", len(mails), count, mails)
		}
		return nil
	})
	return mails
}

func TestMailFromFirstAlarmToRewind(t *testing.T) {
	t.Parallel()
	server := StartSMTP(t, "starttls")
	server.Settings.Period = 4 * time.Second
	in := install(t, 1, server.Settings)
	in.subscribeToMail(http.StatusCreated, `"a@example.com","B@Example.com"`)
	begin := time.Now()

	device := in.raise(`"<b>Grüße</b>\r\n.\r\nBcc: e@example.org\r\n\r\n..=3D"`)
	first := server.await(1)[0]
	expectText(t, first.Body, "Text:   <b>Grüße</b>  .  Bcc: e@example.org    ..=3D\r\n", "https://iot.example.com/ui/devices/"+device+"/alarms", "You are receiving this email")
	if h := first.Header; !slices.Equal(first.To, []string{"a@example.com", "B@Example.com"}) || h["Bcc"] != "" || h["Auto-Submitted"] != "auto-generated" ||
		h["Subject"] != "[dormouse management] MAJOR: 1 alarm raised" || !strings.HasPrefix(h["Content-Type"], "text/plain") || h["Date"] == "" {
		t.Errorf("the first mail is %+v", first)
	}

	for range 20 {
		in.raise(`"hot"`)
	}
	in.awaitStatus(func(s *subscriptions.Status, _ string) bool {
		if s.Lag > 2 {
			t.Fatalf("a summary that waits has a lag of %v s", s.Lag)
		}
		return s.Delivered == 21
	})
	// The alarms fit into one summary, unless raising them took longer than a period.
	mails, summarized := server.Mails(), 0
	for _, m := range mails[1:] {
		var n int
		if _, err := fmt.Sscanf(m.Header["Subject"], "[dormouse management] MAJOR: %d alarm", &n); err != nil {
			t.Errorf("the subject %q has no count: %v", m.Header["Subject"], err)
		}
		summarized += n
	}
	if periods := int(time.Since(begin) / server.Settings.Period); summarized != 20 || len(mails)-1 > periods {
		t.Errorf("%d summaries in %d periods count %d alarms, want 20", len(mails)-1, periods, summarized)
	}
	sent := len(mails)
	expectText(t, in.call(http.StatusOK, http.MethodGet, subscriptions.Path+"/s/messages", ""), `"hot"`)

	server.Stop()
	in.raise(`"while the server is away"`)
	in.awaitStatus(func(s *subscriptions.Status, problem string) bool {
		return s.State == subscriptions.Failing && strings.Contains(problem, "cannot be reached") && s.Delivered == 21
	})
	in.stop(0)
	server.Start()
	in.start(0)
	expectText(t, server.await(sent + 1)[sent].Body, "while the server is away")

	in.call(http.StatusOK, http.MethodPost, subscriptions.Path+"/s/pause", "")
	in.raise(`"in the pause"`)
	in.call(http.StatusOK, http.MethodPost, subscriptions.Path+"/s/rewind", fmt.Sprintf(`{"time":%q}`, begin.Format(time.RFC3339Nano)))
	in.call(http.StatusOK, http.MethodPost, subscriptions.Path+"/s/resume", "")
	expectText(t, server.await(sent + 2)[sent+1].Header["Subject"], "23 alarms raised")
}

func TestMailWithRefusals(t *testing.T) {
	t.Parallel()
	server := StartSMTP(t, "tls")
	server.Settings.Period = 200 * time.Millisecond
	in := install(t, 1, server.Settings)
	in.subscribeToMail(http.StatusCreated, `"gone@example.com","a@example.com","later@example.com"`)
	in.raise(`"hot"`)
	if mails := server.await(2); fmt.Sprint(mails[0].To, mails[1].To) != "[a@example.com] [later@example.com]" || mails[0].Body != mails[1].Body {
		t.Errorf("%+v", mails)
	}
	in.raise(`"you have won the lottery"`)
	expectText(t, server.await(3)[2].Body, "1 alarm raised", "rejected the email")
	in.awaitStatus(func(s *subscriptions.Status, problem string) bool {
		return s.State == subscriptions.Active && s.Delivered == 2 && strings.Contains(problem, "gone@example.com: 550") && strings.Contains(problem, "554")
	})

	// The operator takes the domain away.
	in.stop(0)
	in.settings[0].Mail.Domains = []string{"example.org"}
	in.start(0)
	in.raise(`"hot"`)
	in.awaitStatus(func(s *subscriptions.Status, problem string) bool {
		return s.State == subscriptions.Failing && s.Delivered == 2 && strings.Contains(problem, "--mail-domains")
	})
	server.await(3)
}

func TestMailIsCheckedAndTested(t *testing.T) {
	t.Parallel()
	expectText(t, install(t, 1, config.Default().Mail).subscribeToMail(422, `"a@example.com"`), "--mail-server", "--mail-from", "--mail-domains")

	server := StartSMTP(t, "starttls")
	in := install(t, 1, server.Settings)
	for _, to := range []string{``, `"a@example.com.evil.org"`, `"A <a@example.com>"`, `"a@example.com\r\nDATA"`} {
		expectText(t, in.subscribeToMail(422, to), "target.to")
	}
	expectText(t, in.call(422, http.MethodPost, subscriptions.Path, `{"name":"s","kinds":["alarms","events"],"target":`+mailTo(`"a@example.com"`)+`}`), "supports only alarms")
	test := func(status int, to string) string {
		return in.call(status, http.MethodPost, subscriptions.Path+"/s/test", `{"target":`+mailTo(to)+`}`)
	}
	test(422, `"a@example.org"`)
	expectText(t, test(200, `"a@example.com"`), `"delivered":true`)
	expectText(t, server.await(1)[0].Body, "This is a test", "subscription s in the tenant management")
	expectText(t, test(200, `"gone@example.com"`), `"delivered":false`, "550")

	must(t, os.WriteFile(server.Settings.PasswordFile, []byte("another"), 0o600))
	expectText(t, test(200, `"a@example.com"`), "rejected the login: 535")
	must(t, os.WriteFile(server.Settings.CAFile, []byte(NewCertificates(t).CA), 0o600))
	expectText(t, test(200, `"a@example.com"`), "unknown CA")

	plain := StartSMTP(t, "off")
	plain.Settings.TLS = "starttls"
	in = install(t, 1, plain.Settings)
	expectText(t, test(200, `"a@example.com"`), "does not support STARTTLS")
	plain.await(0)
}

func TestMailWithATokenWaitsForItsAccount(t *testing.T) {
	t.Parallel()
	server := StartSMTP(t, "starttls")
	server.Settings.XOAUTH2 = true
	server.writeFile("password", "an old token")
	unverified := server.writeFile("unverified", "")
	in := install(t, 1, server.Settings)
	in.subscribeToMail(http.StatusCreated, `"a@example.com"`)
	in.raise(`"hot"`)
	awaitFailure := func(part string) {
		in.awaitStatus(func(s *subscriptions.Status, problem string) bool {
			return s.State == subscriptions.Failing && s.Delivered == 0 && strings.Contains(problem, part)
		})
	}
	awaitFailure("rejected the login: 535 5.7.8 the token has expired")
	server.writeFile("password", Password)
	awaitFailure("554 Message rejected")
	must(t, os.Remove(unverified))
	expectText(t, server.await(1)[0].Header["Subject"], "1 alarm raised")
}

// Each node stops in turn, so the one that mails changes at least once.
func TestClusterSendsOneMail(t *testing.T) {
	t.Parallel()
	server := StartSMTP(t, "starttls")
	server.Settings.Period = 5 * time.Second
	in := install(t, 3, server.Settings)
	in.subscribeToMail(http.StatusCreated, `"a@example.com"`)
	in.raise(`"hot"`)
	raised, mailed, early := 1, 0, 0
	awaitMails := func() {
		Eventually(t, func() error {
			if mailed, early = countMails(t, server); mailed < raised {
				return fmt.Errorf("the mails count %d of %d alarms", mailed, raised)
			}
			return nil
		})
	}
	for node := range 3 {
		awaitMails()
		for range 30 {
			in.raise(`"hot"`)
			raised++
		}
		in.stop(node)
		in.start(node)
	}
	awaitMails()
	// If the home changes its leader during a mail, the next one may come early and repeat it. Nodes that
	// mailed side by side would do so each time.
	if mailed >= 2*raised || early > 2 {
		t.Errorf("the mails count %d of %d alarms, and %d came early", mailed, raised, early)
	}
}

// countMails adds up the alarms that the subjects count, and the mails that came within the period of the one before.
func countMails(t *testing.T, server *SMTP) (alarms, early int) {
	var last time.Time
	for _, m := range server.Mails() {
		n, _ := strconv.Atoi(regexp.MustCompile(`\d+`).FindString(m.Header["Subject"]))
		sent, err := time.Parse(time.RFC1123Z, m.Header["Date"])
		must(t, err)
		if alarms += n; sent.Sub(last) < server.Settings.Period {
			early++
		}
		last = sent
	}
	return alarms, early
}
