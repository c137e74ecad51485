cases:
  - {page: settings/retention, do: save, fields: {dataType: EVENT, days: "30"}}
  - page: settings/retention
    at: settings/retention?rule={rule}
    before: ['rule = POST /retention/retentions {"dataType":"ALARM","maximumAge":30}']
    do: save
    fields: {days: "40"}
    rival: {days: "50"}
  - {page: settings/retention, at: "settings/retention?rule={rule}", do: remove}
