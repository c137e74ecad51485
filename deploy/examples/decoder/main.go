// Command decoder is an example of a decoder service: it turns the bytes of a climate sensor
// into a measurement, and needs Go's library alone.
//
//	bytes   0 1            2              3
//	        temperature    humidity, %    battery, % (may be missing)
//	        in 0.1 °C, big-endian, with sign
//
// Try it with a node on the same machine, which must be started with
// --decoder-targets 127.0.0.1:
//
//	DECODER_SECRET=whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw go run ./deploy/examples/decoder
//	echo whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw | dormouse decoders add climate http://127.0.0.1:8090 --secret-file -
//	dormouse decoders try climate 00eb37
package main

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"
)

// request is what the server sends.
type request struct {
	Args           struct{ ResourcePath string }
	SourceDeviceID string
	ServiceKey     string // the name that the server has for this decoder
	Value          string // bytes in hex
}

// answer is what it takes. A measurement without a time is of the value's.
type answer struct {
	Measurements []measurement `json:"measurements,omitempty"`
	Alarms       []alarm       `json:"alarms,omitempty"`
	Success      bool          `json:"success"`
	Message      string        `json:"message,omitempty"` // why not
}

type measurement struct {
	Type   string  `json:"type"`
	Series string  `json:"series"`
	Values []value `json:"values"`
}

type value struct {
	Name  string  `json:"seriesName"`
	Unit  string  `json:"unit"`
	Value float64 `json:"value"`
}

type alarm struct {
	Type     string `json:"type"`
	Text     string `json:"text"`
	Severity string `json:"severity"`
	Status   string `json:"status"`
}

// decode is the decoder. Bytes that no other try would make better are an answer without
// success: the server does not send them again by itself.
func decode(b []byte) answer {
	if len(b) < 3 || len(b) > 4 {
		return answer{Message: fmt.Sprintf("the payload has %d bytes, but a climate sensor message must have 3 or 4 bytes", len(b))}
	}
	a := answer{Success: true, Measurements: []measurement{{
		Type: "climate", Series: "climate",
		Values: []value{
			{"temperature", "C", float64(int16(binary.BigEndian.Uint16(b))) / 10},
			{"humidity", "%", float64(b[2])},
		},
	}}}
	if len(b) == 4 {
		low := alarm{Type: "climate_battery", Text: "The battery is low", Severity: "MINOR", Status: "CLEARED"}
		if b[3] < 10 {
			low.Status = "ACTIVE"
		}
		a.Alarms = []alarm{low}
	}
	return a
}

// maxRequest bounds what is read, in bytes: a value has at most 64 KiB, and is sent in hex.
const maxRequest = 256 << 10

// handler answers POST /decode. Without a key it answers everybody.
func handler(key []byte, now func() time.Time) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /decode", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequest))
		if err == nil && key != nil {
			err = verify(key, r.Header, body, now())
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		var q request
		var bytes []byte
		err = json.Unmarshal(body, &q)
		if err == nil {
			bytes, err = hex.DecodeString(q.Value)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(decode(bytes)); err != nil {
			log.Printf("cannot write the response for a value of %s: %v", q.Args.ResourcePath, err)
		}
	})
	return mux
}

// verify checks the signature of a request (Standard Webhooks). One that is older than five
// minutes may be a repetition by somebody else.
func verify(key []byte, h http.Header, body []byte, now time.Time) error {
	seconds, err := strconv.ParseInt(h.Get("webhook-timestamp"), 10, 64)
	if err != nil || now.Sub(time.Unix(seconds, 0)).Abs() > 5*time.Minute {
		return errors.New("the request is not signed, or its timestamp is more than 5 minutes from the current time")
	}
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "%s.%d.%s", h.Get("webhook-id"), seconds, body)
	want := "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
	for _, signature := range strings.Fields(h.Get("webhook-signature")) {
		if hmac.Equal([]byte(signature), []byte(want)) {
			return nil
		}
	}
	return errors.New("the request's signature does not match the secret")
}

// keyOf is what a secret signs with.
func keyOf(secret string) ([]byte, error) {
	encoded, found := strings.CutPrefix(secret, "whsec_")
	switch {
	case secret == "":
		return nil, nil
	case !found:
		return []byte(secret), nil
	}
	return base64.StdEncoding.DecodeString(encoded)
}

func main() {
	key, err := keyOf(os.Getenv("DECODER_SECRET"))
	if err != nil {
		log.Fatal("DECODER_SECRET: ", err)
	}
	address := cmp.Or(os.Getenv("DECODER_ADDRESS"), "127.0.0.1:8090")
	server := http.Server{Addr: address, Handler: handler(key, time.Now), ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second}
	log.Print("the decoder is listening at http://", address, "/decode")
	log.Fatal(server.ListenAndServe())
}
