package widthtest

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"text/template"
	"time"

	"dormouse/bench/api"
	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui"
)

var templateFunctions = template.FuncMap{
	"add": func(a, b int) int { return a + b },
	"mul": func(a, b int) int { return a * b },
	"div": func(a, b int) int { return a / b },
	"mod": func(a, b int) int { return a % b },
}

// expand fills in a template of jobs.yaml.
func (s *site) expand(text string) string {
	parsed, err := template.New("").Funcs(templateFunctions).Option("missingkey=error").Parse(text)
	check(s.b, err)
	var expanded strings.Builder
	check(s.b, parsed.Execute(&expanded, s.values))
	return expanded.String()
}

func (s *site) number(text string) int {
	n, err := strconv.Atoi(s.expand(text))
	check(s.b, err)
	return n
}

// commandUsage describes the processes that steps start.
type commandUsage struct {
	cpu time.Duration // of those that have ended
	pid atomic.Int64  // of the one that is running, or 0
}

// runAll runs steps that are not timed.
func (s *site) runAll(steps []step) error {
	for _, st := range steps {
		repetitions := []string{""}
		if st.ForEach {
			repetitions = s.values["ids"].([]string)
		}
		for _, id := range repetitions {
			s.values["each"] = id
			err := s.runChecked(st)
			if err != nil {
				return fmt.Errorf("%.80s: %w", st.Run, err)
			}
		}
	}
	return nil
}

func (s *site) runChecked(st step) error {
	deadline := time.Now().Add(*patience)
	for {
		output, err := s.run(s.expand(st.Run), s.expand(st.Input), st.Type, &commandUsage{})
		if err != nil {
			return err
		}
		err = s.verify(st, output)
		if err == nil || !st.Poll || time.Now().After(deadline) {
			return err
		}
		timing.Sleep(s.b.Context(), 50*time.Millisecond)
	}
}

// run carries out a command or a request, and returns its output.
func (s *site) run(line, input, contentType string, usage *commandUsage) ([]byte, error) {
	ctx, cancel := context.WithTimeout(s.b.Context(), *patience)
	defer cancel()
	first, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
	switch first {
	case "dormouse":
		return runCommand(ctx, rest, input, usage)
	case "FORM":
		return s.request(ctx, "POST", rest, input+"&proof="+url.QueryEscape(s.expand("{{.proof}}")), "application/x-www-form-urlencoded")
	}
	return s.request(ctx, first, rest, input, cmp.Or(contentType, "application/json"))
}

func runCommand(ctx context.Context, line, input string, usage *commandUsage) ([]byte, error) {
	words := csv.NewReader(strings.NewReader(line))
	words.Comma = ' '
	arguments, err := words.Read()
	if err != nil {
		return nil, err
	}
	// A large buffer that grows in memory would stall the simulated devices in this process.
	output, err := os.CreateTemp("", "output")
	if err != nil {
		return nil, err
	}
	defer os.Remove(output.Name())
	defer output.Close()
	var complaints bytes.Buffer
	command := exec.CommandContext(ctx, *program, arguments...)
	command.Stdin, command.Stdout, command.Stderr = strings.NewReader(input), output, &complaints
	err = command.Start()
	if err != nil {
		return nil, err
	}
	usage.pid.Store(int64(command.Process.Pid))
	err = command.Wait()
	usage.pid.Store(0)
	if err != nil {
		return nil, fmt.Errorf("%w: %.1000q", err, &complaints)
	}
	usage.cpu += command.ProcessState.UserTime() + command.ProcessState.SystemTime()
	return os.ReadFile(output.Name())
}

func (s *site) request(ctx context.Context, method, path, body, contentType string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, s.address+strings.Replace(path, "/~", agent, 1), strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", contentType)
	request.Header.Set(platform.ConfirmHeader, rollout.ExcludeMost)
	client := s.browser
	if !strings.HasPrefix(path, ui.Root) {
		client = http.DefaultClient
		request.Header.Set("Accept", "application/json, */*")
		api.Authorize(request)
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	output, err := io.ReadAll(response.Body)
	switch {
	case response.StatusCode/100 != 2:
		return nil, fmt.Errorf("%s: %.300q", response.Status, output)
	case response.Request.URL.Path == ui.Root+"signin":
		return nil, errors.New("the session has ended")
	}
	return output, err
}

// verify compares the output of a step with its expectation, and saves the values that later steps need.
func (s *site) verify(st step, output []byte) (err error) {
	if bytes.HasPrefix(output, []byte("PK\x03\x04")) {
		output, err = firstSheet(output)
		if err != nil {
			return err
		}
	}
	for name, pattern := range st.Save {
		match := regexp.MustCompile(pattern).FindSubmatch(output)
		if match == nil {
			return fmt.Errorf("nothing matches %s in %.300q", pattern, output)
		}
		s.values[name] = string(match[1])
	}
	if st.Count == "" {
		return nil
	}
	text := s.expand(st.Count)
	count := bytes.Count(output, []byte(text))
	if st.Want == "" && count == 0 {
		return fmt.Errorf("%q is missing in %.300q", text, output)
	}
	if st.Want != "" && count != s.number(st.Want) {
		return fmt.Errorf("%q occurs %d times instead of %d in %.300q", text, count, s.number(st.Want), output)
	}
	return nil
}

// firstSheet returns the XML of a workbook's first sheet.
func firstSheet(workbook []byte) ([]byte, error) {
	archive, err := zip.NewReader(bytes.NewReader(workbook), int64(len(workbook)))
	if err != nil {
		return nil, err
	}
	return fs.ReadFile(archive, "xl/worksheets/sheet1.xml")
}
