cases:
  - page: devices/{id}/operations
    at: devices/{absent}/operations
    before:
      - 'absent = POST {agent}/deviceRegistration {"endpointId":"absent","securityMode":"NO_SEC"}'
      - &waiting 'operation = POST /devicecontrol/operations {"deviceId":"{absent}","c8y_Command":{"text":"read /3/0/9"}}'
    do: back
    fields: &operation {operation: "{operation}"}
  - {page: "devices/{id}/operations", do: run, fields: {line: read /3/0/9}}
  - {page: "operations/{operation}", before: [*waiting], do: back, fields: *operation}
  - {page: "operations/{operation}", do: run}
  - {page: operations, before: [*waiting], do: back, fields: *operation}
  - {page: operations, do: sweep}
  - {page: operations/takeback, before: [*waiting], do: confirm}

  - {page: bulk/new, at: "bulk/new?q=meter", do: start, fields: {text: read /3/0/9}}
  - page: bulk/{bulk}
    before: ['bulk = POST /devicecontrol/bulkoperations {"filter":"absent","creationRamp":0.1,"operationPrototype":{"c8y_Command":{"text":"read /3/0/9"}}}']
    do: cancel
  - page: bulk/{bulk}
    before: ['bulk = POST /devicecontrol/bulkoperations {"filter":"meter","creationRamp":0.1,"operationPrototype":{"c8y_Command":{"text":"read /3/0/77"}}}']
    do: retry
  - {page: bulk/change, at: "bulk/change?kind=suspend&device={other}", do: change}

  - {page: connector, do: run, fields: {text: help}}
  - {page: connector, before: [*waiting], do: cancel, fields: *operation, unshown: No command of the connector is waiting.}
