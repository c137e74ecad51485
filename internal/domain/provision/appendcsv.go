package provision

import (
	"encoding/hex"
	"strings"
)

// RemarkColumn stands behind the fields of an exported file. A Reader looks in it for guardedRemark,
// usedKeyRemark, SuspendedRemark and ReplacedRemark.
const RemarkColumn = "remark"

// usedKeyRemark stands for Device.HasUsedKey.
const usedKeyRemark = "has used its key"

// AppendHeader appends the first line of a file of registrations, which AppendCSV goes on
// with: a column for each field, and RemarkColumn.
func AppendHeader(dst []byte) []byte {
	for i := range devices.columns {
		dst = append(append(dst, devices.columns[i].Column...), ';')
	}
	return append(dst, RemarkColumn+"\r\n"...)
}

// AppendCSV appends the device as a line that a Reader reads back. Without its keys, one
// that needs them is at fault there; with them, a key that was made for PSK_GENERATED is
// told as that of PSK, so that the device goes on with it. A list of servers has no place
// in CSV, which the remark says. It also says if Guard changed a cell.
func (d Device) AppendCSV(dst []byte) []byte {
	return append(d.appendCells(dst, false, nil), "\r\n"...)
}

// appendCells appends the cells of the device's line up to and including the remark. The arguments guarded and
// moreRemarks describe the cells that the caller adds after the remark.
func (d Device) appendCells(dst []byte, guarded bool, moreRemarks []string) []byte {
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
		dst = append(AppendCell(dst, text), ';')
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
	return append(dst, strings.Join(append(remarks, moreRemarks...), " and ")...)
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
	if s == "" || !strings.ContainsAny(s, ";,\"\r\n\t") && strings.TrimFunc(s, padding) == s {
		return append(dst, s...)
	}
	dst = append(dst, '"')
	dst = append(dst, strings.ReplaceAll(s, `"`, `""`)...)
	return append(dst, '"')
}
