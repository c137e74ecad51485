//go:build servers

package dataouttest

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"dormouse/node/service/dataout/mail"
)

// keepOldData lets the node accept data with the fixed dates of a test.
func (in *installation) keepOldData() {
	in.create("/retention/retentions", `{"dataType":"*","maximumAge":3650}`)
}

// addDevice adds an LwM2M device, and returns its ID.
func (in *installation) addDevice(endpoint string) string {
	in.t.Helper()
	in.create("/service/lwm2m-agent/deviceRegistration", fmt.Sprintf(`{"endpointId":%q,"securityMode":"NO_SEC"}`, endpoint))
	var found struct{ ManagedObject struct{ ID string } }
	text := in.call(http.StatusOK, http.MethodGet, "/identity/externalIds/c8y_Serial/"+endpoint, "")
	must(in.t, json.Unmarshal([]byte(text), &found))
	return found.ManagedObject.ID
}

// addMeter creates a device in a new group, and returns the IDs of both.
func (in *installation) addMeter(name, groupName string) (device, group string) {
	in.t.Helper()
	device = in.addDevice("meter-" + groupName)
	in.call(http.StatusOK, http.MethodPut, "/inventory/managedObjects/"+device, fmt.Sprintf(`{"name":%q}`, name))
	group = in.create("/inventory/managedObjects", fmt.Sprintf(`{"name":%q,"type":"c8y_DeviceGroup","c8y_IsDeviceGroup":{}}`, groupName))["id"]
	in.create("/inventory/managedObjects/"+group+"/childAssets", fmt.Sprintf(`{"managedObject":{"id":%q}}`, device))
	return device, group
}

// sendOctober sends October 2025 of the report "r", and returns the response and the email.
func sendOctober(in *installation, server *SMTP) (sent mail.ReportSent, m Mail) {
	in.t.Helper()
	before := len(server.Mails())
	must(in.t, json.Unmarshal([]byte(in.call(http.StatusOK, http.MethodPost, mail.ReportsPath+"/r/send", `{"period":"2025-10"}`)), &sent))
	m = server.await(before + 1)[before]
	if len(m.Defects) > 0 || m.Header["Auto-Submitted"] != "auto-generated" || sent.Attached != (len(m.Attachments) == 1) {
		in.t.Fatalf("the response is %+v, and the email is %+v", sent, m)
	}
	return sent, m
}

// awaitReport waits until the API shows the report "r" with a text.
func (in *installation) awaitReport(text string) {
	in.t.Helper()
	Eventually(in.t, func() error {
		if got := in.call(http.StatusOK, http.MethodGet, mail.ReportsPath+"/r", ""); !strings.Contains(got, text) {
			return fmt.Errorf("%s is not in %s", text, got)
		}
		return nil
	})
}

// followLink downloads the file that an email links to.
func (in *installation) followLink(m Mail) string {
	in.t.Helper()
	link := regexp.MustCompile(`https://iot\.example\.com(/\S+)`).FindStringSubmatch(m.Body)
	if link == nil {
		in.t.Fatalf("the email has no link:\n%s", m.Body)
	}
	return in.call(http.StatusOK, http.MethodGet, link[1], "")
}

func TestConsumptionReportByMail(t *testing.T) {
	t.Parallel()
	server := StartSMTP(t, "starttls")
	in := install(t, 1, server.Settings)
	in.keepOldData()
	north, group := in.addMeter("=Mühlenweg 3", "North")
	south, _ := in.addMeter("elsewhere", "South")
	for _, device := range []string{north, south} {
		for time, value := range map[string]int{"2025-10-01T00:00:00+02:00": 100, "2025-11-01T00:00:00+01:00": 4811} {
			in.create("/measurement/measurements",
				fmt.Sprintf(`{"source":{"id":%q},"type":"W","time":%q,"W":{"use":{"value":%d,"unit":"l"}}}`, device, time, value))
		}
	}
	const definition = `{"name":"r","type":"consumption","query":"q=group:North&series=W.use&unit=l&kind=total",` +
		`"timeZone":"Europe/Berlin","format":"csv","paused":true,"to":["a@example.com"]}`
	for wrong, cause := range map[[2]string]string{
		{"example.com", "example.org"}: "--mail-domains", {"North", "Nroth"}: "does not exist", {"&kind=total", ""}: "kind",
	} {
		expectText(t, in.call(422, http.MethodPost, mail.ReportsPath, strings.Replace(definition, wrong[0], wrong[1], 1)), cause)
	}
	in.create(mail.ReportsPath, definition)
	in.call(http.StatusOK, http.MethodPut, "/inventory/managedObjects/"+group, `{"name":"Nord & Süd"}`)

	_, m := sendOctober(in, server)
	file := m.Attachments[0]
	expectText(t, m.Header["Subject"]+file.Name+file.Type, "[dormouse management] r: Consumption in 2025-10", "r-2025-10.csv", "text/csv")
	expectText(t, m.Body, "From:      2025-10-01 00:00", "Europe/Berlin", "Nord %26 Süd")
	if expectText(t, string(file.Content), "'=Mühlenweg 3", ",4711,"); bytes.Contains(file.Content, []byte("elsewhere")) {
		t.Errorf("the file has a device of another group:\n%s", file.Content)
	}

	in.call(http.StatusOK, http.MethodPut, mail.ReportsPath+"/r", `{"format":"xlsx"}`)
	_, m = sendOctober(in, server)
	expectText(t, unzip(t, m.Attachments[0].Content), "=Mühlenweg 3", "<v>4711</v>")

	for rule, warning := range map[string]string{"no-attachments": "554 5.7.1", "small": "up to 2000 bytes"} {
		server.writeFile(rule, "")
		sent, m := sendOctober(in, server)
		expectText(t, sent.Warning, warning, "with a link instead")
		expectText(t, unzip(t, []byte(in.followLink(m))), "<v>4711</v>")
		must(t, os.Remove(filepath.Join(server.dir, rule)))
	}

	const query = `{"query":"series=W.use&unit=l&kind=total&%s"}`
	for _, missing := range []string{"source=999999", "by=group&parent=999999"} {
		expectText(t, in.call(422, http.MethodPut, mail.ReportsPath+"/r", fmt.Sprintf(query, missing)), "999999")
	}
	in.call(http.StatusOK, http.MethodPut, mail.ReportsPath+"/r", fmt.Sprintf(query, "source="+north))
	in.call(http.StatusOK, http.MethodPut, mail.ReportsPath+"/r", fmt.Sprintf(query, `q=-group:\"Nord %26 Süd\"`))

	in.call(http.StatusNoContent, http.MethodDelete, "/inventory/managedObjects/"+group+"?cascade=false", "")
	in.call(http.StatusOK, http.MethodPut, mail.ReportsPath+"/r", `{"paused":false}`)
	in.awaitReport(`Süd\" has been removed`)
	server.await(4)
}

