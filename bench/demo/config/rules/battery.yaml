# Warns early enough to plan the replacement of a battery.
name: battery
path: /3/0/9
levels:
  - {severity: WARNING, below: 20}
hysteresis: 5
text: "Weak battery: the level is {value} %."
