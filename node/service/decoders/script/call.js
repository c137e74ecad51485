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

  // findFunction returns a function of the script, bound to its owner, or undefined. An exported function may wrap a
  // global one, so it goes first. declared is the global one, which need not be a member of the global object.
  function findFunction(name, declared) {
    const owners = [module?.exports, exports, module?.exports?.driver, exports?.driver];
    const owner = owners.find((one) => typeof one?.[name] === "function");
    if (owner) return owner[name].bind(owner);
    if (typeof declared === "function") return declared.bind(global);
    if (typeof driver !== "undefined" && typeof driver?.[name] === "function") return driver[name].bind(driver);
  }

  // findOlder adapts an older entry point to decodeUplink, or returns undefined. These return the data alone.
  function findOlder() {
    const asResult = (data) => (data instanceof Promise ? data.then(asResult) : { data });
    const ofThingsNetwork = findFunction("Decoder", typeof Decoder === "function" && Decoder);
    if (ofThingsNetwork) return (input) => asResult(ofThingsNetwork(input.bytes, input.fPort, input.variables));
    const ofChirpStack = findFunction("Decode", typeof Decode === "function" && Decode);
    if (ofChirpStack) return (input) => asResult(ofChirpStack(input.fPort, input.bytes, input.variables));
    const ofCellular = findFunction("decodePayload", typeof decodePayload === "function" && decodePayload);
    if (ofCellular?.length === 1) return (input) => asResult(ofCellular(input.bytes));
  }

  function findEntryPoint() {
    const entry = findFunction("decodeUplink", typeof decodeUplink === "function" && decodeUplink) ?? findOlder();
    if (entry) return entry;
    const missing = "the script has no function decodeUplink(input)";
    if (typeof encodeDownlink === "function" || typeof Encode === "function" || typeof Encoder === "function") {
      throw refusal(`${missing}: it only encodes commands. Use the vendor's decoder instead`);
    }
    throw refusal(`${missing}, Decoder(bytes, port), Decode(fPort, bytes, variables) or decodePayload(bytes)`);
  }

  return function decode(loadOnly, bytes, fPort, resourcePath) {
    const entry = findEntryPoint();
    const input = { bytes: parse(bytes), fPort, recvTime: new Date(time), resourcePath, variables: {} };
    if (!("variables" in global)) define(global, "variables", input.variables); // as in ChirpStack 3
    let result, failed;
    const succeed = (value) => void ((result = value), (failed = false));
    const fail = (error) => void ((result = error), (failed = true));
    try {
      if (!loadOnly) result = entry(input);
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
