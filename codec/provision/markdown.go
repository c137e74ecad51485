package provision

import (
	"fmt"
	"strings"
)

// Markdown is the table of fields for people, docs/device-fields.md.
func Markdown() []byte {
	var b strings.Builder
	b.WriteString(`# Fields of a device registration

Made from the table of codec/provision; a test fails when it is stale.

Columns stand in any order; case, blanks, ` + "`_` and `-`" + ` in their names make no difference, and the JSON names will do as well. Fields of a group may stand in a JSON object of
that name or outside of it. What is empty is not given.

| CSV | JSON | value | default | needed | |
|---|---|---|---|---|---|
`)
	for i := range devices.columns {
		devices.columns[i].Field.row(&b)
	}
	b.WriteString("\nIn JSON, `" + serversName + "` is a list of up to " + fmt.Sprint(MaxServers) + " servers in place of `lwm2mServerUri`, each with these members:\n\n" +
		"| JSON | value | needed | |\n|---|---|---|---|\n")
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
			choices += "; any other is as if not given"
		}
		return choices
	case KindInteger:
		least, most := check{f, Rules{}}.bounds()
		return strings.TrimSuffix(fmt.Sprintf("%d to %d %s", least, most, f.Unit), " ")
	case KindBoolean:
		return "`true`, `false`"
	case KindURI:
		return "URI, " + list(f.Schemes, "://")
	case KindBytes:
		return fmt.Sprintf("hex or base64, up to %d bytes", f.Max)
	case KindPEM:
		return fmt.Sprintf("PEM, or DER in base64 or hex; P-256, up to %d bytes", f.Max)
	case KindKey:
		if f.Need == NeedKeyPair {
			return "SEC1 or PKCS#8: PEM, or DER in base64 or hex"
		}
		return fmt.Sprintf("%d to %d hex digits, an even number", 2*f.Min, 2*f.Max)
	}
	if f.Max == 0 {
		return "text"
	}
	return fmt.Sprintf("text, up to %d bytes", f.Max)
}

// String is a word or two for documentation.
func (n Need) String() string {
	return [...]string{"", "always", "for PSK; refused for other modes", "for a bootstrap with PSK; refused for others", "for a bootstrap, unless the nodes have --public-host", "refused",
		"no; only for X509", "no; only for X509 and EST", "no; only for X509 and RPK", "for RPK; refused for other modes", "for a bootstrap with RPK, unless securityMode is RPK too; refused for others"}[n]
}
