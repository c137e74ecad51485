objectId: 3
version: 1.1
mappings:
  9:
    measurement: {type: battery, series: battery.level, unit: "%"}
