cases:
  - {page: types, do: look, files: {file: "{definition}"}}
  - {page: types, via: [{do: look}], files: {file: "{definition}"}, do: create}
  - {page: types, do: record, fields: {object: "3303"}}
  - page: &type types/{object}/{version}
    at: &flow types/33000/1.0?r=1
    before: ['PUT {agent}/deviceProtocols/33000/resources/1 {"measurement":{"type":"flow","series":"flow.F","unit":"l"}}']
    do: save
    fields: {m.unit: m3}
    rival: {m.unit: hl}
  - {page: *type, at: *flow, do: try, fields: {try: "1.5"}}
  - {page: *type, at: *flow, do: rule0, variants: "^rule[0-9]+$"}
  - {page: *type, at: *flow, do: alone, fields: {r: "1"}, unshown: No device has rejected a composite observation.}
  - {page: "types/{object}/{version}/unmap", at: "types/33000/1.0/unmap?r=1", do: confirm}
  - {page: *type, at: "types/33000/1.0?remove", do: remove}

  - {page: types/after, do: check, fields: {text: read /3/0/9}, unshown: A script sends it while the user types.}
  - {page: types/after, do: try, fields: {text: read /3/0/9, device: meter}}
  - {page: types/after, do: save, fields: {text: read /3/0/9}, rival: {text: read /1/0/1}}

  - {page: types/decoders, do: add, fields: {name: flow, url: "{receiver}"}}
  - {page: &decoder "types/decoders/{name}", at: types/decoders/flow, do: change, fields: {timeout: "7"}, rival: {timeout: "8"}}
  - {page: *decoder, at: types/decoders/flow, do: try, fields: {value: 0a0b, path: /33000/0/1}}
  - {page: *decoder, at: types/decoders/flow, do: again, unshown: No payload has failed.}
  - {page: "types/decoders/{name}/remove", at: types/decoders/flow/remove, do: confirm}

  - page: types/script
    also: [*decoder]
    do: decode
    fields: &script {name: level, script: "function decodeUplink(input) { return {data: {level: 1}} }", value: "0064"}
  - {page: types/script, also: [*decoder], do: decode-last, fields: *script, status: 422} # no device has sent a payload
  - {page: types/script, also: [*decoder], do: decode-proposed, fields: *script, unshown: Nothing has been proposed.}
  - {page: types/script, do: save, fields: *script}
  - page: *decoder
    at: types/decoders/level
    do: save
    fields: {script: "function decodeUplink(input) { return {data: {level: 2}} }"}
    rival: {script: "function decodeUplink(input) { return {data: {level: 3}} }"}
  - {page: *decoder, at: types/decoders/level, do: redecode, unshown: No payload is kept.}
