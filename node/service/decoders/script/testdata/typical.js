// A decoder of the usual kind: a table of channels, and a log of readings.
var CHANNELS = {
  0x01: { name: "battery", size: 1, unit: "%" },
  0x02: { name: "temperature", size: 2, signed: true, divisor: 10, unit: "°C" },
  0x03: { name: "humidity", size: 1, divisor: 2, unit: "%" },
  0x04: { name: "pressure", size: 2, divisor: 10, unit: "hPa" },
  0x05: { name: "volume", size: 4, unit: "l" },
  0x10: { name: "serial", size: 4, read: readHex },
  0x11: { name: "status", size: 1, read: readStatus },
  0x20: { name: "log", size: 16, read: readLog },
};

function readInteger(bytes, signed) {
  var value = 0;
  for (var i = 0; i < bytes.length; i++) value = value * 256 + bytes[i];
  return signed && bytes[0] & 0x80 ? value - Math.pow(256, bytes.length) : value;
}

function readHex(bytes) {
  return bytes.map((b) => ("0" + b.toString(16)).slice(-2)).join("");
}

function readStatus(bytes) {
  var status = {};
  ["leak", "burst", "backflow", "tamper"].forEach((name, bit) => (status[name] = Boolean((bytes[0] >> bit) & 1)));
  return status;
}

function readLog(bytes) {
  var start = readInteger(bytes.slice(0, 4));
  var log = [];
  for (var i = 4; i < bytes.length; i += 2) {
    log.push({ time: new Date((start + 1800 * log.length) * 1000).toISOString(), litres: readInteger(bytes.slice(i, i + 2)) });
  }
  return log;
}

function decodeUplink(input) {
  var data = {};
  for (var at = 0; at < input.bytes.length; at += 1 + channel.size) {
    var channel = CHANNELS[input.bytes[at]];
    if (!channel) return { errors: ["unknown channel " + input.bytes[at]] };
    var bytes = input.bytes.slice(at + 1, at + 1 + channel.size);
    if (bytes.length < channel.size) return { errors: [channel.name + " is cut off"] };
    data[channel.name] = channel.read ? channel.read(bytes) : { value: readInteger(bytes, channel.signed) / (channel.divisor || 1), unit: channel.unit };
  }
  return { data: data, warnings: [] };
}
