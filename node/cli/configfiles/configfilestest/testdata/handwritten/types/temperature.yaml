objectId: 3303
version: 1.1
definition: registry
mappings:
  5700:
    measurement: {type: heat, series: T, unit: °C}
    autoObserve: true
