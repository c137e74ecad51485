package filter

import (
	"testing"

	"dormouse/codec/platform"
)

// half knows the name of an object alone.
type half struct{ Managed }

func (half) Knows(name string) bool { return name == "name" }

func TestJudge(t *testing.T) {
	o := half{Managed{&platform.ManagedObject{Name: "Hall 3", Type: "x"}}}
	for text, want := range map[string]Verdict{
		"": Yes, "name eq 'Hall*'": Yes, "name eq 'x*'": No, "type eq 'x'": Maybe, "name eq 'x*' and type eq 'x'": No, "name eq 'H*' and type eq 'x'": Maybe,
		"name eq 'x*' or type eq 'x'": Maybe, "name eq 'H*' or type eq 'x'": Yes, "not(name eq 'H*')": No, "not(type eq 'x')": Maybe, "not(name eq 'x')": Yes,
		"has(name)": Yes, "has(type)": Maybe, "hasany(type,name)": Yes, "hasany(type,name.x)": Maybe, "has(name.x)": No, "bygroupid(3)": Maybe, "name gt 'G'": Yes,
	} {
		q, err := (Language{Groups: true}).Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := q.Judge(o); got != want {
			t.Errorf("%s: %d, want %d", text, got, want)
		}
		if got := q.Judge(o); got != Maybe && (got == Yes) != q.Match(o.Managed) {
			t.Errorf("%s: %d, but the whole object matches: %v", text, got, q.Match(o.Managed))
		}
	}
}

func TestReads(t *testing.T) {
	for text, want := range map[string]bool{
		"": false, "name eq 'a'": true, "type eq 'name'": false, "not(type eq 'x' or (name ne 'y' and a eq 1))": true, "hasany(a,name.x)": true, "$orderby=name": true, "$orderby=type": false,
		"bygroupid(3)": false,
	} {
		q, err := (Language{Groups: true}).Parse(text)
		if err != nil || q.Reads("name") != want {
			t.Errorf("%s: %v, %v", text, q.Reads("name"), err)
		}
	}
}
