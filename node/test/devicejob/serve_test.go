package devicejob

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"dormouse/bench/device"
	"dormouse/bench/device/secure"
	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/suite"
)

func TestCorrectDevicePasses(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	program := servertest.Build(t)
	certificateFlags, withCertificate := makeCertificates(t)
	for name, c := range map[string]struct {
		flags    []string
		security *device.Security
		summary  string
	}{
		"unencrypted":    {nil, nil, "5 passed, 0 failed, 1 skipped"},
		"pre-shared key": {[]string{"--psk", endpoint}, withKey(key), "6 passed, 0 failed, 0 skipped"},
		"certificate":    {certificateFlags, withCertificate, "5 passed, 0 failed, 1 skipped"},
	} {
		t.Run(name, func(t *testing.T) {
			j := startJob(t, program, append(c.flags, "--case", "101,221,235,401")...)
			j.connect("", c.security)
			printed := j.finish(0)
			r := j.report()
			if !strings.Contains(printed, c.summary) || r.Tests != 6 || r.Failures+r.Errors != 0 {
				t.Errorf("want %s:\n%s\n%s", c.summary, printed, j.read("report.xml"))
			}
		})
	}
}

// makeCertificates returns the flags and the device's side of a connection in which both sides verify a certificate.
func makeCertificates(t *testing.T) (flags []string, _ *device.Security) {
	authority, err := secure.NewAuthority()
	check(t, err)
	server, err := authority.Issue("server")
	check(t, err)
	serverKey, err := x509.MarshalPKCS8PrivateKey(server.Key)
	check(t, err)
	for flag, block := range map[string]pem.Block{
		"--ca":                 {Type: "CERTIFICATE", Bytes: authority.Certificate.Raw},
		"--server-certificate": {Type: "CERTIFICATE", Bytes: server.Chain[0]},
		"--server-key":         {Type: "PRIVATE KEY", Bytes: serverKey},
	} {
		file := filepath.Join(t.TempDir(), "file.pem")
		check(t, os.WriteFile(file, pem.EncodeToMemory(&block), 0o600))
		flags = append(flags, flag, file)
	}
	trust := secure.Trust{Anchors: []*x509.Certificate{authority.Certificate}}
	return flags, &device.Security{Certificates: &secure.Certificates{Authority: authority, Trust: trust}}
}

// Each job runs only the case that finds the fault, with the cases on which that depends. Package devicecheck shows on
// a simulated clock that no other case fails.
func TestEachFaultFailsTheJob(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	program := servertest.Build(t)
	finders := map[device.Fault]string{
		device.ListsSecurity: "101", device.SilentLifetime: "102", device.IgnoresDisable: "103", device.IgnoresTrigger: "104",
		device.IgnoresAccept: "201", device.TruncatedTLV: "203", device.OpenSecurity: "221", device.MissingResource: "223",
		device.ForgetsWrites: "227", device.IgnoresReboot: "241", device.WritableReadOnly: "256", device.HidesAttributes: "260",
		device.IgnoresDepth: "264", device.IgnoresPmax: "301", device.StuckSequence: "301", device.IgnoresReset: "302",
		device.IgnoresCancel: "303", device.DeletableDevice: "685",
	}
	var jobs sync.WaitGroup // they mostly wait, so all run at once
	defer jobs.Wait()
	for _, fault := range device.Faults {
		jobs.Go(func() {
			t.Run(string(fault), func(t *testing.T) {
				j := startJob(t, program, "--psk", endpoint, "--write", "--reboot", "--timeout", "30s", "--case", finders[fault])
				j.connect(fault, withKey(key))
				j.finish(1)
				r := j.report()
				if r.Failures != 1 || r.Errors != 0 {
					t.Fatalf("want one failure:\n%s", j.read("report.xml"))
				}
				for _, c := range r.Cases {
					// On a machine that stalls, case 301 can fail in place of the cases that depend on it.
					isFinder := strings.HasPrefix(c.Name, finders[fault]) || strings.HasPrefix(c.Name, "301")
					if c.Failure != "" && (!isFinder || !strings.Contains(c.Failure, "    device  ")) {
						t.Errorf("want a failure of case %s with the device's messages:\n%s", finders[fault], c.Failure)
					}
				}
			})
		})
	}
}

func TestOtherProgramsReadTheFiles(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	j := startJob(t, servertest.Build(t), "--psk", endpoint, "--case", "101,203,701,108")
	j.connect(device.TruncatedTLV, withKey(key))
	j.finish(1)
	t.Run("junitparser", func(t *testing.T) {
		const script = `
import junitparser
for suite in junitparser.JUnitXml.fromfile("report.xml"):
    for case in suite:
        print(case.name.split()[0], *[type(result).__name__ for result in case.result])`
		got := j.runTool(t, "python3-junitparser", []string{"/usr/bin/python3", "-c", "import junitparser"}, "-c", script)
		if want := "101\n203 Failure\n701\n108 Skipped\n"; got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	})
	t.Run("tshark", func(t *testing.T) {
		got := j.runTool(t, "tshark", []string{"tshark", "--version"}, "-r", "capture.pcapng", "-Y", "coap", "-T", "fields", "-e", "_ws.col.Info")
		if !strings.Contains(got, "2.01 Created") || !strings.Contains(got, "/4") {
			t.Errorf("the capture lacks the Register or the last Read:\n%s", got)
		}
	})
}

func TestJobWithoutAnExecutedCaseFails(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	program := servertest.Build(t)
	t.Run("all cases are skipped", func(t *testing.T) {
		j := startJob(t, program, "--case", "108,401")
		j.connect("", nil)
		j.finish(1)
		j.expectError("no test case could be executed")
	})
	t.Run("the device has another key", func(t *testing.T) {
		j := startJob(t, program, "--psk", endpoint, "--wait", "2s")
		j.connect("", withKey([]byte("another key")))
		j.finish(3)
		j.expectError("it has not registered after 2s")
	})
}

func TestSignalsLeaveNothingBehind(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	program := servertest.Build(t)
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGKILL} {
		t.Run(signal.String(), func(t *testing.T) {
			j := startJob(t, program, "--psk", endpoint)
			check(t, j.process.Process.Signal(signal))
			if signal == syscall.SIGKILL {
				j.finish(-1)
				return
			}
			j.finish(130)
			j.expectError("interrupted")
		})
	}
}

func TestOnlyTheDevicesPortIsOpen(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("listing the sockets of a process needs /proc")
	}
	j := startJob(t, servertest.Build(t), "--psk", endpoint)
	descriptors, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", j.process.Process.Pid))
	check(t, err)
	var open []string
	for _, descriptor := range descriptors {
		name, _ := os.Readlink(descriptor)
		open = append(open, name)
	}
	var addresses []string
	for _, protocol := range []string{"tcp", "tcp6", "udp", "udp6"} {
		table, _ := os.ReadFile("/proc/net/" + protocol) // a machine may lack IPv6
		for line := range strings.Lines(string(table)) {
			const localAddress, inode = 1, 9
			fields := strings.Fields(line)
			if slices.Contains(open, "socket:["+fields[inode]+"]") {
				addresses = append(addresses, protocol+" "+fields[localAddress])
			}
		}
	}
	addresses = slices.Compact(addresses) // several sockets may share the port
	if len(addresses) != 1 || !strings.HasPrefix(addresses[0], "udp ") {
		t.Errorf("the process has the sockets %v", addresses)
	}
	check(t, j.process.Process.Signal(syscall.SIGTERM))
	j.finish(130)
}
