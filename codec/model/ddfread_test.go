package model

import (
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"dormouse/codec/lwm2m"
)

// What breaks the schema and leaves the meaning plain: how it is read, and what is said.
func TestDDFRemarks(t *testing.T) {
	object := func(name, text string) string { return ddf(ddfObject(map[string]string{name: text}, ddfResource(nil))) }
	resource := func(name, text string) string {
		return ddf(ddfObject(nil, ddfResource(map[string]string{name: text})))
	}
	inObject := func(change func(*Object)) *Object {
		o := probe()
		change(o)
		return o
	}
	inResource := func(change func(*Resource)) *Object {
		return inObject(func(o *Object) { change(&o.Resources[0]) })
	}
	const r, o = `resource 5700 "Value": `, `object 40000 "Probe": `
	for name, c := range map[string]struct {
		xml  string
		want *Object
		said string // the remark, "" for none
	}{
		"a file without faults":     {object("Name", "Probe"), probe(), ""},
		"unknown type":              {resource("Type", "Double"), inResource(func(r *Resource) { r.Type = lwm2m.KindNone }), "line 17, " + r + "the type Double is unknown, so the resource has no data type"},
		"type None":                 {resource("Type", "None"), inResource(func(r *Resource) { r.Type = lwm2m.KindNone }), ""},
		"type in lower case":        {resource("Type", "unsigned  integer"), inResource(func(r *Resource) { r.Type = lwm2m.KindUnsigned }), ""},
		"no type":                   {resource("Type", "-"), inResource(func(r *Resource) { r.Type = lwm2m.KindNone }), "line 12, " + r + "<Type> is missing, so the resource has no data type"},
		"unknown operations":        {resource("Operations", "RX"), inResource(func(r *Resource) { r.Operations = 0 }), "line 14, " + r + `<Operations>: "RX" is not one of R, W, RW or E, so the resource allows no operations`},
		"no operations":             {resource("Operations", "-"), inResource(func(r *Resource) { r.Operations = 0 }), "line 12, " + r + "<Operations> is missing, so the resource allows no operations"},
		"operations of one's own":   {resource("Operations", "w/r"), inResource(func(r *Resource) { r.Operations = Read | Write }), ""},
		"no instances":              {object("MultipleInstances", "-"), inObject(func(o *Object) { o.Multiple = false }), "line 3, " + o + "<MultipleInstances> is missing or empty, so Single is assumed"},
		"instances in lower case":   {object("MultipleInstances", "multiple"), probe(), ""},
		"mandatory is missing":      {resource("Mandatory", ""), inResource(func(r *Resource) { r.Mandatory = false }), "line 16, " + r + "<Mandatory> is missing or empty, so Optional is assumed"},
		"mandatory that is none":    {resource("Mandatory", "Conditional"), inResource(func(r *Resource) { r.Mandatory = false }), "line 16, " + r + `<Mandatory>: "Conditional" is neither Mandatory nor Optional, so Optional is assumed`},
		"major version alone":       {strings.Replace(object("ObjectVersion", "2"), "40000:1.1", "40000", 1), inObject(func(o *Object) { o.Version, o.URN = lwm2m.Version{Major: 2}, "urn:oma:lwm2m:x:40000" }), "line 9, " + o + `<ObjectVersion>: "2" was interpreted as 2.0`},
		"URN of another object":     {object("ObjectURN", "urn:oma:lwm2m:x:40001:1.1"), inObject(func(o *Object) { o.URN = "urn:oma:lwm2m:x:40001:1.1" }), "line 7, " + o + "the URN refers to object 40001, but ObjectID is 40000"},
		"URN of another version":    {object("ObjectURN", "urn:oma:lwm2m:x:40000:1.2"), inObject(func(o *Object) { o.URN = "urn:oma:lwm2m:x:40000:1.2" }), "line 7, " + o + "the URN refers to version 1.2, but ObjectVersion is 1.1"},
		"URN that is none":          {object("ObjectURN", "probe"), inObject(func(o *Object) { o.URN = "probe" }), ""},
		"reserved ID":               {strings.ReplaceAll(object("Name", "Probe"), "40000", "2047"), inObject(func(o *Object) { o.ID, o.URN = 2047, "urn:oma:lwm2m:x:2047:1.1" }), `line 6, object 2047 "Probe": the object ID 2047 is in the reserved range 1024-2047`},
		"ID behind the reserved":    {strings.ReplaceAll(object("Name", "Probe"), "40000", "2048"), inObject(func(o *Object) { o.ID, o.URN = 2048, "urn:oma:lwm2m:x:2048:1.1" }), ""},
		"nothing around the object": {ddfObject(nil, ddfResource(nil)), probe(), "line 1: the <Object> element is not enclosed in an <LWM2M> element"},
		"entity of HTML":            {resource("Units", "&deg;C"), inResource(func(r *Resource) { r.Units = "°C" }), ""},
		"blanks inside":             {resource("Name", "Val\n\t ue"), inResource(func(r *Resource) { r.Name = "Val ue" }), ""},
	} {
		got, err := ReadDDF([]byte(c.xml))
		if err != nil || len(got.Objects) != 1 || !reflect.DeepEqual(got.Objects[0], c.want) {
			t.Errorf("%s: %v\n got %+v\nwant %+v", name, err, deref(got.Objects), *c.want)
		}
		var said []string
		for _, n := range got.Remarks {
			said = append(said, n.String())
		}
		if strings.Join(said, "; ") != c.said {
			t.Errorf("%s: said %q, want %q", name, said, c.said)
		}
	}
}

