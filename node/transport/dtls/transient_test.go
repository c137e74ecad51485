package dtls

import (
	"errors"
	"testing"

	"dormouse/codec/wire"
)

// The key cannot be read at the first try, and the session cannot be stored at the second.
func TestAHandshakeOutlastsTransientErrors(t *testing.T) {
	for _, kind := range scriptKinds {
		t.Run(kind, func(t *testing.T) {
			noLeader, try := errors.New("no leader"), 1
			inBubble(t, func(n *network, o *Options) {
				withCertificates(n, o)
				keys, authenticate, commit := keysOf(o.PSK), o.Authenticate, o.Commit
				o.Transient = func(err error) bool { return errors.Is(err, noLeader) }
				o.Keys = func(path wire.ReturnPath, identity []byte) ([]Credential, error) {
					if try == 1 {
						return nil, noLeader
					}
					return keys(path, identity)
				}
				o.Authenticate = func(path wire.ReturnPath, c Client) (Credential, error) {
					if try == 1 {
						return Credential{}, noLeader
					}
					return authenticate(path, c)
				}
				o.Commit = func(e Established, done func(error)) {
					if try == 2 {
						done(noLeader)
					} else {
						commit(e, done)
					}
				}
			}, func(t *testing.T, n *network) {
				s := newScript(t, n, kind)
				flight := s.answer(s.greet())
				for ; try < 3; try++ {
					if answers := s.send(flight...); len(answers) != 0 {
						t.Fatalf("try %d is answered: % x", try, answers)
					}
				}
				if !s.finished(s.send(flight...)) || len(n.failed) != 0 || n.front.HalfOpen() != 0 {
					t.Errorf("sessions %+v, failed %+v", n.sessions, n.failed)
				}
			})
		})
	}
}
