# Stores the average flow of each hour, which the meters report in the Rate object.
objectId: 3346
version: "1.0"
definition: registry
mappings:
  5700:
    measurement: {type: flow, series: Average.flow, unit: l/h}
