package endpoint

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// The objects of the simulated device that have a state: firmware, and the settings of meterProfile.

// newResources returns their values as JSON. The device takes a push, a pull, or both.
func newResources(delivery int) map[string]string {
	return map[string]string{"1/0/2": "5", "1/0/3": "90", "3/0/3": `"1.0"`, "5/0/3": "0", "5/0/5": "0", "5/0/9": fmt.Sprint(delivery)}
}

// records returns those at and below a path in SenML.
func (s *simulated) records(path string) (list []string) {
	for _, name := range slices.Sorted(maps.Keys(s.resources)) {
		if v := s.resources[name]; strings.HasPrefix(name+"/", path+"/") {
			list = append(list, fmt.Sprintf(`{"n":"/%s",%s:%s}`, name, map[bool]string{false: `"v"`, true: `"vs"`}[v[0] == '"'], v))
		}
	}
	return list
}

var writtenNumber = regexp.MustCompile(`(?:^|"v":)(\d+)(?:}]|$)`)

// write ignores a value in a format other than text and SenML JSON.
func (s *simulated) write(path string, body []byte) {
	switch number := writtenNumber.FindSubmatch(body); {
	case path == "5/0/0" && len(body) > 1:
		s.setFirmware("2", "0")
	case path == "5/0/1" && strings.Contains(string(body), "://"):
		s.setFirmware("1", "0")
	case path == "5/0/0", path == "5/0/1":
		s.setFirmware("0", "0")
	case number != nil && s.resources[path] != "":
		s.resources[path] = string(number[1])
	}
}

func (s *simulated) setFirmware(state, result string) {
	s.resources["5/0/3"], s.resources["5/0/5"] = state, result
}

// goOnWithFirmware ends a download or an installation. Some of them fail.
func (s *simulated) goOnWithFirmware() (restarted bool) {
	switch state, fails := s.resources["5/0/3"], s.chance(20); {
	case state == "1" && fails:
		s.setFirmware("0", "4")
	case state == "1":
		s.setFirmware("2", "0")
	case state == "3" && fails:
		s.setFirmware("0", "8")
	case state == "3":
		s.setFirmware("0", "1")
		s.resources["3/0/3"] = `"` + s.offered + `"`
		s.restart()
		return true
	}
	return false
}
