cases:
  - {page: certificates, do: add, files: {file: "{ca}"}}
  - {page: certificates, do: create}
  - {page: certificates, do: renew, unshown: The CA is new.}
  - page: certificates/trusted/{fingerprint}
    do: save
    fields: {name: Meters of 2026, status: DISABLED}
    rival: {name: Pilot}
  - {page: "certificates/trusted/{fingerprint}", do: code, unshown: The current code is still valid.}
  - {page: "certificates/trusted/{fingerprint}", do: prove, fields: {signature: MEUCIQ==}, status: 400}
  - {page: "certificates/trusted/{fingerprint}", do: approve}
  - {page: certificates/revocations, do: revoke, fields: {text: 5c1e07a9d2}}
  - {page: "certificates/trusted/{fingerprint}/remove", do: confirm}
  - {page: certificates/servers, do: add, fields: {name: plant, hosts: plant.example.com}}
  - {page: "certificates/servers/{name}/default", at: certificates/servers/plant/default, do: confirm}
  - page: certificates/servers/{name}/remove
    at: certificates/servers/old/remove
    before: ['POST {agent}/serverCertificates {"name":"old","server":"lwm2m","hosts":["old.example.com"]}']
    do: confirm
