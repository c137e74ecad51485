package endpoint

import (
	"reflect"
	"testing"

	"dormouse/codec/link"
)

// TestListCache: a list out of the cache is what the parser says, also after a profile was
// merged into the list of another device.
func TestListCache(t *testing.T) {
	profile := link.ObjectList{Objects: []link.Object{{Path: path(t, "/1/0")}}}
	const plain, rooted = "</>;ct=110,</3/0>,</4/0>", "</lw/3/0>"
	var cache listCache
	for _, c := range []struct{ body, root string }{
		{plain, ""}, {plain, ""}, {"</3", ""}, {"</3", ""}, {rooted, "/lw"}, {rooted, ""}, {plain, ""},
	} {
		got, err := cache.parse([]byte(c.body), c.root)
		want, wantErr := link.ParseUpdate([]byte(c.body), c.root)
		if !reflect.DeepEqual(got, want) || (err == nil) != (wantErr == nil) {
			t.Errorf("%+v: %+v, %v; want %+v, %v", c, got, err, want, wantErr)
		}
		mergeLists(got, profile)
	}
}
