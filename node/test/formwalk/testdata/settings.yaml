cases:
  - {page: settings/retention, do: save, fields: {dataType: EVENT, days: "30"}}
  - page: settings/retention
    at: settings/retention?rule={rule}
    before: ['rule = POST /retention/retentions {"dataType":"ALARM","maximumAge":30}']
    do: save
    fields: {days: "40"}
    rival: {days: "50"}
  - {page: settings/retention, at: "settings/retention?rule={rule}", do: remove}
  - page: settings/waking
    do: save
    fields: {url: "https://sms.example.com/{{digits}}", headers: "Authorization: Bearer {{secret.token}}", newSecrets: "abc==", success: "^OK", sender: "+49171000", perDay: "40"}
    rival: {perDay: "50"}
  - page: settings/waking
    do: test
    before:
      - 'PUT {agent}/waking {"url":"{receiver}","allowUnencrypted":true,"secrets":{"token":"abc"}}'
      - 'POST {agent}/deviceRegistration {"endpointId":"sleeper","securityMode":"NO_SEC","wakeNumber":"+491700"}'
    fields: {endpointId: sleeper}
  - {page: settings/waking, do: pause}
  - {page: settings/waking, do: resume}
  - {page: settings/waking, do: remove}