// TestDDFOfCoreWithoutRemarks: the files of the registry are how a file should be.
func TestDDFOfCoreWithoutRemarks(t *testing.T) {
	for all := range slices.Chunk(Core().Objects(), 100) {
		d, err := ReadDDF(AppendDDF(nil, all))
		if err != nil || len(d.Remarks) > 0 {
			t.Errorf("%v, %v", err, d.Remarks)
		}
	}
}

// All faults of a file come at once, in the order of its lines, each with its place.
func TestDDFAllFaults(t *testing.T) {
	file := ddf(ddfObject(map[string]string{"MultipleInstances": "Many"},
		ddfResource(map[string]string{"ID": "100003", "Name": "Level", "Type": "Object"})+
			ddfResource(nil)+
			ddfResource(map[string]string{"Units": "K"})+
			ddfResource(map[string]string{"ID": "7", "MultipleInstances": "perhaps"}))) + "<LWM2M>"
	got, err := ReadDDF([]byte(file))
	var all *DDFError
	if !errors.As(err, &all) || got.Objects != nil || len(got.Remarks) != 1 {
		t.Fatalf("%v, %v", got, err)
	}
	var said []string
	for _, f := range all.Faults {
		said = append(said, f.String())
	}
	want := []string{
		`line 10, object 40000 "Probe": <MultipleInstances>: "Many" is not valid: it must be Multiple or Single`,
		`line 12, resource 100003 "Level": a resource ID must be a number from 0 to 65534`,
		`line 32, resource 5700 "Value": resource 5700 already has a different definition in line 22`,
		`line 45, resource 7 "Value": <MultipleInstances>: "perhaps" is not valid: it must be Multiple or Single`,
		`line 56: unexpected element <LWM2M> after the end of <LWM2M>`,
	}
	if !reflect.DeepEqual(said, want) {
		t.Errorf("got  %s\nwant %s", strings.Join(said, "\n     "), strings.Join(want, "\n     "))
	}
}

