name: battery
filter: group:/Docks -group:North
path: /3/0/9
levels:
  - severity: major
    below: 20.50
    for: 120m
hysteresis: 5
