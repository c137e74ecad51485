package provision

import (
	"fmt"
	"strings"
)

// Markdown is the table of fields for people, docs/device-fields.md.
func Markdown() []byte {
	var b strings.Builder
	b.WriteString(`# Fields of a device configuration

This page lists the fields that you can set for a device in a CSV file or in JSON. It is generated from the table in internal/domain/provision,
and a test fails if it is out of date.

CSV columns can appear in any order. Case, spaces, ` + "`_` and `-`" + ` in column names are ignored, and you can also use the JSON
names as column names. In JSON, a field that belongs to a group can appear either inside the object with the group's name or outside
that object. An empty value is treated as if the field were omitted.

| CSV column | JSON field | Value | Default | Required | Description |
|---|---|---|---|---|---|
`)
	for i := range devices.columns {
		devices.columns[i].Field.row(&b)
	}
	b.WriteString("\nIn JSON, `" + serversName + "` can list up to " + fmt.Sprint(MaxServers) +
		" servers instead of the single `lwm2mServerUri`. Each server has these fields:\n\n" +
		"| JSON field | Value | Required | Description |\n|---|---|---|---|\n")
	for i := range servers.columns {
		f := &servers.columns[i].Field
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", f.path(), f.value(), f.Need, f.Description)
	}
	return []byte(b.String())
}

func (f *Field) row(b *strings.Builder) {
	column := "`" + f.Column + "`"
	if f.Also != "" {
		column += ", `" + f.Also + "`"
	}
	standard := ""
	if f.Default != "" {
		standard = "`" + f.Default + "`"
	}
	fmt.Fprintf(b, "| %s | %s | %s | %s | %s | %s |\n", column, f.path(), f.value(), standard, f.Need, f.Description)
}

func (f *Field) path() string {
	if f.Group != "" {
		return "`" + f.Group + "." + f.Name + "`"
	}
	return "`" + f.Name + "`"
}

// value says what a field may hold.
func (f *Field) value() string {
	switch f.Kind {
	case KindChoice:
		choices := "`" + strings.Join(f.Values, "`, `") + "`"
		if f.Lenient {
			choices += "; any other value is ignored"
		}
		return choices
	case KindInteger:
		least, most := check{f, Rules{}}.bounds()
		return strings.TrimSuffix(fmt.Sprintf("%d to %d %s", least, most, f.Unit), " ")
	case KindBoolean:
		return "`true`, `false`"
	case KindURI:
		return "URI, " + listSchemes(f.Schemes)
	case KindBytes:
		return fmt.Sprintf("hex or base64, up to %d bytes", f.Max)
	case KindPEM:
		return fmt.Sprintf("PEM, or DER in base64 or hex; P-256, up to %d bytes", f.Max)
	case KindKey:
		if f.Need == NeedKeyPair {
			return "SEC1 or PKCS#8: PEM, or DER in base64 or hex"
		}
		return fmt.Sprintf("an even number of hex digits, from %d to %d", 2*f.Min, 2*f.Max)
	}
	if f.Max == 0 {
		return "text"
	}
	return fmt.Sprintf("text, up to %d bytes", f.Max)
}

// String is a word or two for documentation.
func (n Need) String() string {
	return [...]string{"", "always", "for PSK; rejected for other modes", "for a bootstrap with PSK; rejected otherwise", "for a bootstrap, unless the nodes are started with --public-host", "not allowed",
		"no; allowed only for X509", "no; allowed only for X509 and EST", "no; allowed only for X509 and RPK", "for RPK; rejected for other modes", "for a bootstrap with RPK, unless securityMode is also RPK; rejected for other bootstrap modes"}[n]
}
