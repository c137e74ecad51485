package search

import (
	"strings"
	"testing"

	"dormouse/internal/domain/attributes"
)

func TestAttributeTerms(t *testing.T) {
	devices := []Device{
		{Name: "a", Attributes: attributes.Read([]byte(`{"address":"Große Hafenstraße 12","customer":"004711"}`))},
		{Name: "b", Attributes: attributes.Read([]byte(`{"address":"Übersee 112","note":"=A1"}`))},
		{Name: "c"},
	}
	for _, c := range []struct{ typed, canonical, found string }{
		{"attr.customer:0047*", "", "a"},
		{"attr.customer:4711", "", ""},
		{"Attr.Customer=004711", "attr.customer:004711", "a"},
		{"attr.customer!=004711", "-attr.customer:004711", "bc"},
		{"attr.address:*", "", "ab"},
		{"-attr.address:*", "", "c"},
		{`attr.address:""`, "", "c"},
		{`attr.address:"übersee 112",GRO*`, "", "ab"},
		{"attr.address:Hafen*", "", ""},
		{`attr.note:"=A1"`, "", "b"},
		{"attr:hafen attr:12", "", "a"},
		{"attr:12", "", "a"},
		{"attr:4711", "", "a"},
		{"attr:STRAßE", "", "a"},
		{"attr:übers", "", "b"},
		{"attr:address", "", ""},
		{"attr:*", "", "ab"},
		{"hafen", "", ""},
		{"sort:-Attr.Customer", "sort:-attr.customer", "abc"},
		{"-sort:attr.note", "sort:-attr.note", "abc"},
		{"sort:attr.note sort:name", "sort:name", "abc"},
	} {
		s, err := Parse(c.typed)
		found := ""
		for i := range devices {
			if s.Match(&devices[i], nil, now) {
				found += devices[i].Name
			}
		}
		if c.canonical == "" {
			c.canonical = c.typed
		}
		if err != nil || len(s.Unknown) > 0 || s.String() != c.canonical || found != c.found {
			t.Errorf("%s is %s and finds %q, want %s and %q; %v, %v",
				c.typed, s.String(), found, c.canonical, c.found, s.Unknown, err)
		}
		if s.RequiresAttributes() && strings.Contains(found, "c") {
			t.Errorf("%s is said to require attributes", c.typed)
		}
	}
	for _, typed := range []string{"attr.:1", "attr.a_b:1", "attr.a:", "attr:", "attr.a:<5", "attr.a<5", "sort:attr.a_b"} {
		s, _ := Parse(typed)
		if len(s.Words) > 0 || s.Sorted || len(s.Unknown) != 1 || !strings.Contains(s.Unknown[0].Text, "attr.customer") {
			t.Errorf("%s is parsed as %+v", typed, s)
		}
	}
}

func TestInAttributes(t *testing.T) {
	const typed = `Harbour "Road 12", -spare state:late sort:name`
	s, _ := Parse(typed)
	before := s.String()
	converted, changed := s.InAttributes()
	if want := `attr:Harbour attr:"Road 12" -spare state:late sort:name`; !changed || converted.String() != want {
		t.Errorf("%s becomes %s, want %s", typed, converted.String(), want)
	}
	if s.String() != before || !converted.RequiresAttributes() {
		t.Errorf("the original is %s, and the copy requires attributes: %v", s.String(), converted.RequiresAttributes())
	}
	if _, changed := converted.InAttributes(); changed {
		t.Error("a search without plain text is converted")
	}
}