// An ampersand that stands for itself is what authors of descriptions forget.
func TestDDFAmpersand(t *testing.T) {
	for _, text := range []string{"R&D", "a & b", "Q&A;"} {
		_, err := ReadDDF([]byte(ddf(ddfObject(map[string]string{"Description1": text}, ddfResource(nil)))))
		if !errors.Is(err, ErrDDF) || !strings.Contains(err.Error(), "line 5: ") || !strings.Contains(err.Error(), "&amp;") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestDDFFaultsAreBounded(t *testing.T) {
	var items strings.Builder
	for i := range 1000 {
		items.WriteString(ddfResource(map[string]string{"ID": fmt.Sprint(100000 + i), "Type": "Double"}))
	}
	_, err := ReadDDF([]byte(ddf(ddfObject(nil, items.String()))))
	var all *DDFError
	if !errors.As(err, &all) || len(all.Faults) != maxNotes || all.More != 1000-maxNotes || !strings.HasSuffix(err.Error(), "; and 900 more") {
		t.Fatalf("%.300v", err)
	}
}

// inUTF16 writes text in two bytes a unit.
func inUTF16(text string, low, high int) string {
	var b []byte
	for _, u := range utf16.Encode([]rune(text)) {
		pair := [2]byte{}
		pair[low], pair[high] = byte(u), byte(u>>8)
		b = append(b, pair[:]...)
	}
	return string(b)
}

// The same file as programs save it: in other character sets, and with other line ends.
func TestDDFEncodings(t *testing.T) {
	text := ddf(ddfObject(map[string]string{"Name": "Wärme"}, ddfResource(map[string]string{"Units": "°C", "Description": "über", "Type": "Double"})))
	latin := strings.NewReplacer("ä", "\xe4", "°", "\xb0", "ü", "\xfc")
	says := func(charset string) string { return strings.Replace(text, "UTF-8", charset, 1) }
	cyrillic := strings.NewReplacer("ä", "д", "°", "°", "ü", "ь")
	const type_ = "the type Double is unknown, so the resource has no data type"
	for name, file := range map[string]string{
		"UTF-8":                           text,
		"UTF-8 with mark":                 "\xef\xbb\xbf" + text,
		"UTF-16, little end first":        inUTF16("\ufeff"+says("UTF-16"), 0, 1),
		"UTF-16, big end first":           inUTF16("\ufeff"+says("UTF-16"), 1, 0),
		"UTF-16 that says UTF-8":          inUTF16("\ufeff"+text, 0, 1),
		"UTF-8 that says UTF-16":          says("utf-16"),
		"windows-1252":                    latin.Replace(says("windows-1252")),
		"Latin 1":                         latin.Replace(says("ISO-8859-1")),
		"line ends of Windows":            strings.ReplaceAll(text, "\n", "\r\n"),
		"line ends of old Macs":           strings.ReplaceAll(text, "\n", "\r"),
		"white space above the beginning": "\n" + text,
	} {
		got, err := ReadDDF([]byte(file))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		o := got.Objects[0]
		if o.Name != "Wärme" || o.Resources[0].Units != "°C" || o.Resources[0].Description != "über" {
			t.Errorf("%s: %+v", name, *o)
		}
		line := 17 + strings.Count(file[:1], "\n")
		if last := got.Remarks[len(got.Remarks)-1]; last.Text != type_ || last.Line != line {
			t.Errorf("%s: %v, want line %d", name, last, line)
		}
		if len(got.Remarks) != 1 {
			t.Errorf("%s: remarks %v", name, got.Remarks)
		}
	}
	for file, want := range map[string]string{
		inUTF16(says("UTF-16"), 0, 1):  "line 1: the text is not valid UTF-8",
		latin.Replace(text):            "line 4: the text is not valid UTF-8: save the file as UTF-8",
		says("windows-1252"):           "but its content is UTF-8: declare UTF-8",
		latin.Replace(says("klingon")): `the encoding "klingon" is unknown`,
	} {
		_, err := ReadDDF([]byte(file))
		if !errors.Is(err, ErrDDF) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	east := cyrillic.Replace(strings.Replace(text, "UTF-8", "windows-1251", 1))
	east = strings.NewReplacer("д", "\xe4", "°", "\xb0", "ь", "\xfc").Replace(east)
	if got, err := ReadDDF([]byte(east)); err != nil || got.Objects[0].Name != "Wдrme" {
		t.Errorf("windows-1251: %+v, %v", deref(got.Objects), err)
	}
}

// Files that are uploaded by mistake are told as what they are.
func TestDDFOtherFiles(t *testing.T) {
	for file, said := range map[string]string{
		"<!DOCTYPE html>\n<html><body><br></body></html>":                  "web page",
		"<?xml version=\"1.0\"?><!DOCTYPE HTML PUBLIC \"x\"><HTML></HTML>": "web page",
		"\n\n<HTML lang='en'><body></body></HTML>":                         "web page",
		"PK\x03\x04xx":     "ZIP",
		"\x1f\x8b\x08xx":   "compressed",
		"%PDF-1.7 xx":      "PDF",
		"{\"a\":1}":        "JSON",
		"<\x80\x00\x01>":   "not valid UTF-8",
		"404: Not Found":   "contains no XML element",
		" \r\n":            "empty",
		"<DDFList><Item/>": "index of the OMA registry",
		"<MgmtTree/>":      "Device Management",
		"<xs:schema xmlns:xs='http://www.w3.org/2001/XMLSchema'/>":                                                                    "XML schema",
		"<LWM2M><Object ObjectType=\"CommonResources\"><Resources><Item ID='4000'><Name>x</Name></Item></Resources></Object></LWM2M>": "list of reusable resources",
	} {
		if _, err := ReadDDF([]byte(file)); !errors.Is(err, ErrDDF) || !strings.Contains(err.Error(), said) {
			t.Errorf("%.40q: %v, want %q", file, err, said)
		}
	}
}

// TestDDFHuge: what is past a bound is refused, in memory that does not grow with it.
func TestDDFHuge(t *testing.T) {
	for name, file := range map[string]string{
		"50 MB":                   strings.Repeat("<!-- -->", 50<<17),
		"a million elements deep": "<LWM2M>" + strings.Repeat("<b>", 1<<20),
		"a million objects deep":  "<LWM2M>" + strings.Repeat("<Object>", 1<<19),
		"a million elements wide": "<LWM2M><Object><Resources>" + strings.Repeat("<a/>", 1<<20),
		"a million items":         "<LWM2M><Object><Resources>" + strings.Repeat("<Item/>", 1<<19),
		"a million names":         "<LWM2M><Object>" + strings.Repeat("<N/>", 1<<20),
	} {
		b := []byte(file)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := ReadDDF(b)
		runtime.GC()
		runtime.ReadMemStats(&after)
		if !errors.Is(err, ErrDDF) || len(err.Error()) > 64<<10 || after.HeapAlloc > before.HeapAlloc+8<<20 {
			t.Errorf("%s: %.200v, %d more bytes", name, err, int64(after.HeapAlloc)-int64(before.HeapAlloc))
		}
	}
}
