cases:
  - page: &device devices/{id}
    also: &objects ["devices/{id}/o/{object}", "devices/{id}/o/{object}/{instance}"]
    do: name
    fields: {name: Town hall}
    rival: {name: School}
  - {page: *device, also: *objects, at: "devices/{id}/o/3/0", do: run, fields: {line: read /3/0/9}}
  - {page: *device, also: *objects, at: "devices/{id}/o/1/0?write=1", do: write, command: true, fields: {value: "7200"}}
  - {page: *device, also: *objects, at: "devices/{id}/o/3/0?run=4", do: execute}
  - {page: *device, also: *objects, at: "devices/{id}/o/3/0?when=9", do: when, command: true, fields: {pmax: "60"}}
  - {page: *device, also: *objects, at: "devices/{id}/o/9/0?new", do: create}
  - {page: *device, also: *objects, at: "devices/{id}/o/3/0?several", do: composite, fields: {paths: /3/0/9}}
  - {page: *device, also: *objects, at: "devices/{id}/o/3303/0", do: record, fields: {object: "3303"}}
  - {page: "devices/{id}/shell", do: enter, fields: {text: read /3/0/9}}
  - {page: "devices/{id}/shell", do: run, fields: {line: read /3/0/9}}
  - {page: *device, also: *objects, do: suspend, fields: {suspended: "yes"}}
  - page: *device
    also: ["devices/{id}/o/{object}", "devices/{id}/o/{object}/{instance}", "devices/{id}/shell"]
    at: devices/{absent}/shell
    before:
      - 'absent = POST {agent}/deviceRegistration {"endpointId":"absent","securityMode":"NO_SEC"}'
      - 'operation = POST /devicecontrol/operations {"deviceId":"{absent}","c8y_Command":{"text":"read /3/0/9"}}'
    do: back
    fields: {operation: "{operation}"}
