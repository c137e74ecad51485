# A household uses no water in some hours of the night. If the total has risen
# in every hour of a whole day, water is leaking.
name: leak
path: /3424/0/1
measure: change
per: 1h
counter: true
maxGap: 3h
levels:
  - {severity: MAJOR, above: 0, for: 24h, times: 12}
clearAfter: 2h # two Reads of the same total must not clear the alarm
observe: pmin=86400 # notifications may be rare, because the meters upload with Send
text: "Possible leak: water has been flowing without a pause for more than a day."