func TestReceiptSeparatesRejectedFromDeferredRecipients(t *testing.T) {
	t.Parallel()
	message := StartSMTP(t, "tls").Settings
	server := &mail.Server{
		Address: message.Server, TLS: message.TLS, CAFile: message.CAFile, User: message.User, PasswordFile: message.PasswordFile,
		From: message.From, Domains: mail.Domains{"example.com"},
	}
	to := []string{"a@example.com", "gone@example.com", "later@example.com", "b@example.org"}
	receipt, err := server.Send(t.Context(), to, &mail.Message{Subject: "Report", Body: "Text"})
	must(t, err)
	expectText(t, receipt.Rejected, "gone@example.com: 550", "b@example.org")
	if strings.Contains(receipt.Rejected, "later@") || strings.Join(receipt.Deferred, ",") != "later@example.com" {
		t.Errorf("the receipt is %+v", receipt)
	}
}

// unzip returns the contents of all files in an Excel workbook.
func unzip(t *testing.T, workbook []byte) string {
	t.Helper()
	archive, err := zip.NewReader(bytes.NewReader(workbook), int64(len(workbook)))
	must(t, err)
	var all strings.Builder
	for _, f := range archive.File {
		content, err := f.Open()
		must(t, err)
		_, err = io.Copy(&all, content)
		must(t, err)
	}
	return all.String()
}

func TestAlarmReportByMail(t *testing.T) {
	t.Parallel()
	server := StartSMTP(t, "tls")
	in := install(t, 1, server.Settings)
	in.keepOldData()
	north, group := in.addMeter("n1", "North")
	south, _ := in.addMeter("s1", "South")
	for _, a := range []struct{ device, name, severity, times string }{
		{north, "in-first", "MAJOR", "2025-09-30T22:00:00Z"},
		{north, "in-repeating", "MAJOR", "2025-10-28T12:00:00Z 2025-11-03T12:00:00Z"},
		{north, "out-before", "MAJOR", "2025-09-30T21:59:59Z"},
		{north, "out-after", "MAJOR", "2025-10-31T23:00:00Z"},
		{north, "out-minor", "MINOR", "2025-10-10T12:00:00Z"},
		{south, "out-south", "MAJOR", "2025-10-10T12:00:00Z"},
	} {
		for time := range strings.FieldsSeq(a.times) {
			in.create("/alarm/alarms", fmt.Sprintf(`{"source":{"id":%q},"type":%q,"text":"Leak","severity":%q,"time":%q}`,
				a.device, a.name, a.severity, time))
		}
	}
	in.create(mail.ReportsPath, `{"name":"r","type":"alarms","query":"severity=major&group=`+group+`","timeZone":"Europe/Berlin",`+
		`"format":"csv","paused":true,"to":["a@example.com","gone@example.com"]}`)
	sent, m := sendOctober(in, server)
	expectText(t, sent.Warning, "gone@example.com: 550")
	if table := string(m.Attachments[0].Content); strings.Count(table, ",in-") != 2 || strings.Contains(table, "out-") {
		t.Errorf("the alarms are\n%s", table)
	}
	server.writeFile("no-attachments", "")
	_, m = sendOctober(in, server)
	expectText(t, in.followLink(m), "in-first", "in-repeating")
	must(t, os.Remove(filepath.Join(server.dir, "no-attachments")))

	server.Stop()
	expectText(t, in.call(http.StatusServiceUnavailable, http.MethodPost, mail.ReportsPath+"/r/send", ""), "cannot be reached")
	in.call(http.StatusOK, http.MethodPut, mail.ReportsPath+"/r", `{"paused":false}`)
	in.awaitReport(`"state":"failing"`)
	server.Start()
	in.call(http.StatusOK, http.MethodPut, mail.ReportsPath+"/r", `{"to":["a@example.com"]}`)
	in.awaitReport(`"lastPeriod"`)
	scheduled := server.Mails()[2]
	if !regexp.MustCompile(`^<report\.\w+\.\d{4}-\d\d@example\.com>$`).MatchString(scheduled.Header["Message-ID"]) || len(scheduled.Defects) > 0 {
		t.Errorf("the scheduled email is %+v", scheduled)
	}

	in.call(http.StatusNoContent, http.MethodDelete, "/inventory/managedObjects/"+group+"?cascade=false", "")
	expectText(t, in.call(422, http.MethodPost, mail.ReportsPath+"/r/send", ""), `North\" has been removed`)
}
