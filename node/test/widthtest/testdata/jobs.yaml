# The written jobs of the benchmark, and the fleet on which all jobs run.
#
# A step has these fields. Its texts are Go templates.
#   run    A command, a request, or FORM and the address of a page. "/~" stands for /service/lwm2m-agent.
#   input  The standard input or the body. type is its media type, by default JSON.
#   count  A text that the output must contain, exactly want times if that is given. poll repeats the step until it does.
#   save   Values for later steps: the first group of each regular expression, in the output.
# With forEach, a step that is not timed runs once for each of .ids, which it finds in .each.
#
# A job is a timed step with these further fields:
#   name           What distinguishes it from another job with the same run.
#   items          How many items it handles. The default is want, or else the length of the list in the response.
#   before, after  Steps that prepare the job, and steps that check its result and clean up.
#   until          Steps that wait for background work, and are timed with the job.
#   export         Its memory must not grow with its length.
#   besideSends    It must not delay Sends. These jobs come last, because they need .days more readings of each device.
#
# Each job must work alone. Unless it runs beside Sends, it changes the first .batch devices, which are the group
# "Region 0" and have the IDs .ids. It names what it creates after .tag, which no other job uses.

# Beyond 200,000 devices, a region has only one district, because a tenant can have at most 10,000 groups.
import:
  run: dormouse devices import -
  input: |
    endpoint id,securityMode,awakeTimeRegistrationParameter,PATH,attr.half,attr.quarter,attr.address,latitude,longitude
    {{range $i := .size -}}
    meter-{{$i}},NO_SEC,1,Region {{div $i $.batch}}/District {{if lt $i 200000}}{{div $i 100}}{{else}}{{mul (div $i $.batch) 10}}{{end}},{{div (mul $i 2) $.size}},{{div (mul $i 4) $.size}},Mill Lane {{$i}},53.{{mod (mul $i 7919) 9973}},9.{{mod $i 997}}
    {{end}}

prepare:
  - {run: GET /ui/me, save: {proof: 'name="proof" value="([^"]+)"'}}
  - {run: dormouse groups add "Region 0", save: {region: '(\d+)'}}
  - {run: dormouse groups add "Region 0/District 3", save: {district: '(\d+)'}}
  - {run: GET /cluster/self, save: {node: '"name":"([^"]+)"'}}
  - {run: 'dormouse bulk run --filter attr.half:1 --every 1us "read /3/0/9"', save: {bulk: '(\d+)'}}
  - {run: 'GET /~/devices/count?q=waiting:%3E0', count: '"total":{{div .size 2}}', poll: true}
  - {run: 'dormouse campaigns create --command "read /3/0/9" --filter attr.half:1 --canary 3 --start', save: {campaign: '(\d+)'}}
  - {run: dormouse rules add -, input: '{"name":"hot","path":"/3303/0/5700","levels":[{"severity":"MINOR","above":200}]}'}

# The examples for the parameters of paths, with or without the segment before them.
examples:
  /managedObjects/{id}: "{{.device}}"
  /devices/{id}: "{{.device}}"
  /groups/{group}: "{{.region}}"
  /tenants/{id}: management
  /nodes/{name}: "{{.node}}"
  "{node}": "{{.node}}"
  "{tenant}": management
  "{owner}": management
  "{bulk}": "{{.bulk}}"
  "{campaign}": "{{.campaign}}"
  "{alarmRule}": hot
  "{rule}": hot
  "{object}": "3303"
  "{objectId}": "3303"
  "{instance}": "0"
  "{endpoint...}": meter-0

# The GET routes for which a written job replaces the automatic one.
written: [GET /~/devices/supportedSeries, GET /measurement/measurements/export, GET /~/deviceRegistration/bulk]

