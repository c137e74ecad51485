package mail

import (
	"errors"
	"net"
	"net/textproto"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wneessen/go-mail/smtp"
)

func TestSlowConfirmationIsAwaitedForTenMinutes(t *testing.T) {
	for delay, want := range map[time.Duration]error{130 * time.Second: nil, 599 * time.Second: nil, 601 * time.Second: ErrUnconfirmed} {
		synctest.Test(t, func(t *testing.T) {
			ours, theirs := net.Pipe()
			ended := make(chan struct{})
			defer func() { ours.Close(); <-ended }()
			go func() { // a failure on this side also fails the client
				defer close(ended)
				server := textproto.NewConn(theirs)
				server.PrintfLine("220 ready")
				server.ReadLine()
				server.PrintfLine("354 continue")
				<-time.After(3 * time.Minute) // a slow transmission must not shorten the wait
				server.ReadDotBytes()
				<-time.After(delay)
				server.PrintfLine("250 accepted")
			}()
			client, err := smtp.NewClient(ours, "example.com")
			m := &Message{Attachment: &Attachment{Name: "a.csv", MediaType: "text/csv", Content: make([]byte, 1<<16)}}
			msg, composeErr := (&Server{From: "a@example.com"}).newMessage([]string{"b@example.com"}, m)
			if err = errors.Join(err, composeErr); err != nil {
				t.Fatal(err)
			}
			if err := (&session{Client: client}).sendData(msg); !errors.Is(err, want) {
				t.Errorf("after %v: %v, want %v", delay, err, want)
			}
		})
	}
}
