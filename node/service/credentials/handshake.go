package credentials

import (
	"dormouse/codec/wire"
	"dormouse/node/transport/dtls"
)

// HandshakeKeys returns the pre-shared keys of an identity, at the server that the path leads to.
func (s *Store) HandshakeKeys(path wire.ReturnPath, identity []byte) (all []dtls.Credential, err error) {
	lookup := s.KnownKeys
	if path.Bootstrap() {
		lookup = s.KnownBootstrapKeys
	}
	keys, ended, err := lookup(identity)
	for _, k := range keys {
		all = append(all, dtls.Credential{Key: k.Secret, Endpoint: k.Endpoint, Serial: k.Serial})
	}
	for _, k := range ended {
		all = append(all, dtls.Credential{Key: k.Secret, Endpoint: k.Endpoint, IsEnded: true})
	}
	return all, err
}
