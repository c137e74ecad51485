package cli

import (
	"crypto/rand"
	"encoding/base32"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// people is one run of a command: its process, its parsed command line and its connection to a node.
type people struct {
	System
	api           *nodeAPI
	needsAPI      bool     // api is opened before a verb runs
	apiURL, login string   // the values of --api and --user
	confirmed     []string // the values of --confirm
	arguments     []string
	flags         *flagSet
	tenant        string // the value of --tenant; see tenantID
	json          bool   // the value of --json
	generate      bool
	yes           bool // the value of --yes

	warned []string // see printWarnings
}

// generateFlag declares --generate. what names the secret that it makes.
func (p *people) generateFlag(f *flagSet, what string) {
	f.BoolVar(&p.generate, "generate", false, "generate a random "+what+", and print it once")
}

// ask sends v as JSON, nil for no body, and reads the answer into to, nil for none.
func (p *people) ask(method, path string, v, to any) error {
	var body []byte
	var err error
	if v != nil {
		if body, err = json.Marshal(v); err != nil {
			return fmt.Errorf("cannot encode the API request as JSON: %w", err)
		}
	}
	answer, err := p.api.do(method, path, body)
	if err != nil || to == nil {
		return err
	}
	if err := json.Unmarshal(answer, to); err != nil {
		return fmt.Errorf("cannot read the server's response: %w", err)
	}
	return nil
}

// askAndSay sends a request whose response is of no interest. If it succeeds, a message is printed.
func (p *people) askAndSay(method, path string, body any, format string, args ...any) error {
	if err := p.ask(method, path, body, nil); err != nil {
		return err
	}
	return p.say(format, args...)
}

// deleteAndSay is askAndSay for a DELETE request.
func (p *people) deleteAndSay(path, format string, args ...any) error {
	return p.askAndSay(http.MethodDelete, path, nil, format, args...)
}

// fetch sends a GET request with a query, and decodes the response into result.
func (p *people) fetch(path string, query url.Values, result any) error {
	return p.ask(http.MethodGet, path+"?"+query.Encode(), nil, result)
}

// printTable prints a list of which each item is a row, or with --json an element of an array.
func printTable[T any](p *people, path, list, head string, most int, row func(T) []string) error {
	return filteredTable(p, path, nil, list, head, most, row)
}

// filteredTable is table for a list with parameters.
func filteredTable[T any](p *people, path string, query url.Values, list, head string, most int, row func(T) []string) error {
	if p.json {
		return printJSONArray(p.Out, listed[json.RawMessage](p.api, path, query, list, most))
	}
	out := columns{out: p.Out}
	err := out.row(strings.Split(head, "\t")...)
	for item, failed := range listed[T](p.api, path, query, list, most) {
		if err = errors.Join(err, failed); err != nil {
			break
		}
		err = out.row(row(item)...)
	}
	return out.end(err)
}

// all is as many as a list has.
const all = 1 << 30

// password is one that is made, or the first line of the input: not an argument, which
// would stand in the list of processes.
func (p *people) password() (string, error) {
	if p.generate {
		raw := make([]byte, max(15, (p.minPasswordLength()+7)/8*5)) // five bytes make eight characters
		rand.Read(raw)                                              // never fails (crypto/rand)
		return base32.StdEncoding.EncodeToString(raw), nil
	}
	return p.newPassword()
}

// told prints a password that was made, once it is in force.
func (p *people) told(password string) {
	if p.generate {
		fmt.Fprintln(p.Out, password)
	}
}

func (p *people) say(format string, args ...any) error {
	fmt.Fprintf(p.Err, format+"\n", args...)
	return nil
}
