package dtlsfront

import (
	"crypto/hmac"
	"crypto/sha256"
	"hash"

	"dormouse/codec/dtlsrec"
)

// Bytes of the master secret, and of a Finished (RFC 5246 section 7.4.9).
const masterLen, verifyLen = 48, 12

// candidate is a premaster secret that the client may have, and the keys that follow from it.
// There are two while a pre-shared key is being replaced.
type candidate struct {
	premaster  []byte
	credential Credential // of a pre-shared key
	client     *Client    // nil with a pre-shared key

	master  dtlsrec.PRF
	secrets dtlsrec.Secrets // derived
	cipher  *dtlsrec.Cipher
}

// derive makes the keys. The master secret is that of RFC 7627 section 4, for which digest is
// the hash of all messages up to the ClientKeyExchange, or else that of RFC 5246 section 8.1.
func (c *candidate) derive(h *hellos, digest []byte) (err error) {
	var master []byte
	if premaster := dtlsrec.NewPRF(c.premaster); h.client.extendedMaster {
		master = premaster.Expand(masterLen, "extended master secret", digest)
	} else {
		master = premaster.Expand(masterLen, "master secret", h.client.random[:], h.random[:])
	}
	c.premaster, c.master = nil, dtlsrec.NewPRF(master)
	c.secrets, err = dtlsrec.Secrets{Suite: h.suite, Master: master, ClientRandom: h.client.random, ServerRandom: h.random}.Derive()
	if err == nil {
		c.cipher, err = dtlsrec.NewCipher(c.secrets, true)
	}
	return err
}

// finishedCheck checks the client's Finished against the keys and all messages before it.
// Whoever changed one of those on its way is noticed here.
type finishedCheck struct {
	transcript hash.Hash // of the messages so far
	candidates []candidate
	chosen     *candidate // the one that has opened a record
	received   uint64     // the highest number of such a record
	fragments  partial
}

// newFinishedCheck does the key exchange for a client's flight that is ready. It may block.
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
	for i := 0; i < len(check.candidates) && err == nil; i++ {
		err = check.candidates[i].derive(r.hellos, digest)
	}
	return check, err
}

// open returns the handshake messages in a record of epoch 1, or nil. The first record that a
// candidate opens chooses that candidate.
func (c *finishedCheck) open(record []byte, cidLen int) []byte {
	header, fragment, _, _ := dtlsrec.ParseHeader(record, cidLen) // it was parsed before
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

// add takes what open returned, and reports that the Finished is whole and right.
func (c *finishedCheck) add(content []byte, sequence uint16) (proven bool, err error) {
	for len(content) > 0 {
		m, fragment, rest, err := dtlsrec.ParseHandshake(content)
		if err != nil || m.Type != dtlsrec.Finished || m.Length != verifyLen {
			return false, errWrongFinished
		}
		if theirs := c.fragments.add(m, fragment); theirs != nil {
			if !hmac.Equal(theirs, c.finished("client finished", sequence)) {
				return false, errWrongFinished
			}
			c.transcript.Write(theirs)
			return true, nil
		}
		content = rest
	}
	return false, nil
}

// finished is the message of one side for the transcript so far.
func (c *finishedCheck) finished(label string, sequence uint16) []byte {
	return message(dtlsrec.Finished, sequence, c.chosen.master.Expand(verifyLen, label, c.transcript.Sum(nil)))
}
