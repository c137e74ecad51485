cases:
  - page: firmware/campaigns/new
    at: &new firmware/campaigns/new?q=meter&kind=command
    do: preview
    fields: &plan {name: Read, operationPrototype: read /3/0/9}
  - {page: firmware/campaigns/new, at: *new, do: save, fields: *plan}
  - {page: firmware/campaigns/new, at: *new, via: [{do: preview, fields: *plan}], do: start}
  - page: firmware/campaigns/{campaign}/edit
    before:
      - &draft >-
        campaign = POST {agent}/campaigns {"name":"Hourly","operationPrototype":{"c8y_Command":{"text":"read /3/0/9"}},
        "targets":{"filter":"*"},"canary":{"devices":1,"gate":"manual"},"waves":[{"percent":100}]}
    do: save
    fields: {name: Daily}
    rival: {name: Weekly}
  - {page: "firmware/campaigns/{campaign}/start", do: start}
  - {page: "firmware/campaigns/{campaign}", do: pause}
  - {page: "firmware/campaigns/{campaign}", do: resume}
  - {page: "firmware/campaigns/{campaign}/exclude", do: exclude, fields: {filter: nothing}}
  - {page: "firmware/campaigns/{campaign}", do: retry, unshown: No device has failed., status: 409}
  - {page: "firmware/campaigns/{campaign}/next", at: "firmware/campaigns/{campaign}/next?wave=1", do: confirm}
  - {page: "firmware/campaigns/{campaign}", do: next, fields: {wave: "2"}, unshown: The last wave is open., status: 409}
  - {page: "firmware/campaigns/{campaign}/stop", before: [*draft, "POST {agent}/campaigns/{campaign}/start {}"], do: confirm}
  - {page: "firmware/campaigns/{campaign}/remove", before: [*draft], do: confirm}
