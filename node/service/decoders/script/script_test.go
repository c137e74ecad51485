package script

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
)

// patient has a limit that no slow machine reaches.
var patient = Options{Workers: 2, CPU: time.Minute}

func openPool(t testing.TB, o Options) *Pool {
	p := NewPool(o)
	t.Cleanup(p.Close)
	return p
}

func newCall(source string) *Call {
	return &Call{
		Tenant: "acme", Decoder: "tank", Program: NewProgram(source),
		Bytes: []byte{1, 2, 255}, FPort: 7, Time: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Path: "/31000/0/0",
	}
}

func decoder(body string) string { return "function decodeUplink(input) { " + body + " }" }

func runScript(t testing.TB, p *Pool, source string) Result {
	t.Helper()
	result, err := p.Run(t.Context(), newCall(source))
	if err != nil {
		t.Error(err)
	}
	return result
}

func expectJSON(t testing.TB, p *Pool, source, want string) {
	t.Helper()
	if r := runScript(t, p, source); string(r.JSON) != want || r.Failure != "" {
		t.Errorf("%.200q\n got %s %s\nwant %s", source, r.JSON, r.Failure, want)
	}
}

func TestFormsOfScripts(t *testing.T) {
	p := openPool(t, patient)
	plain := decoder("return input.fPort")
	for _, source := range []string{
		plain,
		"\ufeff#!/usr/bin/env node\r\n" + plain + "\r\n",
		"// a comment\r" + plain,
		"// \x00 \xb0C\n/* \x00 \xb0 */" + plain,
		plain + strings.Repeat(" ", MaxSource-len(plain)),
		`"use strict"; ` + plain,
		"async " + decoder("await 0; return 7"),
		decoder("undeclared = 07; return this.undeclared"),
		"const decodeUplink = (input) => input.fPort",
		"let decodeUplink = function () { return Promise.resolve(7) }",
		"module.exports = { n: 7, decodeUplink() { return this.n } }",
		"exports.decodeUplink = () => decodeUplink({ fPort: 7 }) - 1; " + decoder("return input.fPort + 1"),
		"exports.driver = { decodeUplink: () => 7 }",
		"const driver = { decodeUplink: () => 7 }",
		"const module = null, exports = 1, console = 2, JSON = 3, Date = 4, Buffer = 5; " + plain,
		"function Buffer() { this.n = 7 }" + decoder("return new Buffer().n"),
		"var Buffer = 7; " + decoder("return Buffer"),
		"var Buffer = Buffer || null; " + decoder("return Buffer.alloc(7).length"),
		"if (typeof require === 'function') require('x'); " + plain,
		"function depth(n) { return n ? depth(n - 1) : 7 }" + decoder("return depth("+deepCalls+")"),
	} {
		expectJSON(t, p, source, "7")
		if problem, err := p.Check(t.Context(), "acme", NewProgram(source)); problem != "" || err != nil {
			t.Errorf("%.200q: %s, %v", source, problem, err)
		}
	}
}

func TestValues(t *testing.T) {
	p := openPool(t, patient)
	for _, c := range [][2]string{
		{`input`, `{"bytes":[1,2,255],"fPort":7,"recvTime":"2026-01-02T03:04:05.000Z","resourcePath":"/31000/0/0","variables":{}}`},
		{`undefined`, `null`},
		{`[2n ** 64n - 1n, -5n, NaN, 1 / 0, new Date(NaN), "°\0\ud800"]`, `[18446744073709551615,-5,null,null,null,"°\u0000\ud800"]`},
		{`{ errors: [new RangeError("too short")] }`, `{"errors":["RangeError: too short"]}`},
		{`[new Date(), Date.now(), Date()]`, `["2026-01-02T03:04:05.000Z",1767323045000,"Fri Jan 02 2026 03:04:05 GMT+0000"]`},
		{`[new Date(2020, 6, 1), input.recvTime instanceof Date, new Date().constructor === Date]`, `["2020-07-01T00:00:00.000Z",true,true]`},
		{`new Date().toLocaleString("en-US", { timeZone: "UTC" })`, `"1/2/2026, 3:04:05 AM"`},
		{`(() => { while (Date.now() - input.recvTime < 2); return 1 })()`, `1`},
		{`["std", "os", "process", "require", "fetch", "print", "setTimeout", "hostLog", "hostLoadBuffer"].filter((n) => n in globalThis)`, `[]`},
		{`Promise.allSettled([import("std"), import("os"), import("./call.js")]).then((all) => all.map((r) => r.status))`, `["rejected","rejected","rejected"]`},
	} {
		expectJSON(t, p, decoder("return "+c[0]), c[1])
	}
}

