package target

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"io"
	"net"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/eclipse/paho.golang/packets"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"dormouse/node/core/outbound"
)

// readFrames returns what a library would get of a server's bytes.
func readFrames(measure func(*bufio.Reader) (int, error), input io.Reader) ([]byte, error) {
	return io.ReadAll(&framedConn{reader: bufio.NewReaderSize(input, frameBuffer), measure: measure})
}

func TestFrames(t *testing.T) {
	const puback, pong = "\x40\x02\x00\x01", "MSG a 1 5\r\nM\r\n 9\r\nHMSG a 1 2 3\r\nabc\r\nPONG\r\n"
	for _, c := range []struct {
		measure   func(*bufio.Reader) (int, error)
		good, bad string
	}{
		{measureMQTT, puback + "\x30\x80\x01" + strings.Repeat("\xff", 128) + puback, ""},
		{measureMQTT, puback, "\x30\xff\xff\xff\x7f"},
		{measureMQTT, puback, "\x30\x80\x80\x80\x80\x01"},
		{measureNATS, pong, ""},
		{measureNATS, pong, "MSG a 1 999999999999\r\n"},
		{measureNATS, pong, "hmsg a 1 2 40000\r\n"},
		{measureNATS, pong, "MSG a 1\r 2\r\nab\r\n"},
		{measureNATS, pong, "MSG a 1 2\r\nabcd\r\n"},
		{measureNATS, pong, "INFO " + strings.Repeat("x", frameBuffer)},
	} {
		got, err := readFrames(c.measure, iotest.OneByteReader(strings.NewReader(c.good+c.bad)))
		if string(got) != c.good || (err == errFrame) != (c.bad != "") {
			t.Errorf("%.40q: got %q, %v", c.bad, got, err)
		}
	}
}

// Whatever passes the frames must not make a library's parser panic.
func FuzzFrames(f *testing.F) {
	f.Add([]byte("\x20\x06\x00\x00\x03\x21\x00\x14\x40\x04\x00\x01\x87\x00\xe0\x02\x9c\x00"))
	f.Add([]byte("HMSG a 1 16 16\r\nNATS/1.0 503\r\n\r\n\r\n"))
	f.Add([]byte("\r\nNATS/1.0 5\r\n:\r\na:\r\n\r\n"))
	f.Add([]byte("\r\nNATS/1.0 \r\n\r\n"))
	f.Fuzz(func(t *testing.T, input []byte) {
		for _, measure := range []func(*bufio.Reader) (int, error){measureMQTT, measureNATS} {
			if passed, _ := readFrames(measure, bytes.NewReader(input)); !bytes.HasPrefix(input, passed) {
				t.Fatalf("%q became %q", input, passed)
			}
		}
		framed := &framedConn{reader: bufio.NewReader(bytes.NewReader(input)), measure: measureMQTT}
		for err := error(nil); err == nil; {
			_, err = packets.ReadPacket(framed)
		}
		_, header, _ := bytes.Cut(input, crlf)
		nats.DecodeHeadersMsg(header)
	})
}

// A broker in memory answers CONNECT with the given bytes, and hangs up.
func TestOddBrokers(t *testing.T) {
	for answer, want := range map[string]string{
		"\x20\x0c\x00\x9c\x09\x1c\x00\x06b.test":        "the broker rejected the connection: it redirects to another server; set url to that server (0x9C)",
		"\x20\x05\x00\x00\x02\x24\x00":                  "the broker supports only QoS 0, but QoS 1 is required so that messages are acknowledged",
		"\x20\x02\x00\x01":                              "check that it supports MQTT 5",
		"\x20\xff\xff\xff\x7f":                          errFrame.Error(),
		"\x20\x07\x00\x00\x04\x15\x00\x01x\xe0\x01\x8b": "the broker closed the connection: it is shutting down (0x8B)", // names a method of authentication
	} {
		dials := 0
		guard := &outbound.Guard{Targets: loopbackEnv.Guard.Targets, Dial: func(context.Context, string, string) (net.Conn, error) {
			dials++
			ours, broker := net.Pipe()
			go func() {
				defer broker.Close()
				packets.ReadPacket(broker)
				io.WriteString(broker, answer)
				if strings.Contains(want, "QoS") { // this one has accepted the client, and its hanging up would be a second cause
					_, _ = io.Copy(io.Discard, broker)
				}
			}()
			return ours, nil
		}}
		broker, _ := Open(Config{Type: "mqtt", URL: "mqtt://127.0.0.1"}, Env{Guard: guard})
		if n, err := broker.Send(t.Context(), batchOf(1)); n != 0 || err == nil || !strings.Contains(err.Error(), want) || dials != 1 {
			t.Errorf("%q: got %d, %v after %d dials; want %q", answer, n, err, dials, want)
		}
		broker.Close()
	}
}

