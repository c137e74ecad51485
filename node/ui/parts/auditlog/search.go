package auditlog

import (
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	// maxNameWords limits the words of a search that are tried as the name of a device.
	maxNameWords = 5
	// maxNamedDevices limits the devices whose entries a search finds by their current name.
	maxNamedDevices = 10
)

// sentenceWords are the words that usually surround the name of a device in a sentence.
var sentenceWords = strings.Fields("the a of for from to device key added created changed deleted removed replaced suspended resumed")

// A Search selects the entries that have all of its words in their sentence or in their stored fields. It makes no
// request for an entry, so it can scan the whole log.
type Search struct {
	vocabulary Vocabulary
	tenant     string
	words      []string          // in lower case
	names      map[string]string // by ID: the groups, and the devices that the words name
}

// NewSearch returns the search for what the user has typed. Without words, it selects every entry.
func NewSearch(v *web.Visit, all Vocabulary, typed string) *Search {
	s := &Search{vocabulary: all, tenant: v.User.Tenant, words: searchWords(typed), names: map[string]string{}}
	if len(s.words) > 0 {
		s.loadNames(v)
	}
	return s
}

func searchWords(typed string) (list []string) {
	for _, word := range strings.Fields(strings.ToLower(typed)) {
		list = append(list, strings.TrimRight(word, ",:;"))
	}
	return list
}

// loadNames reads the names that entries lack, because they identify an object only by its ID. If that fails, the
// search still finds the entries that have the name.
func (s *Search) loadNames(v *web.Visit) {
	groups, _ := web.LoadGroups(v, "")
	for _, group := range groups {
		s.names[group.ID] = "group " + group.Name
	}
	name := slices.DeleteFunc(slices.Clone(s.words), func(word string) bool { return slices.Contains(sentenceWords, word) })
	// In a sentence, the name comes last, so leading words are dropped until a device matches.
	for first := max(0, len(name)-maxNameWords); first < len(name); first++ {
		found, err := fleetview.FindDevices(v, strings.Join(name[first:], " "), "", maxNamedDevices)
		if err != nil || len(found.Unknown) > 0 || len(found.Devices) == 0 {
			continue
		}
		for _, d := range found.Devices {
			s.names[d.ID] = "device " + strings.Join(name[first:], " ")
		}
		return
	}
}

// Matches reports whether the search selects an entry.
func (s *Search) Matches(r *Record) bool {
	if len(s.words) == 0 {
		return true
	}
	var object platform.ManagedObjectJSON
	if r.Source.ID != "" && r.Value("type") == "" && !strings.HasPrefix(s.names[r.Source.ID], "group ") {
		object.Endpoint = r.Source.ID // an object that the entry does not describe is most likely a device
	}
	line := r.sentence(s.vocabulary, s.tenant, &object)
	parts := []string{line.Who, line.Did, line.What, line.Detail, line.From, r.User, r.Activity, r.Text, s.names[r.Source.ID]}
	for _, c := range r.Changes {
		parts = append(parts, c.Attribute, words.FormatJSON(c.Before), words.FormatJSON(c.After))
	}
	text := strings.Join(parts, " ")
	text = strings.ToLower(objectID.ReplaceAllStringFunc(text, func(id string) string { return id + " " + s.names[id] }))
	return !slices.ContainsFunc(s.words, func(word string) bool { return !strings.Contains(text, word) })
}
