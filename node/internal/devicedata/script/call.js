// One call of a user's script, in three steps: prepare, decode and finish. Each returns the next.
// Every call loads this file, so what few scripts need belongs in buffer.js.
(function prepare(time, maxLog, maxResult) {
  "use strict";
  // The script may declare any of these names for itself.
  const global = globalThis;
  const { hostLog, hostLoadBuffer, BigInt, Date, Error, Promise, String } = global;
  const { parse, stringify, rawJSON } = JSON;
  const { construct, defineProperty } = Reflect;
  const slice = Function.prototype.call.bind(String.prototype.slice);
  delete global.hostLog;
  delete global.hostLoadBuffer;

  const define = (object, name, value) => defineProperty(object, name, { value, writable: true, configurable: true });
  const refusal = (message) => ({ name: "Refusal", message });
  const isPlain = (value) => typeof value === "object" && value !== null && !(value instanceof Error);

  function show(value) {
    try {
      return isPlain(value) ? stringify(value) : String(value);
    } catch {
      return "[object]";
    }
  }

  let logged = 0;
  function log(...values) {
    if (logged < maxLog) logged += hostLog(slice(values.map(show).join(" "), 0, maxLog));
  }
  global.console = { log, info: log, warn: log, error: log, debug: log, trace: log, dir: log, table: log };
  global.module = { exports: (global.exports = {}) };

  let library;
  for (const name of ["Buffer", "TextDecoder", "atob", "btoa"]) {
    defineProperty(global, name, {
      get: () => (library ??= hostLoadBuffer()[0](global))[name],
      set: (value) => define(global, name, value),
      configurable: true,
    });
  }

  // The clock moves by being read. So each run gives the same times, and a loop that waits for it ends.
  let readings = 0;
  const now = (Date.now = () => time + (readings++ >> 10));
  global.Date = Date.prototype.constructor = new Proxy(Date, {
    construct: (_, values, target) => construct(Date, values.length ? values : [now()], target),
    apply: () => String(new Date(now())),
  });

  // QuickJS has no locales and ignores all options, so it would give UTC for another zone's time.
  // It also pads numbers that en-US does not.
  for (const name of ["toLocaleString", "toLocaleDateString", "toLocaleTimeString"]) {
    const format = Date.prototype[name];
    Date.prototype[name] = function (_, options) {
      const zone = options?.timeZone ?? "UTC";
      if (!/^(Etc\/)?(UTC|GMT)$/i.test(zone)) throw new RangeError(`the zone ${zone} is not available, only UTC`);
      return format.call(this).replace(/(^|[ /])0/g, "$1");
    };
  }

  define(BigInt.prototype, "toJSON", function () {
    return rawJSON(String(this));
  });

  // findOwner returns the object that has decodeUplink. An exported function may wrap a global one, so it goes first.
  function findOwner() {
    for (const owner of [module?.exports, exports, module?.exports?.driver, exports?.driver]) {
      if (typeof owner?.decodeUplink === "function") return owner;
    }
    if (typeof decodeUplink === "function") return { decodeUplink: decodeUplink.bind(global) };
    if (typeof driver !== "undefined" && typeof driver?.decodeUplink === "function") return driver;
    const missing = "the script has no function decodeUplink(input)";
    if (typeof Decoder !== "function" && typeof Decode !== "function") throw refusal(missing);
    const [name, values] = typeof Decoder === "function" ? ["Decoder", "input.bytes, input.fPort"] : ["Decode", "input.fPort, input.bytes"];
    throw refusal(`${missing}, only the older ${name}; add: function decodeUplink(input) { return { data: ${name}(${values}) }; }`);
  }

  return function decode(loadOnly, bytes, fPort, resourcePath) {
    const owner = findOwner();
    let result, failed;
    const succeed = (value) => void ((result = value), (failed = false));
    const fail = (error) => void ((result = error), (failed = true));
    try {
      if (!loadOnly) result = owner.decodeUplink({ bytes: parse(bytes), fPort, recvTime: new Date(time), resourcePath });
    } catch (error) {
      fail(error);
    }
    if (result instanceof Promise) {
      const promise = result;
      fail(refusal("the promise of decodeUplink is never settled"));
      promise.then(succeed, fail);
    }

    return function finish() {
      if (failed) throw isPlain(result) && result.name !== "Refusal" ? show(result) : result;
      // Scripts put what they catch into their list of errors, where it would become {}.
      define(Error.prototype, "toJSON", Error.prototype.toString);
      return slice(stringify(result) ?? "null", 0, maxResult + 1);
    };
  };
});
