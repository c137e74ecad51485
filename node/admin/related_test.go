package admin_test

import (
	"strings"
	"testing"

	"dormouse/codec/platform"
)

// TestChildren: three bodies at one address, with the platform's types and without.
func TestChildren(t *testing.T) {
	w := newWorld(t)
	parent := w.object("parent")
	for _, kind := range []string{"childAssets", "childDevices", "childAdditions"} {
		a, b := w.object("a"), w.object("b")
		at := platform.ObjectsPath + "/" + parent + "/" + kind
		one := w.want(201, "POST", at, `{"managedObject":{"id":"`+a+`"}}`, "Content-Type: application/vnd.com.nsn.cumulocity.managedObjectReference+json")
		if self := member(t, one.body, "self"); self != w.url+at+"/"+a || !strings.Contains(one.body, `"name":"a"`) {
			t.Error(one.body)
		}
		many := w.want(201, "POST", at, `{"references":[{"managedObject":{"id":"`+a+`"}},{"managedObject":{"id":"`+b+`"}}]}`)
		if !strings.HasPrefix(many.body, `{"self":"`+w.url+at+`","references":[{"managedObject":{`) || strings.Count(many.body, `"name"`) != 2 {
			t.Error(many.body)
		}
		made := w.want(201, "POST", at, `{"name":"c"}`, "Content-Type: application/vnd.com.nsn.cumulocity.managedObject+json;charset=UTF-8;ver=0.9")
		c := member(t, made.body, "id")
		w.want(201, "POST", at, `{"name":"d"}`)
		page := w.page(at+"?withTotalElements=true&pageSize=3", platform.ReferencesList)
		if page.Statistics.TotalElements != 4 || len(page.Items) != 3 || page.Next == "" {
			t.Errorf("%+v", page)
		}

		// An object shows its children with their names, and its parents where they are asked for.
		if whole := w.want(200, "GET", platform.ObjectsPath+"/"+parent, "").body; !strings.Contains(whole, `{"managedObject":{"id":"`+c+`","name":"c"`) {
			t.Error(whole)
		}
		if without := w.want(200, "GET", platform.ObjectsPath+"/"+parent+"?withChildren=false", "").body; strings.Contains(without, c) {
			t.Error(without)
		}
		for query, want := range map[string]bool{"": false, "?withParents=true": true, "?withParents=true&skipChildrenNames=true": true} {
			if shown := w.want(200, "GET", platform.ObjectsPath+"/"+c+query, "").body; strings.Contains(shown, parent) != want || strings.Contains(shown, `"name":"parent"`) != (query == "?withParents=true") {
				t.Errorf("%q: %s", query, shown)
			}
		}
		up := strings.TrimPrefix(strings.ToLower(kind[5:len(kind)-1])+"Parents", "child")
		if page := w.page(platform.ObjectsPath+"/"+c+"/"+up, platform.ReferencesList); len(page.Items) != 1 {
			t.Errorf("%s: %+v", up, page)
		}
		w.want(405, "POST", platform.ObjectsPath+"/"+c+"/"+up, "{}")

		w.want(204, "DELETE", at+"/"+a, "")
		w.want(404, "DELETE", at+"/"+a, "")
		w.want(404, "DELETE", at+"/x", "")
		w.want(409, "POST", at, `{"managedObject":{"id":"`+parent+`"}}`)
		w.want(404, "POST", at, `{"managedObject":{"id":"7"}}`)
		w.want(422, "POST", at, `{"managedObject":{}}`)
		w.want(422, "POST", at, `{"name":"x"}`, "Content-Type: "+platform.MediaType(platform.MediaReference))
		w.want(404, "POST", platform.ObjectsPath+"/7/"+kind, `{"name":"orphan"}`)
		w.want(404, "GET", platform.ObjectsPath+"/7/"+kind, "")
	}
	w.want(400, "GET", platform.ObjectsPath+"?withParents=perhaps", "")
	w.want(400, "GET", platform.ObjectsPath+"/"+parent+"?withParents=perhaps", "")
	if got := w.listed(platform.ObjectsPath+"?onlyRoots=true&pageSize=100", "managedObjects", "name"); sorted(got) != "a a a parent" {
		t.Errorf("roots: %s", got)
	}
}
