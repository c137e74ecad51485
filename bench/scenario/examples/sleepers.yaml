name: Sleepers at rest
description: >
  One node holds sleeping DTLS devices, and is killed. Run it with two values of --devices,
  and compare the runs with --growth. Needs --spawn.

groups:
  - {name: sleepers, devices: 1_000_000, security: dtls-cid, awake: 5s}

phases:
  - name: join
    timeout: 4h
    load:
      - {group: sleepers, do: register, in-flight: 200}
    expect:
      - failed = 0

  - name: asleep
    duration: 30s

  - name: crash
    kill-server: true
    duration: 20s
    load:
      - {group: sleepers, do: update, rate: 200/s}
    expect:
      - handshakes = 0
      - failed = 0
