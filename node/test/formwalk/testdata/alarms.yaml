cases:
  - page: devices/{id}/alarms
    before: &alarms
      - 'POST /alarm/alarms {"source":{"id":"{id}"},"time":"{now}","type":"leak","text":"Leak","severity":"MAJOR"}'
      - 'POST /alarm/alarms {"source":{"id":"{id}"},"time":"{now}","type":"frost","text":"Frost","severity":"MINOR"}'
      - 'POST /alarm/alarms {"source":{"id":"{id}"},"time":"{now}","type":"dry","text":"Dry","severity":"MINOR"}'
    do: ack
  - {page: "devices/{id}/alarms", do: reopen}
  - {page: "devices/{id}/alarms", do: clear}
  - {page: "devices/{id}/alarms", do: ackall}
  - {page: alarms, at: "alarms?status=ACKNOWLEDGED", do: reopen}
  - {page: alarms, do: ack}
  - {page: alarms, before: ["DELETE /alarm/alarms?source={id}"], do: ackall, unshown: No alarm is left., fields: {asOf: "{now}"}}
  - {page: alarms, before: *alarms, do: clear}
  - page: alarms
    also: ["devices/{id}/alarms"]
    before: ['alarm = POST /alarm/alarms {"source":{"id":"{id}"},"time":"{now}","type":"hot","text":"Hot","severity":"MINOR"}']
    do: ackticked
    fields: {ticked: "0:{alarm}"}
  - {page: alarms, also: ["devices/{id}/alarms"], do: reopenticked, unshown: Only a message offers it., fields: {ticked: "0:{alarm}"}}
  - {page: alarms, also: ["devices/{id}/alarms"], do: clearticked, fields: {ticked: "0:{alarm}"}}
  - {page: alarms/clear, do: confirm}

  - page: alarms/rules/_new
    at: &new alarms/rules/_new?preset=battery
    do: preview
    also: &edit ["alarms/rules/{rule}/edit"]
  - {page: alarms/rules/_new, at: *new, also: *edit, do: record, fields: {path: /3303/0/5700}, unshown: The preset has a known resource.}
  - {page: alarms/rules/_new, at: *new, do: save, fields: {name: battery}}
  - page: alarms/rules/{rule}/edit
    at: alarms/rules/low/edit
    before: ['POST {agent}/alarmRules {"name":"low","path":"/3/0/9","levels":[{"severity":"MINOR","below":20}]}']
    do: save
    fields: {filter: meter}
    rival: {filter: spare}
  - {page: "alarms/rules/{rule}/shelve", at: alarms/rules/low/shelve, do: shelve}
  - {page: "alarms/rules/{rule}", also: [alarms/rules], at: alarms/rules/low, do: unshelve}
  - {page: "alarms/rules/{rule}/remove", at: alarms/rules/low/remove, do: confirm}
