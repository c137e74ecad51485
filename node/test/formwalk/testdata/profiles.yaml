cases:
  - {page: &compare "devices/{id}/compare", do: profile, fields: {name: meters}}
  - {page: *compare, at: &withSpare "devices/{id}/compare?with=spare", do: sync, fields: {command: write /1/0/1 60}}
  - {page: *compare, at: *withSpare, do: refresh}
  - page: *compare
    at: *withSpare
    before:
      - 'absent = POST {agent}/deviceRegistration {"endpointId":"absent","securityMode":"NO_SEC"}'
      - 'operation = POST /devicecontrol/operations {"deviceId":"{absent}","c8y_Command":{"text":"read /3/0/9"}}'
    do: back
    fields: {operation: "{operation}"}
  - page: profiles/edit
    at: profiles/edit?name=hourly
    before: [&hourly 'POST {agent}/profiles {"name":"hourly","replace":true,"values":[{"path":"/1/0/1","type":"Integer","value":3000}]}']
    do: save
    fields: {value/1/0/1: "3100"}
    rival: {value/1/0/1: "3200"}
  - {page: *compare, at: &withProfile "devices/{id}/compare?with=profile:hourly", do: keep, fields: {command: write /1/0/1 3000}}
  - {page: "devices/{id}/desired", before: ['PUT {agent}/devices/{id}/desired {"profile":"hourly","keep":"report"}'], do: read}
  - {page: "devices/{id}/desired", do: stop}
  - {page: devices/keep, at: &keep "devices/keep?q=spare&profile=hourly", do: preview}
  - {page: devices/keep, at: *keep, via: [{do: preview}], do: waves}
  - {page: devices/keep, at: *keep, via: [{do: preview}], do: keep}
  - {page: *compare, at: *withProfile, do: forget, fields: {profile: meters}, unshown: The list of profiles has the button.}
  - {page: profiles, before: ['POST {agent}/profiles {"name":"daily","values":[{"path":"/1/0/1","type":"Integer","value":86400}]}'], do: forget}
