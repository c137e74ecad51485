name: "Standard: A/B"
values:
  - {path: /1/0/1, type: Integer, value: 86400}
  - {path: /1/0/6, type: Boolean, value: true}
  - {path: /3/0/15, type: String, value: 010}