// A NATS server in memory announces another one, sees the login, and hangs up.
func TestNATSLoginsAndAnnouncedServers(t *testing.T) {
	user, _ := nkeys.CreateUser(nkeys.AlgEd25519)
	seed, _ := user.Seed()
	signature, _ := user.Sign([]byte("nonce"))
	credentials := "-----BEGIN NATS USER JWT-----\na.b.c\n------END NATS USER JWT------\n\n" +
		"-----BEGIN USER NKEY SEED-----\n" + string(seed) + "\n------END USER NKEY SEED------\n"
	for want, secrets := range map[string]Secrets{
		`"auth_token":"hunter2"`: {Token: "hunter2"},
		`"jwt":"a.b.c","sig":"` + base64.RawURLEncoding.EncodeToString(signature): {Credentials: credentials},
	} {
		logins := make(chan string, 10)
		guard := &outbound.Guard{Targets: loopbackEnv.Guard.Targets, Dial: func(context.Context, string, string) (net.Conn, error) {
			ours, server := net.Pipe()
			go func() {
				defer server.Close()
				io.WriteString(server, `INFO {"headers":true,"max_payload":9999,"proto":1,"nonce":"nonce","connect_urls":["127.0.0.1:1"]}`+"\r\n")
				lines := bufio.NewReader(server)
				login, _ := lines.ReadString('\n')
				logins <- login
				lines.ReadString('\n')
				io.WriteString(server, "PONG\r\n")
			}()
			return ours, nil
		}}
		stream, err := Open(Config{Type: "nats", URL: "nats://127.0.0.1", Secrets: secrets}, Env{Guard: guard})
		if err != nil {
			t.Fatal(err)
		}
		n, err := stream.Send(t.Context(), batchOf(1))
		if login := <-logins; n != 0 || err == nil || !strings.Contains(login, want) || len(logins) > 0 {
			t.Errorf("got %d, %v after the login %s and %d more", n, err, login, len(logins))
		}
		stream.Close()
	}
}

func FuzzCleanJSON(f *testing.F) {
	f.Add(`"\u0000 \\u0000 \\\u0000 \ud83d\ude00 \ud83d\ud83d\ude00 \uDE00 \u00e9"`)
	f.Fuzz(func(t *testing.T, text string) {
		var before, after string
		if json.Unmarshal([]byte(text), &before) != nil {
			return
		}
		cleaned := cleanJSON([]byte(text))
		if err := json.Unmarshal(cleaned, &after); err != nil || after != strings.ReplaceAll(before, "\x00", "\uFFFD") {
			t.Errorf("%s became %s: %v", text, cleaned, err)
		}
	})
}

// A topic has the levels of its template, whatever the device is called.
func FuzzTopic(f *testing.F) {
	f.Add("a.{tenant}/{endpoint}x", "+/#.*> $\x00\uffff\xff")
	f.Fuzz(func(t *testing.T, text, endpoint string) {
		for _, syntax := range []topicSyntax{mqttSyntax, natsSyntax} {
			parts, err := syntax.parse(text)
			if err != nil || !isPlainText(text) {
				continue
			}
			m := &batchOf(1)[0]
			m.Endpoint = endpoint
			topic, err := parts.expand(m)
			if err == nil && (!isPlainText(topic) || strings.ContainsAny(topic, syntax.forbidden+"{}") ||
				strings.Count(topic, syntax.separator) != strings.Count(strings.Join(parts, ""), syntax.separator)) {
				t.Errorf("%q with %q gives %q", text, endpoint, topic)
			}
		}
	})
}
