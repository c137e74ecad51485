package endmark

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
)

func verified(from io.Reader) io.Reader {
	response := &http.Response{Header: http.Header{Header: {"TOKEN"}}, Body: io.NopCloser(from)}
	Verify(response)
	return response.Body
}

func TestOnlyACompleteBodyEndsWithoutAnError(t *testing.T) {
	for _, content := range []string{"", "row\n", "a\x00TOK\x00\x00TOKEM\x00"} {
		sent := content + string(Of("TOKEN"))
		for _, deliver := range []func(io.Reader) io.Reader{iotest.OneByteReader, iotest.DataErrReader} {
			for length := range len(sent) + 1 {
				got, err := io.ReadAll(verified(deliver(strings.NewReader(sent[:length]))))
				isWhole := err == nil && string(got) == content
				isCutOff := errors.Is(err, io.ErrUnexpectedEOF) && strings.HasPrefix(content, string(got))
				if length == len(sent) && !isWhole || length < len(sent) && !isCutOff {
					t.Errorf("%q gives %q, %v", sent[:length], got, err)
				}
			}
		}
	}
}

func TestAnEventIsPassedOnAtOnce(t *testing.T) {
	const event = "data: 1\n\n"
	blocked := errors.New("the reader has waited for more")
	got := make([]byte, 100)
	n, err := verified(io.MultiReader(strings.NewReader(event), iotest.ErrReader(blocked))).Read(got)
	if string(got[:n]) != event || err != nil {
		t.Errorf("got %q, %v", got[:n], err)
	}
}
