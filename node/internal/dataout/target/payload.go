package target

import (
	"iter"
	"time"

	"dormouse/node/internal/dataout/feed"
)

const formatData = "data"

// envelopeSize is enough room for what a CloudEvent adds to its data, in bytes.
const envelopeSize = 320

// appendPayload appends a message in the Config's format.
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

// attributes yields those of the CloudEvent if the payload is the data alone. They then travel as
// headers, as in the binary mode of CloudEvents, so a receiver can still tell duplicates and gaps.
// None of them holds text of a device.
func (c *Config) attributes(m *feed.Message) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		_ = c.Format == formatData && yield("specversion", "1.0") && yield("id", m.ID) && yield("source", m.Source) &&
			yield("type", m.Type) && yield("time", m.Time.UTC().Format(time.RFC3339Nano)) &&
			m.Device != 0 && yield("subject", m.Device.String())
	}
}
