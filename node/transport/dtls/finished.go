package dtls

import (
	"crypto/hmac"
	"crypto/sha256"
	"hash"

	"dormouse/codec/dtlsrec"
)

// masterLen and verifyLen are the lengths in bytes of the master secret and of the body of a Finished
// message (RFC 5246 section 7.4.9).
const masterLen, verifyLen = 48, 12

// candidate holds a premaster secret that the client may be using, and the keys derived from it. A
// handshake has several candidates while the device's pre-shared key is being replaced.
type candidate struct {
	premaster  []byte
	credential Credential // set only with a pre-shared key
	client     *Client    // nil with a pre-shared key

	masterSecret [masterLen]byte
	master       dtlsrec.PRF
	secrets      dtlsrec.Secrets // set by derive
	cipher       *dtlsrec.Cipher
}

// derive computes the candidate's master secret and record keys. If the client offered the extended
// master secret, derive follows RFC 7627 section 4 and uses digest, the hash of all messages up to the
// ClientKeyExchange. Otherwise it follows RFC 5246 section 8.1.
func (c *candidate) derive(h *hellos, digest []byte) (err error) {
	var master []byte
	if premaster := dtlsrec.NewPRF(c.premaster); h.client.extendedMaster {
		master = premaster.Expand(masterLen, "extended master secret", digest)
	} else {
		master = premaster.Expand(masterLen, "master secret", h.client.random[:], h.random[:])
	}
	c.premaster, c.masterSecret, c.master = nil, [masterLen]byte(master), dtlsrec.NewPRF(master)
	c.secrets, err = dtlsrec.Secrets{Suite: h.suite, Master: master, ClientRandom: h.client.random, ServerRandom: h.random}.Derive()
	if err == nil {
		c.cipher, err = dtlsrec.NewCipher(c.secrets, true)
	}
	return err
}

// finishedCheck verifies the client's Finished message against the derived keys and all earlier
// handshake messages. This check detects any modification of those messages in transit.
type finishedCheck struct {
	transcript hash.Hash // the running hash of the handshake messages
	candidates []candidate
	chosen     *candidate // the candidate whose keys have decrypted a record
	received   uint64     // the highest sequence number of a decrypted handshake record
	fragments  partial
}

// newFinishedCheck performs the key exchange for a complete client flight, and returns the state needed
// to verify the client's Finished message. It may block while it looks up a key.
func (f *Front) newFinishedCheck(r *running) (check *finishedCheck, err error) {
	check = &finishedCheck{transcript: sha256.New()}
	check.transcript.Write(r.hellos.client.message)
	for _, m := range r.hellos.ours {
		check.transcript.Write(m)
	}
	var digest []byte
	for i, m := range r.flight.messages {
		check.transcript.Write(m)
		if r.flight.expected[i].kind == dtlsrec.ClientKeyExchange {
			digest = check.transcript.Sum(nil)
		}
	}
	if r.hellos.suite.ECDSA() {
		check.candidates, err = f.ecdsaCandidates(r, digest)
	} else {
		check.candidates, err = f.pskCandidates(r)
	}
	if err != nil {
		return check, err
	}
	for i := range check.candidates {
		err = check.candidates[i].derive(r.hellos, digest)
		if err != nil {
			return check, err
		}
	}
	return check, nil
}

// open decrypts a DTLS record of epoch 1 and returns the handshake messages in it. It tries each candidate
// key that the client may be using; the first key that works is kept, and the others are discarded. It
// returns nil if no key works, or if the record is not a handshake record.
func (c *finishedCheck) open(record []byte, cidLen int) []byte {
	header, fragment, _, _ := dtlsrec.ParseHeader(record, cidLen) // cannot fail: the record was parsed before
	for i := range c.candidates {
		content, t, err := c.candidates[i].cipher.Open(nil, header, fragment)
		if err != nil {
			continue
		}
		c.candidates, c.chosen = c.candidates[i:i+1], &c.candidates[i]
		if t != dtlsrec.TypeHandshake {
			return nil
		}
		c.received = max(c.received, header.Sequence)
		return content
	}
	return nil
}

// add processes the decrypted handshake fragments that open returned. It reports whether the client's
// Finished message is complete and correct, and returns errWrongFinished if the content is not the
// expected Finished message.
func (c *finishedCheck) add(content []byte, sequence uint16) (proven bool, err error) {
	theirs, err := c.fragments.addFinished(content)
	if theirs == nil {
		return false, err
	}
	if !hmac.Equal(theirs, c.finished("client finished", sequence)) {
		return false, errWrongFinished
	}
	c.transcript.Write(theirs)
	return true, nil
}

// addFinished adds the fragments in a decrypted record, and returns the client's Finished message once it is complete.
// It returns errWrongFinished if the record holds anything else.
func (p *partial) addFinished(content []byte) (whole []byte, err error) {
	for len(content) > 0 && whole == nil {
		m, fragment, rest, err := dtlsrec.ParseHandshake(content)
		if err != nil || m.Type != dtlsrec.Finished || m.Length != verifyLen {
			return nil, errWrongFinished
		}
		whole = p.add(m, fragment)
		content = rest
	}
	return whole, nil
}

// finished computes the Finished message for the current transcript. label selects the client's or the
// server's message.
func (c *finishedCheck) finished(label string, sequence uint16) []byte {
	return message(dtlsrec.Finished, sequence, c.chosen.master.Expand(verifyLen, label, c.transcript.Sum(nil)))
}
