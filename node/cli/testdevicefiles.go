package cli

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"dormouse/codec/trace"
	"dormouse/node/cli/devicecheck"
)

// reportFiles implements the flags --junit and --pcap of `dormouse test-device`.
type reportFiles struct {
	junit, pcap string

	capture   devicecheck.Capture
	unfetched int // the number of exchanges that the test cases have made since the capture was last fetched
}

func (r *reportFiles) flags(f *flagSet) {
	f.StringVar(&r.junit, "junit", "", "write the report to this `FILE` as JUnit XML, with the messages of each failed test case")
	f.StringVar(&r.pcap, "pcap", "", "write the device's messages to this `FILE` as a pcapng capture, decrypted and without keys")
}

// create empties the files. A wrong path is thus noticed before the test, and a run that is killed leaves no report
// of an earlier run behind. The arguments are the files that the command reads.
func (r *reportFiles) create(inputs ...string) error {
	outputs := slices.DeleteFunc([]string{r.junit, r.pcap}, func(name string) bool { return name == "" })
	for i, name := range outputs {
		if name == "-" {
			return wrong("--junit and --pcap need the name of a file, because the results are printed to standard output")
		}
		others := slices.Concat(inputs, outputs[:i])
		if slices.ContainsFunc(others, func(other string) bool { return isSameFile(name, other) }) {
			return wrong("the file %s is given twice: --junit and --pcap each need a file of their own", shown(name))
		}
	}
	for _, name := range outputs {
		err := writeReportFile(name, nil)
		if err != nil {
			return err
		}
	}
	return nil
}

func isSameFile(a, b string) bool {
	first, errFirst := os.Stat(a)
	second, errSecond := os.Stat(b)
	if errFirst != nil || errSecond != nil {
		return filepath.Clean(a) == filepath.Clean(b)
	}
	return os.SameFile(first, second)
}

func writeReportFile(name string, content []byte) error {
	err := os.WriteFile(name, content, 0o666)
	if err != nil {
		return fmt.Errorf("cannot write the output file: %w", err)
	}
	return nil
}

// fetchCapture adds the messages that the server has recorded to the capture, if the user has asked for one.
func (r *reportFiles) fetchCapture(d *testedDevice) error {
	if r.pcap == "" {
		return nil
	}
	var export bytes.Buffer
	err := d.api.copy(d.messagesPath()+".pcapng", &export)
	if statusOf(err) == http.StatusNotFound {
		return nil // nothing has been recorded yet
	}
	if err != nil {
		return fmt.Errorf("cannot export the messages for --pcap: %w", err)
	}
	r.unfetched = 0
	return r.capture.Add(export.Bytes())
}

// keepUp is called after each test case with the number of its exchanges. It fetches the capture long before the
// server discards its oldest messages, but not after every case, because each export is an entry in the audit log.
func (r *reportFiles) keepUp(d *testedDevice, exchanges int) {
	r.unfetched += exchanges
	if r.unfetched >= trace.Kept/5 {
		_ = r.fetchCapture(d) // the next call tries again, and the fetch at the end of the run reports its error
	}
}

// write fills the files that the user has asked for.
func (r *reportFiles) write(inv *invocation, report *devicecheck.Report) error {
	var junitErr, pcapErr error
	if r.junit != "" {
		junitErr = writeReportFile(r.junit, report.JUnit())
	}
	if r.pcap != "" {
		pcapErr = writeReportFile(r.pcap, r.capture.File(report.Endpoint))
	}
	if r.capture.HasGap() {
		_ = inv.say("dormouse: warning: some messages may be missing from %s, because the server keeps only the last %d exchanges in memory",
			shown(r.pcap), trace.Kept)
	}
	return errors.Join(junitErr, pcapErr)
}
