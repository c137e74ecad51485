package app_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/node/app/apptest"
)

// snapshot holds what a release answered the tenant acme, to compare later answers with.
type snapshot struct {
	t       *testing.T
	paths   []string
	answers map[string]any
	origin  string   // of the node that answered: links have it
	ignored []string // names of members that are not compared
}

// watch adds resources to those that are compared.
func (s *snapshot) watch(paths ...string) { s.paths = append(s.paths, paths...) }

// record reads all resources.
func (s *snapshot) record(m *mate) {
	s.answers, s.origin = map[string]any{}, m.api.Base
	for _, path := range s.paths {
		check(s.t, apptest.Eventually(func() (err error) {
			s.answers[path], err = s.read(m, path)
			return err
		}))
		if members, ok := s.answers[path].(map[string]any); ok && members["statistics"] != nil {
			for name, member := range members {
				if list, ok := member.([]any); ok && len(list) == 0 {
					s.t.Errorf("%s has no %s, so nothing would be compared", path, name)
				}
			}
		}
	}
}

// compare checks that the nodes answer as the release did.
func (s *snapshot) compare(when string, mates ...*mate) {
	s.t.Helper()
	for _, m := range mates {
		for _, path := range s.paths {
			if got, err := s.read(m, path); err != nil {
				s.t.Errorf("%s: %s: %v", when, m.name, err)
			} else if found := s.differences("", s.answers[path], got); len(found) > 0 {
				s.t.Errorf("%s: %s: %s has %d differences:\n%s", when, m.name, path, len(found), strings.Join(found[:min(len(found), 5)], "\n"))
			}
		}
	}
}

// rewordings puts today's words into the sentences that a node writes for people at the time of a request.
var rewordings = strings.NewReplacer(
	"has never come", "has never connected",
	"The device downloads", "The device is downloading",
	"Not begun.", "Not started yet.",
	"passed the watch, which proves too little: a person must open the next wave.",
	"passed the monitoring period, which is not enough to continue automatically. Open the next wave manually.",
)

// read returns an answer as JSON values, or else as a text. A list comes whole.
func (s *snapshot) read(m *mate, path string) (any, error) {
	api := tenantAt(s.t, m, "acme").api
	body, err := readSettled(api, path)
	if err == nil && bytes.Contains(body, []byte(`"statistics"`)) {
		list, query, _ := strings.Cut(path, "?")
		body, err = readSettled(api, list+"?pageSize=2000&"+query)
	}
	body = bytes.ReplaceAll(body, []byte(m.api.Base), []byte(s.origin))
	body = []byte(rewordings.Replace(string(body)))
	// Release 0.2.0 does not say that the operation of an absent device waits for a paused campaign.
	body = bytes.ReplaceAll(body, []byte(`"CAMPAIGN","text":"The campaign is paused. The device has never`), []byte(`"NEVER_SEEN","text":"The device has never`))
	body = bytes.ReplaceAll(body, []byte("The campaign is paused. The device has never"), []byte("The device has never"))
	var answer any
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if decoder.Decode(&answer) != nil {
		return strings.TrimPrefix(string(body), "\ufeff"), err // the second release's CSV has no byte order mark
	}
	return answer, err
}

// readSettled gets a resource. It repeats the request only for 503, which a change of
// leaders may cause.
func readSettled(api *apptest.API, path string) (body []byte, err error) {
	_ = apptest.Eventually(func() error { // its last error is err
		var r apptest.Reply
		r, err = api.Expect(http.StatusOK, http.MethodGet, path, "")
		if body = r.Body; r.Status == http.StatusServiceUnavailable {
			return err
		}
		return nil
	})
	return body, err
}

// lastMessage is that of a device's managed object, else "". A device whose update waits is asked
// again after a minute, and answers.
func lastMessage(object map[string]any) string {
	availability, _ := object["c8y_Availability"].(map[string]any)
	at, _ := availability["lastMessage"].(string)
	return at
}

// isPutOff reports the end of a lifetime that an outage has moved. A slow change of leaders is one, and so
// is the time between a backup and its restore.
func isPutOff(want, got any) bool {
	before, err := time.Parse(time.RFC3339, fmt.Sprint(want))
	after, _ := time.Parse(time.RFC3339, fmt.Sprint(got)) // the zero time is not later
	return err == nil && after.After(before) && after.Sub(before) < time.Hour
}

// differences lists where got does not have what want has. An object may have more members.
func (s *snapshot) differences(at string, want, got any) (found []string) {
	switch want := want.(type) {
	case map[string]any:
		if got, ok := got.(map[string]any); ok {
			spoke := lastMessage(want) != "" && lastMessage(got) > lastMessage(want)
			for name, member := range want {
				moved := spoke && (name == "lastUpdated" || name == "c8y_Availability") || name == "expires" && isPutOff(member, got[name])
				// A device that is heard after a restart of the nodes has its quiet observations renewed.
				renewed := name == "since" && strings.Contains(at, ".observations[") && isPutOff(member, got[name])
				if !moved && !renewed && !slices.Contains(s.ignored, name) {
					found = append(found, s.differences(at+"."+name, member, got[name])...)
				}
			}
			return found
		}
	case []any:
		if roles, ok := got.([]any); ok && strings.HasSuffix(at, ".roles.references") && !slices.ContainsFunc(want, isNewRole) {
			got = slices.DeleteFunc(roles, isNewRole)
		}
		if names, ok := got.([]any); ok && strings.HasSuffix(at, ".c8y_SupportedOperations") { // a later release may append some
			got = names[:min(len(names), len(want))]
		}
		if got, ok := got.([]any); ok && len(got) == len(want) {
			for i := range want {
				found = append(found, s.differences(fmt.Sprintf("%s[%d]", at, i), want[i], got[i])...)
			}
			return found
		} else if ok {
			return []string{fmt.Sprintf("%s has %d items, not %d", at, len(got), len(want))}
		}
	default:
		if want == got {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s is %.200s, not %.200s", at, fmt.Sprint(got), fmt.Sprint(want))}
}

// isNewRole recognizes the role of the platform that administrators have from release 0.2.0 on.
func isNewRole(reference any) bool {
	return strings.Contains(fmt.Sprint(reference), "ROLE_NOTIFICATION_2_ADMIN")
}
