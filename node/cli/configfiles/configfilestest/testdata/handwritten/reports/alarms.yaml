name: alarms
type: alarms
query: group=North/Docks&severity=MAJOR
every: day
to: [ops@example.com]
paused: true
