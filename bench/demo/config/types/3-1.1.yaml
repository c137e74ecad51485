# Keeps a history of the battery level in the Device object.
objectId: 3
version: "1.1"
mappings:
  9:
    measurement: {type: battery, series: Battery.level, unit: "%"}
