package intake

import "dormouse/codec/coap"

// DownloadSegment is the first segment of the path of firmware: /f/{token}.
const DownloadSegment = "f"

// IsDownload reports that a message which Sort refused is a request for firmware. That is not
// part of LwM2M: it has no owner, and any node answers it.
func IsDownload(m *coap.Message, fault Fault) bool {
	if fault != UnknownPath {
		return false
	}
	first, token, more := m.Segments()
	return string(first) == DownloadSegment && len(token) > 0 && !more
}
