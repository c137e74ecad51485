package shards

import (
	"fmt"
	"reflect"
	"testing"
)

func TestLineageBytes(t *testing.T) {
	l := &lineage{applied: mark{300, 7}, leader: epoch{20, 7, 0xb}, history: history{{12, 6, 0xa}}}
	b := l.append(nil)
	back, err := parseLineage(b)
	if got := fmt.Sprintf("%x", b); got != "ac0207"+"1407000000000000000b"+"0c06000000000000000a" || err != nil || !reflect.DeepEqual(back, l) {
		t.Errorf("%s is read as %v, %v", got, back, err)
	}
	for length := range len(b) {
		_, err := parseLineage(b[:length])
		if (err == nil) != (length == 13) { // the history may be empty
			t.Errorf("%d bytes: %v", length, err)
		}
	}
}

func TestConflictsOfLineages(t *testing.T) {
	own, applied := history{{12, 6, 0xa}, {21, 7, 0xb}}, mark{30, 7}
	for name, c := range map[string]struct {
		other lineage
		want  bool
	}{
		"lagging":                           {lineage{applied: mark{15, 6}, history: own[:1]}, false},
		"ahead":                             {lineage{applied: mark{50, 8}, history: append(own[:2:2], epoch{32, 8, 0xc})}, false},
		"before the record of its epoch":    {lineage{applied: mark{21, 7}, history: own[:1]}, false},
		"a follower that lacks an entry":    {lineage{applied: mark{50, 8}, history: append(own[:2:2], epoch{30, 8, 0xc})}, true},
		"just copied":                       {lineage{applied: mark{50, 8}}, false},
		"a deposed leader":                  {lineage{applied: mark{15, 6}, leader: epoch{11, 6, 0xa}, history: own[:1]}, false},
		"a new leader":                      {lineage{applied: mark{25, 7}, leader: epoch{31, 8, 0xc}, history: own}, false},
		"a new leader that lacks an entry":  {lineage{applied: mark{25, 7}, leader: epoch{30, 8, 0xc}, history: own}, true},
		"a second leader of the term":       {lineage{applied: mark{15, 6}, leader: epoch{20, 7, 0xc}, history: own[:1]}, true},
		"an epoch that has gone on instead": {lineage{applied: mark{25, 6}, history: own[:1]}, true},
	} {
		if got := c.other.conflictsWith(own, applied); got != c.want {
			t.Errorf("%s: the conflict is %v", name, got)
		}
	}
}
