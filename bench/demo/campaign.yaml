# The plan of the demo's campaign. A real rollout would watch each meter for hours.
name: Simulated firmware 2.1.0
firmware: {name: simulated-meter, version: 2.1.0}
targets: {filter: "type:simulated-meter"}
requires: "-battery:<20"
includeUnknown: true # also update the meters that report no battery level
canary: {devices: 18}
waves: [{percent: 50}, {percent: 100}]
watch: 10s
soak: 30s
limits: {startsPerMinute: 600, perCell: 20}
