package browser

import (
	"net/url"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

const tankScript = `function decodeUplink(input) {
  if (input.bytes.length < 2) return {errors: ["The payload is too short."]};
  console.log("port", input.fPort);
  return {
    data: {level: input.bytes[1], battery: {percent: 9}, serial: "<b>A7</b>"},
    warnings: ["The battery is " + "low."]
  };
}`

// Somebody pastes a script, tries it on a device's payload, saves and connects it, and mends it.
func TestDecoderScript(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	n.types(t, definition(3303, "Temperature", "0 Payload|R|Opaque|"))
	d := n.device(t, "tank-1")
	send := func(payload ...byte) {
		if code, err := d.Send(lwm2m.Node{Path: lwm2m.NewPath(3303, 0, 0), Value: lwm2m.Opaque(payload)}); code != coap.Changed {
			t.Fatal(code, err)
		}
	}
	send(0, 100)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/types/decoders")
	w.press("Add a script")
	w.see("New decoder script")
	w.fill("Script", tankScript)
	w.until("the numbers of its lines", `document.querySelector(".line-numbers").textContent === "1\n2\n3\n4\n5\n6\n7\n8"`)
	w.picture("script-lines")
	w.fill("Name", "tank")
	w.fill("Port", "7")
	w.fill("Bytes in hex", "0x00")
	w.press("Decode")
	w.within("result", "The payload is too short.")

	w.fill("Output", `{"fields": {"level": {"measurment": {}}}}`)
	w.press("Save")
	w.within("wrong-output", "measurment")
	w.expected("422")
	w.inspectInPlace("decoder-script-refused")
	w.fill("Output", `{"fields": {"level": {"measurement": {"type": "fill", "series": "fill.L", "unit": "cm"}}}}`)
	n.searchable(t, "tank-1")
	w.fill("Device", "pump")
	w.until("no suggestion", `document.getElementById("devices").options.length === 0`)
	w.fill("Device", "tank-1")
	w.until("a suggestion", `document.getElementById("devices").options[0].value === "tank-1"`)
	w.press("Decode its last payload")
	for _, text := range []string{"/3303/0/0", "0064", "fill.L", "A7", "The battery is low.", "port 7"} {
		w.within("result", text)
	}
	w.inspectInPlace("decoder-script-tried")
	w.press("Save")
	w.see("No resource sends its values")

	n.becomes(t, "3303/resources/0", `{"customActions":[{"decoder":"tank"}]}`)
	if err := apptest.Eventually(func() error { // nodes look for changed types now and then
		if send(0); !strings.Contains(w.text(), "could not be decoded") {
			w.pause()
			return errNothing
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	send(0, 101)
	w.within("calls", "The battery is low.")
	w.visit("/ui/types/decoders/tank")
	w.see("This decoder receives the values of /3303/*/0")
	w.fill("Script", `function decodeUplink(input) { return {data: {level: 4711}} }`)
	w.press("Try")
	w.within("result", "4711")
	w.press("Decode again")
	w.see("Save the decoder first")
	w.expected("409")
	w.press("Save")
	w.see("The script has been saved.")
	w.press("Decode again")
	w.within("progress", "Done: 1 payload decoded again")
	w.inspect("decoder-script-stored")
	w.press("Send all again")
	w.awaitGone("could not be decoded")
	w.visit("/ui/types/decoders")
	w.inspect("decoders-with-script")
}

// Without scripts in the browser, the largest script is saved, and each user gets only the buttons that work.
func TestDecoderScriptForms(t *testing.T) {
	t.Parallel()
	n := start(t)
	const page = "/ui/types/decoders/tank"
	admin := reader(t, n)
	f := &plainForm{t, admin, "/ui/types/script", url.Values{}}
	f.read(admin.text(t, f.address))
	f.values.Set("script", tankScript+strings.Repeat("\r\n", 256<<10-len(tankScript)))
	f.values.Set("output", "type: fill")
	f.press("save", 422, tankScript)
	f.values.Set("name", "tank")
	f.press("save", 200, `"type": "fill"`)
	f.press("save", 200, `"type": "fill"`) // a repetition gets the first response
	f.values.Set("submission", "from another tab")
	f.press("save", 409, tankScript)

	n.expect(t, 201, "POST", "/tenant/tenants", `{"id":"acme"}`)
	for _, c := range []struct{ tenant, role, has, lacks string }{
		{"management", "reader", "input.bytes", `name="do"`},
		{"acme", "tenant-admin", `value="decode"|value="redecode"`, `input.bytes|value="save"|/remove`},
	} {
		n.expect(t, 201, "POST", "/user/"+c.tenant+"/users", `{"userName":"bob","password":"`+bobPassword+`","accessRoles":["`+c.role+`"]}`)
		_, text, _ := strings.Cut(readerAs(t, n, c.tenant+"/bob", bobPassword).text(t, page), "<main")
		for part := range strings.SplitSeq(c.has+"|"+c.lacks, "|") {
			if want := strings.Contains(c.has, part); strings.Contains(text, part) != want {
				t.Errorf("the page of a %s has %s: %t", c.role, part, !want)
			}
		}
	}

	n.expect(t, 204, "DELETE", api.DecodersPath+"/tank", "")
	f.address = page
	f.press("save", 404, tankScript)

	n.expect(t, 201, "POST", api.DecodersPath, `{"name":"tank","builtin":"oma-meter"}`)
	f.values = url.Values{"output": {"type: water"}}
	f.read(admin.text(t, page))
	f.values.Set("value", "02 83 19281a 01 83 1a6955b900 190708 83 0c 00 19012c")
	f.press("decode", 200, "water.10266_1")
	f.press("save", 200, "built-in decoder")
}
