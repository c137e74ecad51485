// Package pemfile parses certificates and keys in the forms in which people save them: PEM with any
// line endings, indentation or surrounding text, binary DER, or DER encoded as base64 or hex. It never
// skips a damaged part, and each error names the cause. Errors never contain key material. The package
// does not verify signatures, validity periods or key usage.
package pemfile

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"dormouse/codec/textfile"
)

// MaxSize is the maximum size of an input, in bytes.
const MaxSize = 1 << 20

// block holds the label and the decoded DER contents of one PEM block.
type block struct {
	label string // such as CERTIFICATE; "" if the input has no PEM boundary lines
	der   []byte
}

const asn1Sequence = 0x30

var (
	boundary     = regexp.MustCompile(`-{5}(BEGIN|END) ([A-Z0-9 ]{1,40})-{5}`)
	escapedEnds  = strings.NewReplacer(`\r`, "\n", `\n`, "\n") // for text that was copied out of JSON
	errEncrypted = errors.New("the private key is encrypted; decrypt it with: openssl pkey -in FILE -out plain.pem")
)

// readBlocks splits the input into its PEM blocks. Input that is DER, base64 or hex gives a single
// block without a label.
func readBlocks(data []byte) ([]block, error) {
	if len(data) > MaxSize {
		return nil, fmt.Errorf("the input has %d bytes, but the limit is %d", len(data), MaxSize)
	}
	if isDER(data) {
		return []block{{der: data}}, nil
	}
	text, err := Text(data)
	if err != nil {
		return nil, err
	}
	text = escapedEnds.Replace(text)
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
		if strings.Contains(body, "Proc-Type:") { // OpenSSL's legacy key encryption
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

// isDER reports whether data is binary DER. The tag of an ASN.1 SEQUENCE is also the ASCII digit 0, so
// isDER checks the length byte that follows it to rule out text.
func isDER(data []byte) bool {
	return len(data) > 1 && data[0] == asn1Sequence && (data[1]&0xfc == 0x80 || int(data[1]) == len(data)-2)
}

// Text converts the contents of a file to a string that can be embedded in JSON, and that this package
// parses like the original. Binary DER is encoded as base64.
func Text(data []byte) (string, error) {
	if isDER(data) {
		return base64.StdEncoding.EncodeToString(data), nil
	}
	text, err := textfile.Decode(data)
	if err != nil {
		return "", fmt.Errorf("the input is neither PEM nor DER, because %w", err)
	}
	return string(text), nil
}

// readBare decodes text without PEM boundary lines as DER in hex or base64.
func readBare(text string) ([]block, error) {
	if strings.Contains(text, "BEGIN ") {
		return nil, errors.New("the line -----BEGIN …----- is damaged: it must have five plain hyphens on each side")
	}
	text = withoutSpace(text)
	if text == "" {
		return nil, errors.New("the input is empty")
	}
	der, err := hex.DecodeString(strings.ReplaceAll(text, ":", ""))
	if err != nil {
		der, err = decodeBase64(text)
	}
	if err != nil || len(der) == 0 || der[0] != asn1Sequence {
		return nil, errors.New("the input is neither PEM nor DER")
	}
	return []block{{der: der}}, nil
}

func decodeBase64(text string) ([]byte, error) {
	return base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "="))
}

func withoutSpace(text string) string { return strings.Join(strings.Fields(text), "") }
