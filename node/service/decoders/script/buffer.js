// The parts of Node.js's Buffer that decoders use, with TextDecoder, atob and btoa.
// A call loads this file when its script first reads one of those names.
"use strict";
(function ({ Array, ArrayBuffer, DataView, Math, RangeError, String, TypeError, Uint8Array, parseInt, escape, unescape }) {
  const toLatin1 = (bytes) => Array.from(bytes, (b) => String.fromCharCode(b)).join("");
  const fromLatin1 = (text) => text.split("").map((c) => c.charCodeAt(0));
  const fromBase64 = (text) => Uint8Array.fromBase64(text.split("=")[0].replace(/-/g, "+").replace(/_/g, "/").replace(/[^\w+/]/g, ""));

  // A character of several bytes, or as much of one as is valid (The Unicode Standard, table 3-7).
  const sequence =
    /(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{0,2}|(?:[\xc2-\xdf]|\xe0[\xa0-\xbf]|\xed[\x80-\x9f]|[\xe1-\xec\xee\xef][\x80-\xbf])[\x80-\xbf]?|[\x80-\xff]/g;

  function toUTF8(bytes, fatal) {
    return toLatin1(bytes).replace(sequence, (character) => {
      try {
        return decodeURIComponent(escape(character));
      } catch {
        if (fatal) throw new TypeError("the bytes are not valid UTF-8");
        return "\ufffd";
      }
    });
  }

  const codecs = {
    utf8: { toText: toUTF8, toBytes: (text) => fromLatin1(unescape(encodeURIComponent(text.toWellFormed()))) },
    hex: { toText: (bytes) => bytes.toHex(), toBytes: (text) => (text.match(/[\da-f]{2}/giy) ?? []).map((pair) => parseInt(pair, 16)) },
    base64: { toText: (bytes) => bytes.toBase64(), toBytes: fromBase64 },
    ascii: { toText: (bytes) => toLatin1(bytes.map((b) => b & 127)), toBytes: fromLatin1 },
    latin1: { toText: toLatin1, toBytes: fromLatin1 },
    binary: { toText: toLatin1, toBytes: fromLatin1 },
  };

  function findCodec(encoding) {
    const codec = codecs[String(encoding || "utf8").toLowerCase().replace("-", "")];
    if (!codec) throw new TypeError(`the encoding ${encoding} is not available`);
    return codec;
  }

  const toBytes = (value, encoding) => (typeof value === "string" ? findCodec(encoding).toBytes(value) : value);
  const toPattern = (value, encoding) => Buffer.from(typeof value === "number" ? [value] : value, encoding);

  class Buffer extends Uint8Array {
    constructor(value, encodingOrOffset, length) {
      super(toBytes(value, encodingOrOffset), encodingOrOffset, length);
    }
    static from(value, encodingOrOffset, length) {
      if (value == null || typeof value === "number") throw new TypeError(`Buffer.from needs a text or bytes, not ${value}`);
      return new Buffer(value.type === "Buffer" ? value.data : value, encodingOrOffset, length);
    }
    static alloc = (size, value, encoding) => (value ? new Buffer(size).fill(toPattern(value, encoding)) : new Buffer(size));
    static allocUnsafe = (size) => new Buffer(size);
    static isBuffer = (value) => value instanceof Buffer;
    static byteLength = (value, encoding) => Buffer.from(value, encoding).length;
    static concat(list, length = list.reduce((sum, part) => sum + part.length, 0)) {
      const all = new Buffer(length);
      list.reduce((at, part) => at + Buffer.from(part).copy(all, at), 0);
      return all;
    }
    copy(target, at = 0, start, end) {
      const part = this.subarray(start, end).subarray(0, target.length - at);
      target.set(part, at);
      return part.length;
    }
    equals(other) {
      return this.length === other.length && this.every((b, i) => b === other[i]);
    }
    fill(value, ...range) {
      const pattern = toPattern(value, typeof range.at(-1) === "string" ? range.pop() : "");
      if (pattern.length === 1) return super.fill(pattern[0], ...range);
      this.subarray(...range).forEach((_, i, part) => (part[i] = pattern[i % pattern.length]));
      return this;
    }
    includes(...values) {
      return this.indexOf(...values) >= 0;
    }
    slice(start, end) {
      return this.subarray(start, end);
    }
    toString(encoding, start = 0, end = this.length) {
      return findCodec(encoding).toText(this.subarray(Math.max(start, 0), Math.max(end, 0)));
    }
    toJSON() {
      return { type: "Buffer", data: Array.from(this) };
    }
  }
  const methods = Buffer.prototype;

  // Those of Uint8Array would never find a text or several bytes.
  for (const name of ["indexOf", "lastIndexOf"]) {
    methods[name] = function (value, from, encoding) {
      if (typeof from === "string") [from, encoding] = [undefined, from];
      return toLatin1(this)[name](toLatin1(toPattern(value, encoding)), from < 0 ? from + this.length : from);
    };
  }

  function view(buffer, at, size) {
    if (at !== at >>> 0 || !(at + size <= buffer.length)) {
      throw new RangeError(`${size} bytes at offset ${at} are outside of a Buffer of ${buffer.length}`);
    }
    return new DataView(buffer.buffer, buffer.byteOffset + at, size);
  }

  function addMethod(name, method) {
    methods[name] = methods[name.replace("Uint", "UInt")] = method;
  }

  const sizes = { Int8: 1, Uint8: 1, Int16: 2, Uint16: 2, Int32: 4, Uint32: 4, BigInt64: 8, BigUint64: 8, Float32: 4, Float64: 8 };
  for (const order of ["BE", "LE"]) {
    const little = order === "LE";
    for (const [type, size] of Object.entries(sizes)) {
      const name = size === 1 ? type : ({ Float32: "Float", Float64: "Double" }[type] ?? type) + order;
      addMethod("read" + name, function (at = 0) {
        return view(this, at, size)["get" + type](0, little);
      });
      addMethod("write" + name, function (value, at = 0) {
        view(this, at, size)["set" + type](0, value, little);
        return at + size;
      });
    }
    for (const type of ["Int", "Uint"]) {
      addMethod("read" + type + order, function (at, size) {
        if (!(size >= 1 && size <= 6)) throw new RangeError(`an integer has 1 to 6 bytes, not ${size}`);
        const bytes = view(this, at, size);
        let value = bytes["get" + type + 8](little ? size - 1 : 0);
        for (let i = 1; i < size; i++) value = value * 256 + bytes.getUint8(little ? size - 1 - i : i);
        return value;
      });
    }
  }

  class TextDecoder {
    constructor(encoding = "utf-8", options) {
      if (!/^utf-?8$/i.test(encoding)) throw new RangeError(`TextDecoder has only utf-8, not ${encoding}`);
      this.fatal = options?.fatal;
      this.ignoreBOM = options?.ignoreBOM;
    }
    decode(data) {
      const bytes = ArrayBuffer.isView(data) ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength) : new Uint8Array(data);
      const text = toUTF8(bytes, this.fatal);
      return this.ignoreBOM ? text : text.replace(/^\ufeff/, "");
    }
  }

  return {
    Buffer,
    TextDecoder,
    atob: (text) => toLatin1(Uint8Array.fromBase64(String(text))),
    btoa: (text) => new Buffer(String(text), "latin1").toBase64(),
  };
});
