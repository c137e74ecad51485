package devicecheck

import (
	"encoding/xml"
	"fmt"
	"strings"
	"time"
)

// The types in this file follow the JUnit XML format of Apache Ant, which CI systems read.

type junitSuites struct {
	XMLName xml.Name `xml:"testsuites"`
	junitCounts
	Suite junitSuite `xml:"testsuite"`
}

type junitCounts struct {
	Tests    int    `xml:"tests,attr"`
	Failures int    `xml:"failures,attr"`
	Errors   int    `xml:"errors,attr"`
	Time     string `xml:"time,attr"`
}

type junitSuite struct {
	Name string `xml:"name,attr"`
	junitCounts
	Skipped    int             `xml:"skipped,attr"`
	Timestamp  string          `xml:"timestamp,attr"`
	Properties []junitProperty `xml:"properties>property"`
	Cases      []junitCase     `xml:"testcase"`
}

type junitProperty struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

type junitCase struct {
	Class   string        `xml:"classname,attr"`
	Name    string        `xml:"name,attr"`
	Time    string        `xml:"time,attr"`
	Failure *junitFinding `xml:"failure"`
	Error   *junitFinding `xml:"error"`
	Skipped *junitFinding `xml:"skipped"`
}

// junitFinding says why a case did not pass. Its Text must be printable, because CDATA cannot escape a character.
type junitFinding struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",cdata"`
}

// JUnit returns the report as JUnit XML. A run that ended early gets an additional case with an error, so that the
// file shows a problem whenever the run was not successful.
func (r *Report) JUnit() []byte {
	suite := junitSuite{
		Name: r.Endpoint, Timestamp: r.Started.Format("2006-01-02T15:04:05"),
		Properties: []junitProperty{{"lwm2mVersion", r.Version}, {"manufacturer", r.Manufacturer}, {"model", r.Model}, {"firmware", r.Firmware}},
	}
	var total time.Duration
	for _, result := range r.Results {
		c := junitCase{Class: r.Endpoint, Name: fmt.Sprintf("%d %s", result.Case, result.Title), Time: junitTime(result.Duration)}
		switch {
		case result.Outcome == Failed || len(result.NotUndone) > 0:
			c.Failure = junitFailure(result)
			suite.Failures++
		case result.Outcome == Skipped:
			c.Skipped = &junitFinding{Message: result.Reason}
			suite.Skipped++
		}
		suite.Cases = append(suite.Cases, c)
		total += result.Duration
	}
	if r.Aborted != "" {
		suite.Cases = append(suite.Cases, junitCase{Class: r.Endpoint, Name: "Test run", Time: junitTime(0), Error: junitError(r.Aborted)})
		suite.Errors++
	}
	suite.Tests = len(suite.Cases)
	suite.Time = junitTime(total)
	text, _ := xml.MarshalIndent(junitSuites{junitCounts: suite.junitCounts, Suite: suite}, "", "  ") // these types always encode
	return []byte(xml.Header + string(text) + "\n")
}

// junitFailure describes a case that has failed or has left a change on the device, with all of its messages.
func junitFailure(r Result) *junitFinding {
	var p page
	p.result(r, true)
	for _, what := range r.NotUndone {
		p.line("NOT UNDONE: before case %d, %s", r.Case, what)
	}
	message := "a change to the device could not be undone"
	if r.Outcome == Failed {
		message = fmt.Sprintf("%s: expected %s, got %s", r.Step, r.Expected, r.Got)
	}
	return &junitFinding{Message: printable(message), Text: p.String()}
}

func junitError(reason string) *junitFinding {
	lines := strings.Split(reason, "\n")
	var p page
	for _, line := range lines {
		p.line("%s", line)
	}
	return &junitFinding{Message: printable(lines[0]), Text: p.String()}
}

func junitTime(d time.Duration) string { return fmt.Sprintf("%.3f", d.Seconds()) }
