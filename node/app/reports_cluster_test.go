//go:build servers

package app_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/node/app/apptest"
	"dormouse/node/service/dataout/dataouttest"
	"dormouse/node/service/dataout/mail"
)

// A new monthly report on three nodes delivers exactly one email, and no other after all nodes are killed and
// restarted, or after a restore.
func TestReportInACluster(t *testing.T) {
	server := dataouttest.StartSMTP(t, "starttls")
	message, key, backups := server.Settings, keyFile(t, 1), t.TempDir()
	member := func(name string) *mate {
		return newMate(t, name, "--seal-key-file", key, "--mail-server", message.Server, "--mail-ca", message.CAFile,
			"--mail-user", message.User, "--mail-password-file", message.PasswordFile, "--mail-from", message.From,
			"--mail-domains", "example.com")
	}
	one, two, three := member("one"), member("two"), member("three")
	startAll := func() {
		one.start()
		two.start(one)
		three.start(one)
		formed(t, 3, one, two, three)
		one.settled()
	}
	// The delay puts the next due time two weeks ahead, so that no further period becomes due during the test.
	after := fmt.Sprint((time.Now().UTC().Day()+14)%28, "d")
	addAndAwait := func(at *mate, name string) (r mail.Report) {
		t.Helper()
		at.tell("reports", "add", name, "--type", "consumption", "--query", "series=W.use&unit=l&kind=total",
			"--after", after, "--to", name+"@example.com")
		check(t, apptest.Eventually(func() error {
			if err := at.get(mail.ReportsPath+"/"+name, &r); err != nil || r.LastPeriod == "" {
				return fmt.Errorf("the report is %+v with the error %+v: %v", r, r.LastError, err)
			}
			return nil
		}))
		return r
	}
	expectRecipients := func(want string) {
		t.Helper()
		var got []string
		for _, m := range server.Mails() {
			got = append(got, strings.TrimSuffix(strings.Join(m.To, ","), "@example.com"))
		}
		if strings.Join(got, " ") != want {
			t.Fatalf("the emails went to %v, want %s", got, want)
		}
	}

	startAll()
	sent := addAndAwait(two, "north")
	expectRecipients("north")
	for _, m := range []*mate{one, two, three} {
		m.kill()
	}
	startAll()
	// By the time a further report has gone out, the nodes have had their chance to repeat the first.
	addAndAwait(three, "south")
	expectRecipients("north south")
	for _, m := range []*mate{one, two, three} {
		var r mail.Report
		if check(t, m.get(mail.ReportsPath+"/north", &r)); !r.LastSent.Equal(sent.LastSent) || !r.NextTime.After(time.Now()) {
			t.Errorf("after the restart, the report is %+v", r)
		}
	}
	expectOutput := func(got string, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(got, part) {
				t.Errorf("%q is not in\n%s", part, got)
			}
		}
	}
	one.tell("reports", "remove", "south")
	one.tell("reports", "change", "north", "--to", "east@example.com")
	expectOutput(one.tell("reports", "list"), "north", "scheduled", sent.LastPeriod, "east@example.com")
	one.tell("reports", "send", "north", "--period", "2020-02")
	expectOutput(server.Mails()[2].Header["Subject"], "north: Consumption in 2020-02")

	two.tell("backup", backups)
	restored := member("restored")
	expectOutput(restored.tell("restore", backups, "--data", restored.data, "--seal-key-file", key), "Reports: 1 paused")
	restored.startWith()
	restored.serves()
	expectOutput(restored.tell("reports", "show", "north"), "paused", "restored from a backup", sent.LastPeriod)
	restored.tell("reports", "resume", "north")
	addAndAwait(restored, "west")
	expectRecipients("north south east west")
}
