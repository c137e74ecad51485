# Stores the running total of OMA's Water meter object. The meters upload their
# readings with Send. For meters that do not, add "autoObserve: true".
objectId: 3424
version: "1.0"
definition: registry
mappings:
  1:
    measurement: {type: water, series: Water.total, unit: m3}
