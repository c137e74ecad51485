package interop

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"time"

	"dormouse/codec/coap"
)

// firmware is what a player knows of the update that is replayed.
type firmware struct {
	image []byte
	url   string   // of the image in the inventory; a recording says FILE
	urls  []string // of all images so far; it says FILE-1 for the first

	// The address of the download, without its scheme, in the recording and now.
	recorded, actual string
}

// downloadAddress has the same length in every run: a port that the kernel chooses has five digits.
var downloadAddress = regexp.MustCompile(`127\.0\.0\.1:\d{5}/f/[\w-]{22}`)

func (p *player) upload(text string) (err error) {
	if p.image, err = hex.DecodeString(text); err == nil {
		p.url, err = p.UploadFile(p.image)
		p.urls = append(p.urls, p.url)
	}
	return err
}

func (f *firmware) withFile(text string) string {
	for i, url := range f.urls {
		text = strings.ReplaceAll(text, fmt.Sprint("FILE-", i+1), url)
	}
	return strings.ReplaceAll(text, ";FILE", ";"+f.url)
}

// learnDownload takes the address from a Write of the Package URI.
func (f *firmware) learnDownload(want, got *coap.Message) {
	recorded, actual := downloadAddress.Find(want.Payload), downloadAddress.Find(got.Payload)
	if recorded != nil && actual != nil {
		f.recorded, f.actual = string(recorded), string(actual)
	}
}

// readdress puts the present address and token in the place of the recorded ones.
func (f *firmware) readdress(text []byte) []byte {
	if f.recorded == "" {
		return text
	}
	oldHost, oldToken, _ := strings.Cut(f.recorded, "/f/")
	host, token, _ := strings.Cut(f.actual, "/f/")
	return []byte(strings.NewReplacer(oldHost, host, oldToken, token).Replace(string(text)))
}

// download sends an HTTP request of the client, which must get the image.
func (f *firmware) download(request string) error {
	host, _, _ := strings.Cut(f.actual, "/")
	conn, err := net.Dial("tcp", host)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(silence))
	if _, err := conn.Write(f.readdress([]byte(request))); err != nil {
		return err
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return err
	}
	body, err := io.ReadAll(response.Body)
	if err == nil && !bytes.Equal(body, f.image) {
		err = fmt.Errorf("answered %s with %d bytes that are not the image", response.Status, len(body))
	}
	return err
}
