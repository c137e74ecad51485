// Package pemfile reads certificates and keys as people save them: PEM with any line ends, indentation or
// text around it, DER, or DER in base64 or hex. It never skips a damaged part, and each error names the
// cause. Errors never contain key material. It checks no signature, date or use.
package pemfile

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf16"
)

// MaxSize is the longest input, in bytes.
const MaxSize = 1 << 20

// block is the DER between the two lines of a PEM block.
type block struct {
	label string // such as CERTIFICATE; "" for input without PEM lines
	der   []byte
}

const asn1Sequence = 0x30

var (
	boundary     = regexp.MustCompile(`-{5}(BEGIN|END) ([A-Z0-9 ]{1,40})-{5}`)
	escapedEnds  = strings.NewReplacer(`\r`, "\n", `\n`, "\n") // text copied out of JSON
	errEncrypted = errors.New("the private key is encrypted; decrypt it with: openssl pkey -in FILE -out plain.pem")
)

// readBlocks splits the input into its PEM blocks. Other input is one block without a label.
func readBlocks(data []byte) ([]block, error) {
	if len(data) > MaxSize {
		return nil, fmt.Errorf("it has %d bytes, at most %d", len(data), MaxSize)
	}
	if isDER(data) {
		return []block{{der: data}}, nil
	}
	text := escapedEnds.Replace(decodeText(data))
	lines := boundary.FindAllStringSubmatchIndex(text, -1)
	if len(lines) == 0 {
		return readBare(text)
	}
	var blocks []block
	for ; len(lines) > 0; lines = lines[2:] {
		begin := lines[0]
		label := text[begin[4]:begin[5]]
		if text[begin[2]:begin[3]] != "BEGIN" {
			return nil, fmt.Errorf("the line -----BEGIN %s----- is missing or damaged", label)
		}
		if len(lines) == 1 || text[lines[1][0]:lines[1][1]] != "-----END "+label+"-----" {
			return nil, fmt.Errorf("the line -----END %s----- is missing or damaged", label)
		}
		body := text[begin[1]:lines[1][0]]
		if strings.Contains(body, "Proc-Type:") { // OpenSSL's older encryption
			blocks = append(blocks, block{label: encryptedKeyLabel})
			continue
		}
		der, err := decodeBase64(withoutSpace(body))
		if err != nil {
			return nil, fmt.Errorf("the text after -----BEGIN %s----- is damaged: it is not base64", label)
		}
		blocks = append(blocks, block{label, der})
	}
	return blocks, nil
}

// isDER tells DER from text that begins with the digit 0, by the length that follows the tag.
func isDER(data []byte) bool {
	return len(data) > 1 && data[0] == asn1Sequence && (data[1]&0xfc == 0x80 || int(data[1]) == len(data)-2)
}

// Text returns a file as text that can stand in JSON, and that this package reads like the file.
func Text(data []byte) string {
	if isDER(data) {
		return base64.StdEncoding.EncodeToString(data)
	}
	return decodeText(data)
}

// readBare reads DER in hex or base64.
func readBare(text string) ([]block, error) {
	if strings.Contains(text, "BEGIN ") {
		return nil, errors.New("its line -----BEGIN …----- is damaged: it needs five plain hyphens on each side")
	}
	text = withoutSpace(text)
	if text == "" {
		return nil, errors.New("it is empty")
	}
	der, err := hex.DecodeString(strings.ReplaceAll(text, ":", ""))
	if err != nil {
		der, err = decodeBase64(text)
	}
	if err != nil || len(der) == 0 || der[0] != asn1Sequence {
		return nil, errors.New("it is neither PEM nor DER")
	}
	return []block{{der: der}}, nil
}

func decodeBase64(text string) ([]byte, error) {
	return base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "="))
}

func withoutSpace(text string) string { return strings.Join(strings.Fields(text), "") }

// decodeText removes a byte order mark. Windows PowerShell saves redirected output as UTF-16.
func decodeText(data []byte) string {
	var order binary.ByteOrder
	switch {
	case bytes.HasPrefix(data, []byte{0xff, 0xfe}):
		order = binary.LittleEndian
	case bytes.HasPrefix(data, []byte{0xfe, 0xff}):
		order = binary.BigEndian
	default:
		return strings.TrimPrefix(string(data), "\ufeff")
	}
	units := make([]uint16, len(data)/2-1)
	for i := range units {
		units[i] = order.Uint16(data[2+2*i:])
	}
	return string(utf16.Decode(units))
}
