package target

import (
	"iter"
	"time"

	"dormouse/node/service/dataout/feed"
)

const formatData = "data"

// envelopeSize is the number of bytes to reserve for the CloudEvent attributes that surround a
// message's data.
const envelopeSize = 384

// appendPayload appends a message to dst in the format that the Config selects: either a complete
// CloudEvent or only the event's data.
func (c *Config) appendPayload(dst []byte, m *feed.Message) []byte {
	if c.Format == formatData {
		return append(dst, m.Data...)
	}
	return m.AppendCloudEvent(dst)
}

func (c *Config) payload(m *feed.Message) []byte {
	return c.appendPayload(make([]byte, 0, len(m.Data)+envelopeSize), m)
}

func (c *Config) contentType() string {
	if c.Format == formatData {
		return "application/json"
	}
	return "application/cloudevents+json"
}

// attributes returns an iterator over the CloudEvent attributes (name and value) to send as headers of a
// message, as in the binary mode of CloudEvents. Headers are needed only if the Config's format is "data", in
// which the payload lacks the attributes with which a receiver detects duplicates and gaps. For any other
// format, the iterator yields nothing. The only text that a device has supplied is percent-encoded.
func (c *Config) attributes(m *feed.Message) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		_ = c.Format == formatData && yield("specversion", "1.0") && yield("id", m.ID) && yield("source", m.Source) &&
			yield("type", m.Type) && yield("time", m.Time.UTC().Format(time.RFC3339Nano)) &&
			m.Device != 0 && yield("subject", m.Device.String()) &&
			m.Endpoint != "" && yield("endpoint", feed.EncodeEndpoint(m.Endpoint, true))
	}
}
