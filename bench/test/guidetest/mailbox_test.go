package guidetest

import (
	"archive/zip"
	"bytes"
	"encoding/base64"
	"io"
	"mime"
	"mime/multipart"
	"net"
	"net/mail"
	"net/textproto"
	"strings"
	"testing"
)

// mailServerAddress is where guides expect an SMTP server for tests. Each guide has its own network namespace, so
// the port is always free.
const mailServerAddress = "127.0.0.1:1025"

// mailbox receives the emails that a guide makes the node send.
type mailbox chan []byte

// openMailbox starts an SMTP server that accepts every email, until the test ends.
func openMailbox(t *testing.T) mailbox {
	listener, err := net.Listen("tcp", mailServerAddress)
	check(t, err)
	t.Cleanup(func() { check(t, listener.Close()) })
	box := make(mailbox, 16)
	go func() {
		for {
			connection, err := listener.Accept()
			if err != nil {
				return
			}
			go box.serve(textproto.NewConn(connection))
		}
	}()
	return box
}

// serve handles one SMTP session. It ends at the first error, which the node then reports.
func (box mailbox) serve(c *textproto.Conn) {
	defer c.Close()
	for reply := "220 ready"; c.PrintfLine("%s", reply) == nil; {
		command, err := c.ReadLine()
		if reply = "250 OK"; err != nil {
			return
		}
		switch strings.ToUpper(command) {
		case "QUIT":
			reply = "221 closing"
		case "DATA":
			_ = c.PrintfLine("354 continue") // if this fails, so does the read
			message, err := c.ReadDotBytes()
			if err != nil {
				return
			}
			box <- message
		}
	}
}

// wantWorkbook waits for an email, and checks that it has an Excel workbook that contains the given text.
func (box mailbox) wantWorkbook(t *testing.T, text string) {
	if !eventually(func() bool { return len(box) > 0 }) {
		t.Fatal("the node has sent no email")
	}
	message, err := mail.ReadMessage(bytes.NewReader(<-box))
	check(t, err)
	_, parameters, err := mime.ParseMediaType(message.Header.Get("Content-Type"))
	check(t, err)
	for parts := multipart.NewReader(message.Body, parameters["boundary"]); ; {
		part, err := parts.NextPart()
		if err != nil {
			t.Fatalf("the email %q has no workbook that contains %q: %v", message.Header.Get("Subject"), text, err)
		}
		if strings.HasSuffix(part.FileName(), ".xlsx") &&
			strings.Contains(unzip(t, base64.NewDecoder(base64.StdEncoding, part)), text) {
			return
		}
	}
}

// unzip returns the contents of all files in a ZIP archive, one after another.
func unzip(t *testing.T, archive io.Reader) string {
	packed, err := io.ReadAll(archive)
	check(t, err)
	files, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	check(t, err)
	var contents strings.Builder
	for _, file := range files.File {
		r, err := file.Open()
		check(t, err)
		_, err = io.Copy(&contents, r)
		check(t, err)
	}
	return contents.String()
}
