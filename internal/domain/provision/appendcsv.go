package provision

import (
	"encoding/hex"
	"strings"

	"dormouse/internal/domain/tabletext"
)

// RemarkColumn is the column for remarks in an exported file. A Reader looks in it for guardedRemark,
// usedKeyRemark, SuspendedRemark and ReplacedRemark.
const RemarkColumn = "remark"

// usedKeyRemark stands for Device.HasUsedKey.
const usedKeyRemark = "has used its key"

// firstTrailing is the index of the first field whose column is at the end of an exported file, after the remark and the
// details. Programs read exports by position, so a new column must not move any other.
var firstTrailing = devices.names["wakeNumber"]

// AppendHeader appends the first line of a file of registrations, which AppendCSV goes on
// with: a column for each field, and RemarkColumn.
func AppendHeader(dst []byte) []byte { return appendHeader(dst, "") }

// appendHeader is like AppendHeader. The argument details has the columns that follow the remark, each after a delimiter.
func appendHeader(dst []byte, details string) []byte {
	for i := range firstTrailing {
		dst = append(append(dst, devices.columns[i].Column...), ';')
	}
	dst = append(dst, RemarkColumn+details...)
	for i := firstTrailing; i < len(devices.columns); i++ {
		dst = append(append(dst, ';'), devices.columns[i].Column...)
	}
	return append(dst, "\r\n"...)
}

// AppendCSV appends the device as a line that a Reader reads back. Without its keys, one
// that needs them is at fault there; with them, a key that was made for PSK_GENERATED is
// told as that of PSK, so that the device goes on with it. A list of servers has no place
// in CSV, which the remark says. It also says if Guard changed a cell.
func (d Device) AppendCSV(dst []byte) []byte {
	return d.appendLine(dst, nil, false, nil)
}

// appendLine appends the device's line. The argument details has the cells that follow the remark, each after a delimiter,
// and the arguments guarded and moreRemarks describe those cells.
func (d Device) appendLine(dst, details []byte, guarded bool, moreRemarks []string) []byte {
	if d.Mode == PSKGenerated && !d.PSKKey.IsZero() {
		d.BootstrapMode = d.BootstrapSecurity()
		d.Mode, d.PSKID = PSK, d.Endpoint
	}
	d.PrivateKey = Key{} // it leaves only by bootstrap
	for i := range devices.columns {
		c := &devices.columns[i]
		text := d.cell(c)
		if safe := Guard(text); safe != text && c.Kind != KindInteger {
			text, guarded = safe, true
		}
		if i < firstTrailing {
			dst = append(AppendCell(dst, text), ';')
		} else {
			details = AppendCell(append(details, ';'), text)
		}
	}
	var remarks []string
	if guarded {
		remarks = append(remarks, guardedRemark)
	}
	if d.HasUsedKey {
		remarks = append(remarks, usedKeyRemark)
	}
	if len(d.Servers) > 0 {
		remarks = append(remarks, "has a list of servers: write them by JSON")
	}
	dst = append(dst, strings.Join(append(remarks, moreRemarks...), " and ")...)
	return append(append(dst, details...), "\r\n"...)
}

// cell is the text of a field, "" if it is not given. Keys are in clear.
func (d *Device) cell(c *column[Device]) string {
	switch c.Name {
	case "lwm2mPskKey":
		return hex.EncodeToString(d.PSKKey.Bytes())
	case "bootstrapPskKey":
		return hex.EncodeToString(d.BootstrapPSKKey.Bytes())
	case "x509ClientPrivateKey":
		return hex.EncodeToString(d.PrivateKey.Bytes())
	}
	switch text, given := c.text(d); {
	case !given:
		return ""
	case c.Kind == KindPEM:
		return pemAsLine(text)
	default:
		return text
	}
}

// AppendCell appends a cell of a CSV file, in quotes where a Reader would take it for
// something else (RFC 4180).
func AppendCell(dst []byte, s string) []byte {
	if s == "" || !strings.ContainsAny(s, ";,\"\r\n\t") && tabletext.TrimPadding(s) == s {
		return append(dst, s...)
	}
	dst = append(dst, '"')
	dst = append(dst, strings.ReplaceAll(s, `"`, `""`)...)
	return append(dst, '"')
}
