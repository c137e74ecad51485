cases:
  - {page: devices/new, do: check, fields: {endpointId: valve}, unshown: A script sends it while the user types.}
  - {page: devices/new, at: "devices/new?securityMode=PSK", do: makeKey}
  - {page: devices/new, at: "devices/new?securityMode=PSK", do: makeBootstrapKey}
  - {page: devices/new, at: "devices/new?securityMode=NO_SEC", do: register, fields: {endpointId: valve}}
  - {page: devices/import, do: import, files: {file: "ID;SECURITY MODE\npump;NO_SEC\n"}}
  - {page: devices/import, do: check, unshown: A script sends it when a file is chosen.}

  - page: settings/defaults/{setting}
    at: settings/defaults/lwm2mRequestTimeout
    do: save
    fields: {value: "30000"}
    rival: {value: "40000"}
  - page: devices/{id}/settings
    at: devices/{keyed}/settings?edit
    before: ['keyed = POST {agent}/deviceRegistration {"endpointId":"keyed","securityMode":"PSK_GENERATED","bootstrapSecurityMode":"PSK","bootstrapPskId":"keyed","bootstrapPskKey":"5f3c1e07a9d2b4861122334455667788","lwm2mServerUri":"coaps://127.0.0.1:5784"}']
    do: save
    fields: {lwm2mRequestTimeout: "30000"}
    rival: {lwm2mRequestTimeout: "40000"}
  - {page: "devices/{id}/settings", at: "devices/{keyed}/settings", do: bootstrap, unshown: The device has never registered., status: 409}
  - {page: credentials/rotate, at: "credentials/rotate?endpoint=keyed", do: confirm}
  - {page: credentials/retire, at: "credentials/retire?endpoint=keyed", do: confirm}
  - page: credentials/allow
    at: credentials/allow?endpoint=plain
    before: ['POST {agent}/deviceRegistration {"endpointId":"plain","securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://127.0.0.1:5784"}']
    do: confirm