jobs:
  # Lists of the API
  - {run: 'GET /inventory/managedObjects?pageSize=2000&query=$orderby=lastUpdated+desc', count: '"creationTime"', want: 2000}
  - {run: 'GET /inventory/managedObjects?pageSize=100&currentPage={{div .size 100}}', count: '"creationTime"', want: 100}
  - {run: 'GET /inventory/managedObjects?pageSize=100&withTotalElements=true', count: '"creationTime"', want: 100}
  - {run: 'GET /inventory/managedObjects?pageSize=100&withParents=true&type=c8y_lwm2m', count: '"assetParents"', want: 100}
  - {run: 'GET /inventory/managedObjects?query=name+eq+''meter-7''', count: '"creationTime"', want: 1}
  - {run: 'GET /inventory/managedObjects/{{.district}}/childAssets?pageSize=2000', count: '"name":"meter-', want: 100}
  - {run: 'GET /event/events?dateFrom=2000-01-01&pageSize=2000', count: '"creationTime"', want: 2000}
  - {run: 'GET /event/events?type=none', count: '"creationTime"', want: 0}
  - {run: 'GET /alarm/alarms?group={{.region}}&pageSize=2000', count: '"too_hot"', want: 100}
  - {run: 'GET /alarm/alarms?status=CLEARED', count: '"creationTime"', want: 0}
  - {run: 'GET /measurement/measurements?dateFrom={{.yesterday}}&pageSize=2000', count: '"value"', want: 2000}
  - {run: 'GET /measurement/measurements?type=none', count: '"value"', want: 0}
  - {run: 'GET /measurement/measurements/series?source={{.device}}&dateFrom={{.yesterday}}&dateTo={{.today}}', count: '"min"', want: "{{.readings}}"}
  - {run: 'GET /devicecontrol/operations?status=PENDING&pageSize=1000', count: '"deviceId"', want: 1000}
  - {run: 'GET /devicecontrol/operations?bulkOperationId={{.bulk}}&pageSize=1000', count: '"deviceId"', want: 1000}
  - {run: 'GET /~/devices?q=groupid:{{.district}}&pageSize=100&withGroups=true', count: '"name":"meter-', want: 100}
  - {run: 'GET /~/devices/measurements?q=groupid:{{.region}}&series=c8y_Temperature.T&dateFrom={{.yesterday}}&dateTo={{.today}}', count: '"devices":{{.batch}}', items: "{{.batch}}"}
  - {run: 'GET /~/devices/supportedSeries?q=groupid:{{.region}}', count: c8y_Temperature.T, items: "{{.batch}}"}
  - {run: 'GET /~/groups?withCounts=true&pageSize=20', count: '"Region 0"'}
  - run: GET /~/consumption?q=groupid:{{.region}}&by=group&series=c8y_Temperature.T&unit=C&kind=interval&interval=1h&period=day&dateFrom={{.yesterday}}&dateTo={{.today}}
    count: Region 0
    items: "{{.batch}}"
  - run: POST /identity/search
    input: '{"externalIds":[{{range .batch}}{{if .}},{{end}}{"type":"c8y_Serial","externalId":"meter-{{.}}"}{{end}}]}'
    count: '"managedObject"'
    want: "{{.batch}}"

  # Lists of the command line
  - {run: dormouse devices list, count: "\nmeter-", want: "{{.size}}"}
  - {run: 'dormouse devices list --group {{.district}}', count: "\nmeter-", want: 100}
  - {run: 'dormouse devices find "groupid:{{.district}}" --columns group,attr.address --json', count: "\n", want: 100}
  - {run: dormouse devices traffic, count: meter-}
  - {run: dormouse devices timeline meter-0, count: heard}
  - {run: dormouse groups list, count: District, want: "{{div .size 100}}"}
  - {run: dormouse alarms list --last 0, count: too_hot, want: "{{div .size 10}}"}
  - {run: dormouse events list --last 2000 --json, count: "\n", want: 2000}
  - {run: dormouse measurements list --last 2000 --json, count: "\n", want: 2000}
  - {run: dormouse operations list --last 1000 --json, count: "\n", want: 1000}
  - {run: dormouse bulk list, count: read}
  - {run: 'dormouse bulk show {{.bulk}} --json', count: "{{div .size 2}}"}
  - {run: 'dormouse bulk devices {{.bulk}}', count: meter-, want: "{{div .size 2}}"}
  - {run: dormouse campaigns list, count: RUNNING}
  - {run: 'dormouse campaigns show {{.campaign}} --json', count: "{{div .size 2}}"}
  - {run: 'dormouse campaigns devices {{.campaign}}', count: meter-, want: "{{div .size 2}}"}
  - {run: dormouse credentials list}
  - {run: dormouse credentials status --filter *, items: "{{.size}}"}
  - {run: dormouse certificates ending}
  - {run: dormouse rules list, count: hot}
  - {run: dormouse rules show hot, count: hot}
  - {run: dormouse rules blind hot}
  - {run: dormouse overview}
  - {run: dormouse refusals}
  - {run: dormouse shards}
  - {run: dormouse members list}
  - {run: dormouse tenants usage management}
  - {run: dormouse consumption --list-series, count: c8y_Temperature.T}
  - {run: 'dormouse export {{.dir}}/configuration', items: "{{div .size 100}}"}
  - run: dormouse diff {{.dir}}/{{.tag}}
    before: [&exportConfiguration {run: 'dormouse export {{.dir}}/{{.tag}}'}]
    items: "{{div .size 100}}"
  - {run: 'dormouse apply {{.dir}}/{{.tag}}', before: [*exportConfiguration], items: "{{div .size 100}}"}

  # Pages with a selection
  - {run: 'GET /ui/devices?q=meter-17', count: meter-17}
  - {run: 'GET /ui/devices?q=sort:/3303/0/5700', count: meter-}
  - {run: 'GET /ui/devices?q=groupid:{{.district}}', count: meter-300}
  - {run: 'GET /ui/find?q=meter-17', count: meter-17}
  - {run: 'GET /ui/alarms?group={{.region}}', count: meter-}
  - {run: 'GET /ui/alarms?status=CLEARED', count: meter-, want: 0}
  - {run: 'GET /ui/groups/{{.district}}', count: District 3}
  - {run: 'GET /ui/consumption?q=groupid:{{.region}}&series=c8y_Temperature.T&unit=C&kind=interval&interval=1h&period=day&dateFrom={{.yesterday}}&dateTo={{.today}}', count: meter-}
  - {run: 'GET /ui/data?q=groupid:{{.region}}&series=c8y_Temperature.T&range=7d', count: <svg}

  # Exports
  - {run: dormouse devices export, export: true, count: "\nmeter-", want: "{{.size}}"}
  - {run: 'dormouse devices export --group {{.district}}', count: "\nmeter-", want: 100}
  - {run: dormouse alarms export, export: true, count: too_hot, want: "{{div .size 10}}"}
  - {run: 'dormouse measurements export --since {{.yesterday}} --until {{.today}}', export: true, count: c8y_Temperature.T, want: "{{mul .size .readings}}"}
  - {run: 'dormouse measurements export --group {{.district}} --json', count: "\n", want: "{{mul 100 .readings}}"}
  - {run: dormouse audit export, count: "\n"}
  - run: dormouse consumption --csv --series c8y_Temperature.T --unit C --kind interval --interval 1h --period day --since {{.yesterday}} --until {{.today}}
    <<: &rowForEachDevice {export: true, count: Mill Lane, want: "{{.size}}"}
  - run: GET /~/consumption/export?format=xlsx&series=c8y_Temperature.T&unit=C&kind=interval&interval=1h&period=day&dateFrom={{.yesterday}}&dateTo={{.today}}
    <<: *rowForEachDevice
  - run: GET /ui/consumption.csv?series=c8y_Temperature.T&unit=C&kind=interval&interval=1h&period=day&dateFrom={{.yesterday}}&dateTo={{.today}}
    <<: *rowForEachDevice
  - run: GET /ui/consumption.xlsx?series=c8y_Temperature.T&unit=C&kind=interval&interval=1h&period=day&dateFrom={{.yesterday}}&dateTo={{.today}}
    <<: *rowForEachDevice
  - {run: 'GET /measurement/measurements/export?dateFrom={{.yesterday}}&dateTo={{.today}}', export: true, count: c8y_Temperature.T, want: "{{mul .size .readings}}"}
  - {run: GET /~/deviceRegistration/bulk, <<: *rowForEachDevice}
  - {run: 'GET /ui/devices.csv?columns=attr.address', <<: *rowForEachDevice}
  - {run: GET /ui/people/audit.csv, export: true, count: "\n"}
  - {run: GET /ui/tenants/management/audit.csv, export: true, count: "\n"}
  - {run: 'GET /ui/bulk/{{.bulk}}/results.csv', export: true, count: "\n", want: "{{add 1 (div .size 2)}}"}
  - {run: GET /ui/traffic.csv, export: true, count: "\n", want: "{{add 1 .size}}"}
  - {run: 'GET /alarm/alarms?format=csv', <<: &rowForEachAlarm {export: true, count: too_hot, want: "{{div .size 10}}"}}
  - {run: GET /ui/alarms.csv, <<: *rowForEachAlarm}
  - {run: GET /ui/alarms.xlsx, <<: *rowForEachAlarm}
  - {run: 'GET /~/campaigns/{{.campaign}}/devices?format=csv', export: true, count: "\n", want: "{{add 1 (div .size 2)}}"}
  - {run: 'dormouse backup {{.dir}}/{{.tag}}.backup', export: true, items: "{{.size}}", after: [{run: 'dormouse backup --verify {{.dir}}/{{.tag}}.backup'}]}
  - {run: POST /cluster/backup, export: true, items: "{{.size}}"}

  # Previews
  - {run: dormouse rules try -, input: &rule '{"name":"{{.tag}}","path":"/3303/0/5700","filter":"groupid:{{.region}}","levels":[{"severity":"MINOR","above":5}]}', items: "{{.batch}}"}
  - {run: POST /~/alarmRules/preview, input: *rule, items: "{{.batch}}"}
  - run: POST /~/campaigns/preview
    input: &plan '{"operationPrototype":{"c8y_Command":{"text":"read /3/0/9"}},"targets":{"groupId":"{{.region}}"},"canary":{"devices":0},"waves":[{"percent":100}]}'
    count: "{{.batch}}"
    items: "{{.batch}}"
  - {run: POST /~/configuration/effects, input: '{"groups":[{"id":"{{.region}}","removed":true}]}'}

  # Changes of measurements, events and alarms
  - <<: &postMeasurements
      run: POST /measurement/measurements
      type: application/vnd.com.nsn.cumulocity.measurementCollection+json
      input: >-
        {"measurements":[{{range $i, $id := .ids}}{{if $i}},{{end}}
        {"source":{"id":"{{$id}}"},"time":"{{$.today}}T00:00:00Z","type":"{{$.tag}}","heat":{"T":{"value":21.5,"unit":"C"}}}{{end}}]}
    items: "{{.batch}}"
    after:
      - {run: 'GET /measurement/measurements?type={{.tag}}&pageSize=2000', count: '"heat"', want: "{{.batch}}"}
      - {run: 'DELETE /measurement/measurements?type={{.tag}}&dateFrom={{.today}}'}
  - run: DELETE /measurement/measurements?type={{.tag}}&dateFrom={{.today}}
    before: [*postMeasurements]
    items: "{{.size}}" # Measurements are stored by device, so a deletion without a source looks at every device.
    after: [{run: 'GET /measurement/measurements?type={{.tag}}', count: '"heat"', want: 0}]
  - run: DELETE /event/events?type={{.tag}}&dateFrom={{.today}}
    before: [{run: POST /event/events, forEach: true, input: '{"source":{"id":"{{.each}}"},"time":"{{.today}}T00:00:00Z","type":"{{.tag}}","text":"Opened"}'}]
    items: "{{.batch}}"
    after: [{run: 'GET /event/events?type={{.tag}}', count: '"creationTime"', want: 0}]
  - <<: &raiseAlarms {run: POST /~/alarmRules, input: *rule}
    items: "{{.batch}}"
    until: [&alarmsAreActive {run: 'GET /alarm/alarms/count?severity=MINOR&status=ACTIVE', count: "{{.batch}}", poll: true}]
    after: [&removeRule {run: 'dormouse rules remove {{.tag}}'}, &deleteAlarms {run: 'DELETE /alarm/alarms?severity=MINOR&dateFrom=2000-01-01'}]
  - {run: dormouse rules add -, input: *rule, items: "{{.batch}}", until: [*alarmsAreActive], after: [*removeRule, *deleteAlarms]}
  - run: PUT /alarm/alarms?severity=MINOR&status=ACTIVE
    input: '{"status":"ACKNOWLEDGED"}'
    <<: &changesAlarms
      before: [*raiseAlarms, *alarmsAreActive]
      items: "{{.batch}}"
      until: [{run: 'GET /alarm/alarms?severity=MINOR&status=ACTIVE&pageSize=1', count: '"creationTime"', want: 0, poll: true}]
      after: [*removeRule, *deleteAlarms]
  - {run: 'DELETE /alarm/alarms?severity=MINOR&dateFrom=2000-01-01', <<: *changesAlarms}
  - {run: dormouse alarms acknowledge --severity minor, <<: *changesAlarms}
  - {run: dormouse alarms clear --severity minor, <<: *changesAlarms}
  - {run: 'PUT /~/alarmRules/{{.tag}}', input: &milderRule '{"name":"{{.tag}}","path":"/3303/0/5700","filter":"groupid:{{.region}}","levels":[{"severity":"MINOR","above":500}]}', <<: *changesAlarms}
  - {run: dormouse rules change -, input: *milderRule, <<: *changesAlarms}
  - {run: 'DELETE /~/alarmRules/{{.tag}}', after: [*deleteAlarms], <<: *changesAlarms}
  - {run: 'dormouse rules remove {{.tag}}', after: [*deleteAlarms], <<: *changesAlarms}

  # Changes of operations
  - run: POST /devicecontrol/bulkoperations
    input: &bulk '{"groupId":"{{.region}}","creationRamp":0.000001,"operationPrototype":{"c8y_Command":{"text":"read /3/0/9"}}}'
    <<: &queuesOperations
      items: "{{.batch}}"
      until: [&allAreQueued {run: 'GET /~/devices/count?q=waiting:%3E0+groupid:{{.region}}', count: '"total":{{.batch}}', poll: true}]
      after: [&cancelOperations {run: POST /~/operations/cancel, input: '{"q":"groupid:{{.region}}"}'}, &noneIsQueued {run: 'GET /~/devices/count?q=waiting:%3E0+groupid:{{.region}}', count: '"total":0', poll: true}]
  - {run: 'dormouse bulk run --group {{.region}} --every 1us "read /3/0/9"', <<: *queuesOperations}
  - run: POST /~/schedules/{{.tag}}/runs
    <<: &runsSchedule
      <<: *queuesOperations
      before: [{run: 'dormouse schedules add {{.tag}} --group {{.region}} --cron @yearly --paused "read /3/0/9"'}]
      after: [{run: 'dormouse schedules remove {{.tag}}'}, *noneIsQueued]
  - {run: 'dormouse schedules run {{.tag}}', <<: *runsSchedule}
  - {run: 'dormouse ask --group {{.region}} --no-wait "read /3/0/9"', <<: *queuesOperations}
  - run: dormouse campaigns create --group {{.region}} --canary 0 --waves 100 --start --command "read /3/0/9"
    save: {id: '(\d+)'}
    <<: &startsCampaign
      <<: *queuesOperations
      after: [&stopCampaign {run: 'POST /~/campaigns/{{.id}}/stop'}, *noneIsQueued]
  - run: POST /~/campaigns/{{.id}}/start
    before: [&createCampaign {run: POST /~/campaigns, input: *plan, save: {id: '"id":"?(\d+)'}}]
    <<: *startsCampaign
  - {run: 'dormouse campaigns start {{.id}}', before: [*createCampaign], <<: *startsCampaign}
  - run: DELETE /devicecontrol/bulkoperations/{{.id}}
    <<: &endsBulk
      before: [&startBulk {run: POST /devicecontrol/bulkoperations, input: *bulk, save: {id: '"id":"?(\d+)'}}, *allAreQueued]
      items: "{{.batch}}"
      until: [*noneIsQueued]
  - <<: [*cancelOperations, *endsBulk]
  - {run: 'dormouse bulk cancel {{.id}}', <<: *endsBulk}
  - run: POST /~/campaigns/{{.id}}/stop
    <<: &endsCampaign
      before: [*createCampaign, &startCampaign {run: 'POST /~/campaigns/{{.id}}/start'}, *allAreQueued]
      items: "{{.batch}}"
      until: [*noneIsQueued]
  - {run: 'dormouse campaigns stop {{.id}}', <<: *endsCampaign}
  - {run: 'POST /~/campaigns/{{.id}}/exclude', input: '{"filter":"groupid:{{.region}}"}', <<: *endsCampaign}
  - {run: 'dormouse campaigns exclude {{.id}} --filter groupid:{{.region}} --confirm exclude-most-devices', <<: *endsCampaign}
  - run: POST /~/campaigns/{{.id}}/pause
    <<: &steersCampaign
      before: [*createCampaign, *startCampaign, *allAreQueued]
      items: "{{.batch}}"
      after: [*stopCampaign, *noneIsQueued]
  - {run: 'dormouse campaigns pause {{.id}}', <<: *steersCampaign}
  - run: POST /~/campaigns/{{.id}}/resume
    before: &pausedCampaign [*createCampaign, *startCampaign, *allAreQueued, {run: 'POST /~/campaigns/{{.id}}/pause'}]
    <<: *steersCampaign
  - {run: 'dormouse campaigns resume {{.id}}', before: *pausedCampaign, <<: *steersCampaign}
  - run: DELETE /~/campaigns/{{.id}}
    before: &stoppedCampaign [*createCampaign, *startCampaign, *allAreQueued, *stopCampaign, *noneIsQueued, {run: 'GET /~/campaigns/{{.id}}', count: '"ENDED"', poll: true}]
    items: "{{.batch}}"
  - {run: 'dormouse campaigns remove {{.id}}', before: *stoppedCampaign, items: "{{.batch}}"}
  - run: dormouse bulk retry {{.id}}
    before: [*startBulk, *allAreQueued, *cancelOperations, *noneIsQueued, {run: 'GET /devicecontrol/bulkoperations/{{.id}}', count: '"failed":{{.batch}}', poll: true}]
    <<: *queuesOperations
  - run: DELETE /devicecontrol/operations?status=FAILED
    before: [{run: 'DELETE /devicecontrol/operations?status=FAILED'}, *startBulk, *allAreQueued, *cancelOperations, *noneIsQueued]
    items: "{{.batch}}"
    after: [{run: 'GET /devicecontrol/operations?status=FAILED', count: '"deviceId"', want: 0}]

  # Changes of groups. One request takes at most 200 children.
  - run: POST /inventory/managedObjects/{{.id}}/childAssets
    input: &references '{"references":[{{range $i, $id := slice .ids 0 200}}{{if $i}},{{end}}{"managedObject":{"id":"{{$id}}"}}{{end}}]}'
    <<: &addsChildren
      before: [&addGroup {run: 'dormouse groups add {{.tag}}', save: {id: '(\d+)'}}]
      items: 200
      after: [{run: 'GET /inventory/managedObjects/{{.id}}/childAssets?pageSize=2000', count: '"name":"meter-', want: 200}]
  - run: POST /inventory/managedObjects/{{.id}}/childAdditions
    input: *references
    after: [{run: 'GET /inventory/managedObjects/{{.id}}/childAdditions?pageSize=2000', count: '"name":"meter-', want: 200}]
    <<: *addsChildren
  - run: POST /inventory/managedObjects/{{.id}}/childDevices
    input: *references
    after: [{run: 'GET /inventory/managedObjects/{{.id}}/childDevices?pageSize=2000', count: '"name":"meter-', want: 200}]
    <<: *addsChildren
  - {run: 'FORM /ui/groups/{{.id}}', input: 'do=assign&devices={{range 200}}meter-{{.}}%0A{{end}}', <<: *addsChildren}
  - run: DELETE /inventory/managedObjects/{{.id}}/childAssets
    input: *references
    before: [*addGroup, {run: 'POST /inventory/managedObjects/{{.id}}/childAssets', input: *references}]
    items: 200
    after: [{run: 'GET /inventory/managedObjects/{{.id}}/childAssets', count: '"name":"meter-', want: 0}]
  - run: DELETE /inventory/managedObjects/{{.id}}/childAdditions
    input: *references
    before: [*addGroup, {run: 'POST /inventory/managedObjects/{{.id}}/childAdditions', input: *references}]
    items: 200
    after: [{run: 'GET /inventory/managedObjects/{{.id}}/childAdditions', count: '"name":"meter-', want: 0}]
  - run: DELETE /inventory/managedObjects/{{.id}}/childDevices
    input: *references
    before: [*addGroup, {run: 'POST /inventory/managedObjects/{{.id}}/childDevices', input: *references}]
    items: 200
    after: [{run: 'GET /inventory/managedObjects/{{.id}}/childDevices', count: '"name":"meter-', want: 0}]
  - <<: &assign {run: 'dormouse groups assign {{.id}}{{range .ids}} {{.}}{{end}}'}
    before: [*addGroup]
    items: "{{.batch}}"
    after: [{run: 'GET /inventory/managedObjects/{{.id}}/childAssets?pageSize=2000', count: '"name":"meter-', want: "{{.batch}}"}]
  - run: dormouse groups unassign {{.id}}{{range .ids}} {{.}}{{end}}
    <<: &emptiesGroup
      before: [*addGroup, *assign]
      items: "{{.batch}}"
      after: [{run: 'GET /inventory/managedObjects/{{.device}}?withParents=true', count: '"{{.tag}}"', want: 0}]
  - {run: 'dormouse groups remove {{.id}}', <<: *emptiesGroup}
  - {run: 'DELETE /inventory/managedObjects/{{.id}}', <<: *emptiesGroup}
  - {run: 'FORM /ui/groups/{{.id}}/remove', input: do=confirm, <<: *emptiesGroup}
  - {run: 'dormouse groups rename {{.id}} renamed-{{.tag}}', <<: *emptiesGroup}
  - run: dormouse groups move {{.id}} parent-{{.tag}}
    before: [*addGroup, *assign, {run: 'dormouse groups add parent-{{.tag}}'}]
    items: "{{.batch}}"
    after: [{run: 'GET /~/devices/count?q=group:parent-{{.tag}}', count: '"total":{{.batch}}', poll: true}]

  # Imports and deletions of devices
  - run: dormouse devices import -
    input: &file |
      endpoint id,securityMode,lwm2m server uri,bootstrapSecurityMode,bootstrap psk_id,bootstrap psk_key,PATH
      {{range .batch -}}
      {{$.tag}}-{{.}},PSK_GENERATED,coaps://127.0.0.1,PSK,{{$.tag}}-boot-{{.}},{{printf "a1b2c3d4e5f60718293a4b5c%08d" .}},{{$.tag}}
      {{end}}
    <<: &addsDevices
      items: "{{.batch}}"
      until: [&allAreAdded {run: 'GET /~/devices/count?q={{.tag}}-', count: '"total":{{.batch}}', poll: true}]
      after: [&removeDevices {run: dormouse devices remove-all -, input: *file}]
  - {run: POST /~/deviceRegistration/bulk, type: text/csv, input: *file, <<: *addsDevices}
  - run: dormouse devices import -
    name: with a new group for each device
    input: "endpoint id,securityMode,PATH\n{{range .batch}}{{$.tag}}-{{.}},NO_SEC,{{$.tag}}/Building {{.}}\n{{end}}"
    <<: *addsDevices
  - run: dormouse devices import --update -
    input: "endpoint id,attr.tariff\n{{range .batch}}meter-{{.}},{{$.tag}}\n{{end}}"
    items: "{{.batch}}"
    after: [{run: 'GET /~/devices/count?q=attr.tariff:{{.tag}}', count: '"total":{{.batch}}', poll: true}]
  - run: dormouse devices remove-all -
    input: *file
    <<: &removesDevices
      before: [&importDevices {run: dormouse devices import -, input: *file}, *allAreAdded]
      items: "{{.batch}}"
      until: [{run: 'GET /~/devices/count?q={{.tag}}-', count: '"total":0', poll: true}]
  - {run: DELETE /~/deviceRegistration/bulk, type: text/csv, input: *file, <<: *removesDevices}
  - {run: 'dormouse devices remove --group {{.tag}} --confirm delete-devices', <<: *removesDevices}
  - <<: &changesDevices {before: [*importDevices, *allAreAdded], items: "{{.batch}}", after: [*removeDevices]}
    run: dormouse devices erase --group {{.tag}} --until now --confirm erase-data
  - {<<: [&suspend {run: 'dormouse devices suspend --group {{.tag}}'}, *changesDevices]}
  - {run: 'POST /~/deviceChanges/suspend?group={{.tag}}', count: '"changed":{{.batch}}', <<: *changesDevices}
  - {run: 'dormouse devices resume --group {{.tag}}', before: &suspended [*importDevices, *allAreAdded, *suspend], <<: *changesDevices}
  - {run: 'POST /~/deviceChanges/resume?group={{.tag}}', count: '"changed":{{.batch}}', before: *suspended, <<: *changesDevices}
  - run: POST /~/deviceChanges/assign?group={{.region}}
    input: '{"group":"{{.tag}}"}'
    count: '"changed":{{.batch}}'
    before: [*addGroup]
    items: "{{.batch}}"
  - {run: 'POST /~/deviceChanges/unassign?group={{.id}}', input: '{"group":"{{.tag}}"}', count: '"changed":{{.batch}}', <<: *emptiesGroup}
  - {run: 'DELETE /inventory/managedObjects/{{.id}}?cascade=true', before: [*importDevices, *allAreAdded, *addGroup], <<: *removesDevices}

  # Changes of keys
  - run: POST /~/keys/rotate
    input: &filter '{"filter":"group:{{.tag}}"}'
    <<: &changesKeys {before: [*importDevices, *allAreAdded], items: "{{.batch}}", after: [*removeDevices]}
  - {run: POST /~/keys/retire, input: *filter, <<: *changesKeys}
  - {run: 'POST /~/credentials/rotate?text={{.tag}}-&pageSize=2000', <<: *changesKeys}
  - {run: 'dormouse credentials rotate --bootstrap-key=false --group {{.tag}}', <<: *changesKeys}
  - {run: 'dormouse credentials retire --group {{.tag}}', <<: *changesKeys}
  - run: dormouse credentials allow-bootstrap --group {{.tag}}
    before: &plainBootstrap
      - run: dormouse devices import -
        input: "endpoint id,securityMode,lwm2m server uri,PATH\n{{range .batch}}{{$.tag}}-{{.}},PSK_GENERATED,coaps://127.0.0.1,{{$.tag}}\n{{end}}"
      - *allAreAdded
    <<: *changesKeys
  - {run: POST /~/keys/plain-bootstrap, input: '{"filter":"group:{{.tag}}","allow":"once"}', before: *plainBootstrap, <<: *changesKeys}

  # Jobs for the whole fleet. Its first half sends meanwhile, so those that would disturb a device change the second half.
  - run: dormouse measurements export --every day --since {{.firstDay}} --until {{.yesterday}}
    <<: &wholeFleet {name: (whole fleet), besideSends: true, items: "{{.size}}"}
    count: c8y_Temperature.T
    want: &history "{{mul .size .days}}"
  - {run: 'dormouse measurements export --until {{.yesterday}}', count: c8y_Temperature.T, want: *history, <<: *wholeFleet}
  - run: dormouse measurements export --until {{.yesterday}} --output {{.dir}}/{{.tag}}.parquet
    <<: *wholeFleet
    after: [{run: 'dormouse measurements import --dry-run {{.dir}}/{{.tag}}.parquet', count: "{{mul .size .days}} readings"}]
  - run: dormouse consumption --csv --by group --series c8y_Temperature.T --unit C --kind total --period day --since {{.firstDay}} --until {{.yesterday}}
    <<: *wholeFleet
    count: Region 0
  - run: dormouse consumption --csv --readings --series c8y_Temperature.T --unit C --kind total --since {{.firstDay}} --until {{.yesterday}}
    <<: *wholeFleet
    count: Mill Lane
    want: "{{.size}}"
  - run: dormouse archive {{.dir}}/{{.tag}}/
    <<: *wholeFleet
    after:
      - run: dormouse measurements import --dry-run {{.dir}}/{{.tag}}/tenant=management/day={{.firstDay}}/readings.parquet
        count: "{{.size}} readings"
  - run: dormouse alarms list --last 0 --severity minor --with-attributes
    <<: &halfOfFleet {items: &half "{{div .size 2}}", <<: *wholeFleet}
    before:
      - {run: POST /~/alarmRules, input: '{"name":"{{.tag}}","path":"/3303/0/5700","filter":"attr.half:1","levels":[{"severity":"MINOR","above":5}]}'}
      - {count: *half, <<: *alarmsAreActive}
    count: Mill Lane
    want: *half
    after: [*removeRule]
  - run: dormouse devices import --update -
    input: "endpoint id,attr.tariff\n{{range .size}}meter-{{.}},{{$.tag}}\n{{end}}"
    <<: *wholeFleet
    after: [{run: 'GET /~/devices/count?q=attr.tariff:{{.tag}}', count: '"total":{{.size}}', poll: true}]
  - run: dormouse devices import --update -
    input: "endpoint id,PATH\n{{range .size}}meter-{{.}},{{$.tag}}/District {{mod . 200}}\n{{end}}"
    <<: *wholeFleet
    name: to other groups (whole fleet)
    after: [{run: 'GET /~/devices/count?q=group:{{.tag}}', count: '"total":{{.size}}', poll: true}]
  - run: dormouse bulk run --filter attr.half:1 --every 1us "read /3/0/0"
    <<: *halfOfFleet
    save: {id: '(\d+)'}
    until:
      - {run: 'GET /devicecontrol/bulkoperations/{{.id}}', count: '"selecting":true', want: 0, poll: true}
      - {run: 'GET /devicecontrol/bulkoperations/{{.id}}', count: '"planned":0', poll: true}
    after: [{run: 'GET /devicecontrol/bulkoperations/{{.id}}', count: '"all":{{div .size 2}}'}]
  - run: dormouse campaigns create --filter attr.half:1 --canary 0 --waves 100 --start --command "read /3/0/1"
    <<: *halfOfFleet
    save: {id: '(\d+)'}
    until: [{run: 'GET /~/campaigns/{{.id}}', count: '"asleep":{{div .size 2}}', poll: true}]
  - run: dormouse devices suspend --filter attr.half:1
    <<: *halfOfFleet
    after:
      - {run: 'GET /~/devices/count?q=state:suspended', count: '"total":{{div .size 2}}', poll: true}
      - {run: dormouse devices resume --filter attr.half:1}
  - run: dormouse devices move --filter attr.quarter:2 {{.tag}} --confirm move-devices
    <<: &quarterOfFleet {items: "{{div .size 4}}", <<: *wholeFleet}
    before: [{run: 'dormouse tenants add {{.tag}}'}]
    after: [{run: 'GET /~/devices/count?q=attr.quarter:2', count: '"total":0', poll: true}]
  - run: dormouse devices remove --filter attr.quarter:3 --confirm delete-devices
    <<: *quarterOfFleet
    after: [{run: 'GET /~/devices/count?q=attr.quarter:3', count: '"total":0', poll: true}]
  - run: dormouse devices import -
    input: |
      endpoint id,securityMode,lwm2m psk_id,lwm2m psk_key,PATH
      {{range .size -}}
      {{$.tag}}-{{.}},PSK,{{$.tag}}-{{.}},{{printf "a1b2c3d4e5f60718293a4b5c%08d" .}},{{$.tag}}/District {{mod . 200}}
      {{end}}
    <<: *wholeFleet
    after: [{run: 'GET /~/devices/count?q=group:{{.tag}}', count: '"total":{{.size}}', poll: true}]
  - run: DELETE /measurement/measurements?dateFrom=2000-01-01&dateTo={{.yesterday}}
    <<: *wholeFleet
    after: [{run: 'GET /measurement/measurements?dateFrom=2000-01-01&dateTo={{.yesterday}}', count: '"value"', want: 0}]
