package wire

import (
	"errors"
	"slices"
	"testing"

	"dormouse/codec/ids"
)

// sortedKeys is a Scanner whose scan ends with the error err.
type sortedKeys struct {
	keys []string
	err  error
}

func (s sortedKeys) Scan(_ ids.Shard, _ Class, from, to []byte, _ bool, f func(key, value []byte) bool) error {
	for _, key := range s.keys {
		if key >= string(from) && (len(to) == 0 || key < string(to)) && !f([]byte(key), nil) {
			break
		}
	}
	return s.err
}

func TestEachRecordVisitsAPrefixUntilAnError(t *testing.T) {
	errVisit, errScan := errors.New("visit"), errors.New("scan")
	for _, c := range []struct {
		prefix, failsAt string
		ofScan, want    error
		visited         []string
	}{
		{prefix: "", visited: []string{"a", "b1", "b2", "c"}},
		{prefix: "b", visited: []string{"b1", "b2"}},
		{prefix: "b", failsAt: "b1", want: errVisit, visited: []string{"b1"}},
		{prefix: "c", ofScan: errScan, want: errScan, visited: []string{"c"}},
	} {
		var visited []string
		err := EachRecord(sortedKeys{[]string{"a", "b1", "b2", "c"}, c.ofScan}, 0, ClassMeta, []byte(c.prefix), func(key, _ []byte) error {
			visited = append(visited, string(key))
			if string(key) == c.failsAt {
				return errVisit
			}
			return nil
		})
		if !errors.Is(err, c.want) || !slices.Equal(visited, c.visited) {
			t.Errorf("%+v: visited %v with the error %v", c, visited, err)
		}
	}
}
