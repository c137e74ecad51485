package search

import (
	"errors"
	"reflect"
	"strings"
	"testing"
)

func TestLastValueWords(t *testing.T) {
	for typed, want := range map[string]string{
		"/3/0/9:<20": "/3/0/9:<20", "/3/0/9<20": "/3/0/9:<20", "3/0/9≥-2.5": "/3/0/9:>=-2.5", "/3/0/9=-1": "/3/0/9:-1",
		"/3/0/9!=1": "-/3/0/9:1", "-/3/0/7/1:*": "-/3/0/7/1:*", "/3/0/9:<5,>30": "/3/0/9:<5,>30", "/5/0/3=1,=2": "/5/0/3:=1,=2",
		`/3/0/2="12AB"`: `/3/0/2:"12AB"`, "/3/0/3:1.2.3": `/3/0/3:"1.2.3"`, "/3/0/0:a,12*": `/3/0/0:"a","12"*`, "/1/0/6=true": "/1/0/6:true",
		"/3/0/9": "/3/0/9", `"/3/0/9<20"`: `"/3/0/9<20"`, "=x": `"=x"`, // parts of names
	} {
		s, err := Parse(typed)
		again, _ := Parse(want)
		if err != nil || s.String() != want || !reflect.DeepEqual(s, again) {
			t.Errorf("%s: %s, want %s; %+v, %v", typed, s.String(), want, s, err)
		}
	}
}

func TestWrongLastValueWords(t *testing.T) {
	for want, all := range map[string]string{
		"is ambiguous":     "/3/0/9:<20,5 /3/0/9=20,5 /3/0/9>1.000,5 /3/0/9>1,000",
		"is not the path":  "/3303/*/5700:>8 /3303/*/5700=8 /*/0/1:* /3/0:1 /3/0/99999<1 !/3/0/9:1",
		"needs a number":   `/3/0/9<20% /3/0/9:>8°C /3/0/9<* /3/0/9<2* /3/0/9<NaN /3/0/9<1e999 /3/0/9:="<5"`,
		"is not a number":  "/3/0/9=20% /3/0/9:-3.5V /3/0/9:0x10 /3/0/9:−5",
		"needs a value":    `/3/0/9: /3/0/9< /3/0/9:,5 /3/0/9:""`,
		"unknown operator": "/3/0/9:!=1 /3/0/9<>1",
		"at most":          "/3/0/0:" + strings.Repeat("x", MaxValueText+1),
	} {
		for typed := range strings.FieldsSeq(all) {
			if s, _ := Parse(typed); len(s.Words) > 0 || len(s.Unknown) != 1 || !strings.Contains(s.Unknown[0].Text, want) {
				t.Errorf("%s: %+v, want %q", typed, s, want)
			}
		}
	}
}

func TestResourcesAreBounded(t *testing.T) {
	const most = "/9/0/1>1 /9/0/1<5 /9/0/2:* /9/0/3:* /9/0/4:*"
	if s, err := Parse(most); err != nil || len(s.Resources()) != MaxResources || !s.Needs().Has(LastValue) {
		t.Errorf("%+v, %v", s, err)
	}
	if _, err := Parse(most + " /9/0/5:*"); !errors.Is(err, ErrBounds) {
		t.Error(err)
	}
}