func TestBuffer(t *testing.T) {
	p := openPool(t, patient)
	for _, c := range [][2]string{
		{`b.slice(6)`, `{"type":"Buffer","data":[0,1]}`},
		{`[b.readUInt8(), b.readInt8(1), b.readUint16LE(0), b.readInt16BE(0), b.slice(2).readFloatBE(), b.readBigUInt64BE()]`, `[255,-2,65279,-2,1.5,18446251217622401025]`},
		{`[b.readIntBE(0, 3), b.readUIntLE(0, 3), b.readIntLE(1, 3)]`, `[-449,4194047,-4177922]`},
		{`[b.slice(4).writeUInt16LE(258, 1), b.toString("hex", 4)]`, `[3,"00020101"]`},
		{`["base64", "ascii", "latin1", "UTF-8"].map((e) => Buffer.from("é").toString(e))`, `["w6k=","C)","Ã©","é"]`},
		{`Buffer.from("41e282f09f9880ffeda080", "hex").toString()`, "\"A\ufffd😀\ufffd\ufffd\ufffd\ufffd\""},
		{`[Buffer.from("0A1x22", "hex"), Buffer.from("-_8\n", "base64"), Buffer.from(input.bytes, "hex"), Buffer.from(b.buffer, 1, 2)].map(hex)`, `["0a","fbff","0102ff","fe3f"]`},
		{`[Buffer.concat([b.slice(7), b, b], 3), Buffer.alloc(3, "ab"), Buffer.alloc(3).fill(1, 1)].map(hex)`, `["01fffe","616261","000101"]`},
		{`[b.indexOf("3fc0", "hex"), b.lastIndexOf(0), b.includes("x"), b.equals(Buffer.from(b)), Buffer.isBuffer(input.bytes), Buffer.byteLength("€")]`, `[2,6,false,true,false,3]`},
		{`[new TextDecoder().decode(Buffer.from("\ufeff€")), atob("6Q=="), btoa("é")]`, `["€","é","6Q=="]`},
	} {
		expectJSON(t, p, decoder(`const b = Buffer.from("fffe3fc000000001", "hex"), hex = (b) => b.toString("hex"); return `+c[0]), c[1])
	}
}

func TestEachCallHasAFreshState(t *testing.T) {
	p := openPool(t, patient)
	for range 3 {
		expectJSON(t, p, "let n = 0; "+decoder("return [++n, ...[globalThis, Array.prototype, Buffer].map((o) => o.calls = (o.calls ?? 0) + 1)]"), "[1,1,1,1]")
	}
}

func TestOlderEntryPointsAndVariables(t *testing.T) {
	p := openPool(t, patient)
	for _, c := range []struct{ source, want string }{
		{"function Decoder(bytes, port) { return [bytes, port] }", `{"data":[[1,2,255],7]}`},
		{"const Decode = (port, bytes, settings) => [port, bytes, settings, variables]", `{"data":[7,[1,2,255],{},{}]}`},
		{"module.exports = { n: 1, async Decoder() { return this.n } }", `{"data":1}`},
		{"function decodePayload(bytes) { return bytes.length }", `{"data":3}`},
		{"function Decoder() {}", `{}`},
		{"function Decode() { return 1 } function Decoder() { return 2 }", `{"data":2}`},
		{"function Decoder() { return 2 } " + decoder("return input.variables.offset ?? 3"), `3`},
		{"const variables = 4; " + decoder("return variables + (input.variables.offset ?? 0)"), `4`},
	} {
		expectJSON(t, p, c.source, c.want)
	}
}

func TestProblemsOfScripts(t *testing.T) {
	p := openPool(t, patient)
	for _, c := range [][2]string{
		{"", "the script has no function decodeUplink"},
		{"var decodeUplink = 1", "the script has no function decodeUplink"},
		{"function decodePayload(bytes, offset) {}", "Decode(fPort, bytes, variables) or decodePayload(bytes)"},
		{"function encodeDownlink(input) {}", "it only encodes commands"},
		{"\r\n\rvar = 1", "line 3: SyntaxError"},
		{"\nnull.x", "line 2: TypeError"},
		{"\nconst x = require('x')", "line 2: the script calls require()"},
		{"\nexport " + decoder(""), "line 2: import and export are not supported"},
		{"import * as os from 'os'", "line 1: import and export are not supported"},
		{decoder("") + "\n\x00 more", "line 2 contains a NUL"},
		{"\xff\xfev\x00a\x00r\x00", "save the script as UTF-8"},
		{"\nvar unit = '\xb0C'", "line 2 is not valid UTF-8"},
		{strings.Repeat(" ", MaxSource+1), sourceFailure},
		{strings.Repeat("[", 5000), stackFailure},
	} {
		problem, err := p.Check(t.Context(), "acme", NewProgram(c[0]))
		if failure := runScript(t, p, c[0]).Failure; err != nil || !strings.Contains(problem, c[1]) || failure != problem {
			t.Errorf("%.80q: %q, %v; a run says %q; want %q", c[0], problem, err, failure, c[1])
		}
	}
}

