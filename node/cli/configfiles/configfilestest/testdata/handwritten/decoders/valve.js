function decodeUplink(input) {
  return {data: {level: input.bytes[0], text: `${input.fPort}`}};
}
