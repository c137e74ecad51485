package textfile

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

func readStream(file, encoding string) (string, error) {
	s, err := NewStream(strings.NewReader(file), encoding)
	var all strings.Builder
	for err == nil {
		var lines string
		lines, err = s.Next()
		all.WriteString(lines)
	}
	if err != io.EOF {
		return "", err
	}
	return all.String(), nil
}

func TestAStreamDecodesLikeAWholeFile(t *testing.T) {
	many := func(line string) string { return strings.Repeat(line, usualBuffer/2) }
	for i, c := range []struct{ file, encoding string }{
		{"", ""},
		{"a", "nonsense"},
		{"\ufeff" + many("ä;b\r\n") + "end", ""},
		{many("\xb3;b\n"), "windows-1250"},
		{many("a;b\n") + "\xb3\n", ""},
		{"\xff\xfe" + many("a\x00\x42\x01\n\x00"), "windows-1250"},
		{"a\x00b\x00", ""},
		{many("abcd\r"), ""},
		{"a\n" + strings.Repeat("ä", MaxLine/2-1) + "\nb\n", ""},
		{"a\r" + many("a\r\n"), ""},
		{"ab\r" + many("a\r\n"), ""},
		{"abc\r" + many("a\r\n"), ""},
	} {
		want, wantErr := DecodeAs([]byte(c.file), c.encoding)
		got, err := readStream(c.file, c.encoding)
		if got != string(want) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
			t.Errorf("case %d: got %d bytes and %v, want %d bytes and %v", i, len(got), err, len(want), wantErr)
		}
	}
}

func TestAStreamRefusesALongLine(t *testing.T) {
	_, err := readStream("a\nb\n"+strings.Repeat("x", 2*MaxLine), "")
	if fmt.Sprint(err) != "line 3 is longer than the limit of 8388608 bytes" {
		t.Errorf("got %v", err)
	}
}
