name: valve
script: valve.js
keepDays: 30
output:
  type: valve
  fields:
    level:
      measurement: {type: valve, series: valve.level, unit: m³}