func TestExceptions(t *testing.T) {
	p := openPool(t, patient)
	for _, c := range [][2]string{
		{"\n\nthrow new Error('bad port')", "line 3: Error: bad port"},
		{"\nthrow new Error('out of memory')", "line 2: Error: out of memory"},
		{"\nreturn input.a.b", "line 2: TypeError"},
		{"\nJSON.parse('{')", "line 2: SyntaxError"},
		{"\nBuffer.from(input.bytes).slice(0, 2).readUInt16BE(1)", "line 2: RangeError: 2 bytes at offset 1"},
		{"return (async () => { await 0;\nthrow new Error('late') })()", "line 2: Error: late"},
		{"new Date().toLocaleString('fr', { timeZone: 'Europe/Paris' })", "line 1: RangeError: the zone Europe/Paris is not available"},
		{"throw 'bad port'", "the script threw an exception: bad port"},
		{"throw { code: 5 }", `the script threw an exception: {"code":5}`},
		{"throw 'é'.repeat(1e5)", "the script threw an exception: éé"},
		{"return new Promise(() => {})", "the promise of decodeUplink is never settled"},
		{"input.self = input; return input", "the script threw an exception: TypeError: circular"},
		{"return 'x'.repeat(2 ** 20 - 1)", resultFailure},
		{"return 'é'.repeat(2 ** 19)", resultFailure},
		{"Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)", "line 1: "},
	} {
		r := runScript(t, p, decoder("console.warn('port', 7, { a: [1n] }); "+c[0]))
		if !strings.HasPrefix(r.Failure, c[1]) || len(r.Failure) > 2*maxMessage || r.JSON != nil || r.Log != "port 7 {\"a\":[1]}\n" {
			t.Errorf("%q: %q with the log %q, want %q", c[0], r.Failure, r.Log, c[1])
		}
		if problem, _ := p.Check(t.Context(), "acme", NewProgram(decoder(c[0]))); problem != "" {
			t.Errorf("%q: Check has called the function: %s", c[0], problem)
		}
	}
}

func TestLargestLogAndResult(t *testing.T) {
	r := runScript(t, openPool(t, patient), decoder("for (let i = 0; i < 9; i++) console.log('€'.repeat(5000)); return 'x'.repeat(2 ** 20 - 2)"))
	if r.Log != strings.Repeat("€", maxLog/3) || len(r.JSON) != maxResult {
		t.Errorf("%d bytes of log and %d of JSON; %s", len(r.Log), len(r.JSON), r.Failure)
	}
}

// spinInBuiltIn ignores interrupts.
const spinInBuiltIn = "Array.prototype.indexOf.call({ length: 2 ** 50 }, 1)"

func TestLimits(t *testing.T) {
	suite.Integration(t)
	var variables strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&variables, "var v%d;", i)
	}
	for limit, bodies := range map[string][]string{
		"time": {
			"for (;;) try { for (;;); } catch {}",
			spinInBuiltIn,
			"/(a+)+b/.test('a'.repeat(60))",
			"(async () => { for (;;) await 0 })(); return 1",
			"return { toJSON() { for (;;); } }",
		},
		"memory": {
			"'x'.repeat(1e9)",
			"'x'.repeat(2e9)",
			"Buffer.alloc(1e8)",
			"new ArrayBuffer(4e9)",
			"for (let s = 'x'; ; ) s += s",
			"for (const a = []; ; ) a.push(new Array(1000).fill(1))",
			"for (globalThis.list = null; ; ) list = { list }",
			"return (async () => { await 0; for (let list; ; ) list = [list] })()",
			variables.String() + "decodeUplink()",
		},
		"stack": {
			"decodeUplink()",
			"[1].map(decodeUplink)",
			"JSON.parse('['.repeat(1e5))",
			"let a = []; for (let i = 0; i < 5000; i++) a = [a]; return a",
			"const a = []; a[0] = a; a.flat(Infinity)",
			"let p = {}; for (let i = 0, h = {}; i < 1e5; i++) p = new Proxy(p, h); Object.isExtensible(p)",
			"let p = {}; for (let i = 0, h = {}; i < 1e5; i++) p = new Proxy(p, h); Array.isArray(p)",
			"let f = Object; for (let i = 0; i < 2e4; i++) { f = f.bind(); delete f.name } input instanceof f; f()",
			"new RegExp('(?:'.repeat(1e5))",
		},
	} {
		t.Run(limit, func(t *testing.T) {
			t.Parallel()
			o := patient
			if limit == "time" {
				o.CPU = 100 * time.Millisecond
			}
			p := openPool(t, o)
			for _, body := range bodies {
				r := runScript(t, p, "console.log('loaded'); "+decoder(body))
				for _, word := range []string{"time", "memory", "stack"} {
					if strings.Contains(r.Failure, word) != (word == limit) || r.Log != "loaded\n" {
						t.Errorf("%.100s: %q with the log %q", body, r.Failure, r.Log)
						break
					}
				}
				expectJSON(t, p, decoder("return 1"), "1")
			}
		})
	}
}
